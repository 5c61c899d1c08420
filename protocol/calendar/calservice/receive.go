package calservice

import (
	"cmp"
	"errors"
	"slices"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/calendar"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/calstore"
)

// ErrOutdated means that the calendar has a newer version than a message (RFC 5546 §2.1.5).
var ErrOutdated = errors.New("outdated message")

func errOutdated() error {
	return i18n.Errorf(ErrOutdated, "calendar.outdated", "the calendar has a newer version of this event")
}

// Incoming is a scheduling message that the user received by mail (RFC 6047).
type Incoming struct {
	Data []byte
	// Sender is the authenticated address of the mail's author.
	Sender string
	// Confirmed says that the user vouches for the message, so Sender does not matter.
	Confirmed bool
	// AddNew says that an invitation to a meeting that the user does not have yet is added.
	AddNew bool
}

// Receive applies a REQUEST, CANCEL or REPLY to the user's calendars, and returns the UID of its
// meeting. A room answers a request. If the message is not applied, the error says why and IsRefusal
// reports true for it. It is safe to apply a message twice.
func (tx *Tx) Receive(in Incoming) (uid string, err error) {
	message, err := parseMessage(in.Data)
	if err != nil {
		return "", err
	}
	if organizerOf(message) == nil || message.Type == calendar.Journal {
		return message.UID, i18n.Errorf(calendar.ErrObject, "calendar.no-organizer", "the message has no organizer")
	}
	d := delivery{from: tx.Organizer(message), to: tx.party(tx.Account.Address), message: message, addsNew: in.AddNew || in.Confirmed, notifies: !in.Confirmed}
	return message.UID, tx.withinQuota(tx.Account, func() error {
		switch method := message.Root.Keyword("METHOD"); method {
		case "REQUEST", "CANCEL":
			return tx.receiveFromOrganizer(d, in, method)
		case "REPLY":
			return tx.receiveReply(d, in)
		default:
			return i18n.Errorf(calendar.ErrObject, "calendar.unsupported-method", "messages with the method %.20q are not applied", method)
		}
	})
}

// parseMessage is parse for a message. A REPLY or CANCEL needs no DTSTART.
func parseMessage(data []byte) (*calendar.Object, error) {
	if len(data) <= MaxObjectBytes {
		if o, err := calendar.ParseObject(data); err == nil && o.Root.Keyword("METHOD") != "REQUEST" && len(o.UID) <= maxUIDBytes {
			_, err = o.Index()
			return o, err
		}
	}
	return parse(data)
}

func errWrongSender(sender string) error {
	return i18n.Errorf(store.ErrDenied, "calendar.wrong-sender", "%.320s is not the organizer or attendee that the message speaks for", sender)
}

func (tx *Tx) receiveFromOrganizer(d delivery, in Incoming, method string) error {
	isForeign := func(item *calendar.Component) bool {
		return item.Prop("ORGANIZER") != nil && tx.partyOf(item.Prop("ORGANIZER")) != d.from
	}
	if d.from == d.to || d.from.Address == "" || slices.ContainsFunc(d.message.Items(), isForeign) || !in.Confirmed && tx.party(in.Sender) != d.from {
		return errWrongSender(in.Sender)
	}
	stripPersonal(d.message, organizerOf(d.message))
	// The copy of a local organizer is the truth. Mail about it is late, or it is forged.
	if current, err := tx.managedView(d.to, d.message); err != nil {
		return err
	} else if current != nil && (method == "CANCEL" || isAllCancelled(current)) {
		return errOutdated()
	} else if current != nil {
		d.message = tx.asMessage(current, method)
	}
	if method == "CANCEL" {
		return tx.applyCancel(d)
	}
	_, err := tx.applyRequest(d)
	return err
}

// managedView returns an attendee's part of the organizer's own copy of a meeting. It returns nil
// unless the server writes that copy's changes directly to the attendee's calendar.
func (tx *Tx) managedView(who *Party, o *calendar.Object) (*calendar.Object, error) {
	from := tx.Organizer(o)
	if from == nil || !tx.isLocal(from, who) {
		return nil, nil
	}
	held, err := tx.copyOf(from, o.UID)
	if err != nil || tx.roleOf(from, held.object) != organizer {
		return nil, err
	}
	m, err := indexed(held.object)
	if err != nil {
		return nil, err
	}
	return tx.viewOf(m, who), nil
}

// isOlder reports whether an item of a message is older than the stored one (RFC 5546 §2.1.5).
func isOlder(item, stored *calendar.Component) bool {
	if n, m := sequenceOf(item), sequenceOf(stored); n != m {
		return n < m
	}
	stamp := item.Time("DTSTAMP")
	return !stamp.IsZero() && stamp.Wall.Before(stored.Time("DTSTAMP").Wall)
}

// completeRequest returns the meeting that results from a REQUEST by mail, which may name only some
// of its items.
func (tx *Tx) completeRequest(d delivery, old *meeting, o *calendar.Object) (*calendar.Object, error) {
	if old == nil {
		if !d.addsNew && d.to.Resource == nil {
			return nil, errNoObject()
		}
		return o, nil
	}
	o.Root.RemoveComponents(func(item *calendar.Component) bool {
		stored := old.Item(idOfItem(item))
		if stored == nil && old.Master() != nil && isCancelled(old.Master()) {
			stored = old.Master()
		}
		return item.Name == o.Type && stored != nil && isOlder(item, stored)
	})
	if len(o.Items()) == 0 {
		return nil, errOutdated()
	}
	now, err := indexed(o)
	if err != nil {
		return nil, err
	}
	master := o.Master()
	keepsOthers := master == nil || old.Master() == nil || !now.isRescheduled(master, old)
	for _, c := range old.Root.Children {
		isZone := c.Name == "VTIMEZONE" && !slices.ContainsFunc(o.Root.Components(c.Name), func(z *calendar.Component) bool { return z.Value("TZID") == c.Value("TZID") })
		if isZone || c.Name == o.Type && keepsOthers && now.Item(idOfItem(c)) == nil && (master == nil || !now.isExcluded(idOfItem(c))) {
			o.Root.Children = append(o.Root.Children, c.Clone())
		}
	}
	return calendar.NewObject(o.Root)
}

func (tx *Tx) receiveReply(d delivery, in Incoming) error {
	attendees := tx.attendeesOf(d.message)
	if d.from != d.to || len(attendees) == 0 {
		return errWrongSender(in.Sender)
	}
	if d.from = tx.party(in.Sender); in.Confirmed {
		d.from = attendees[0]
	}
	if !slices.Contains(attendees, d.from) || d.from.Address == "" || d.from.Resource != nil && tx.isLocal(d.to, d.from) && in.Confirmed {
		return errWrongSender(in.Sender)
	}
	found, err := tx.applyReply(d)
	if !found {
		return cmp.Or(err, errNoObject())
	}
	return err
}

// Find returns the user's own copy of the meeting or event with a UID, or store.ErrNotFound.
func (tx *Tx) Find(uid string) (*Calendar, *Entry, error) {
	held, err := tx.copyOf(tx.party(tx.Account.Address), uid)
	if held.entry == nil || err != nil {
		return nil, nil, cmp.Or(err, errNoObject())
	}
	return tx.At(calstore.Location{Calendar: held.Calendar, Name: held.Name})
}
