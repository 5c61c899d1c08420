package calservice

import (
	"bytes"
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/calendar"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/calstore"
)

// delivery is a scheduling message on its way into the calendar of a local account.
type delivery struct {
	from, to *Party
	message  *calendar.Object
	// isLocal says that it follows from the sender's own copy in this transaction. Such a message is
	// complete and current, and its answers are true. Otherwise it came by mail.
	isLocal  bool
	addsNew  bool // a meeting that the recipient does not have is added
	notifies bool // it is filed in the recipient's scheduling inbox
}

// copyOf returns a local party's copy of a meeting. Without one, it returns a place for a new one.
func (tx *Tx) copyOf(who *Party, uid string) (stored, error) {
	found := stored{Location: calstore.Location{Calendar: calstore.Ref{Owner: idOf(who.Account), ID: calstore.DefaultID}, Name: strings.ToLower(calstore.NewID()) + ".ics"}}
	list, err := tx.db.FindUID(idOf(who.Account), uid)
	if err != nil {
		return found, err
	}
	for _, at := range list {
		if found, err = tx.storedAt(at); err != nil || found.entry.Flags&calstore.Meeting != 0 {
			break
		}
	}
	return found, err
}

// copyFor is copyOf for a message from an organizer, who must be that of the copy. Otherwise anybody
// who knows the UID of an event could replace it.
func (tx *Tx) copyFor(d delivery) (held stored, old *meeting, err error) {
	if held, err = tx.copyOf(d.to, d.message.UID); err != nil || held.entry == nil {
		return held, nil, err
	}
	if tx.Organizer(held.object) != d.from || held.object.Type != d.message.Type {
		return held, nil, i18n.Errorf(store.ErrDenied, "calendar.other-organizer", "the calendar has this event from a different organizer")
	}
	old, err = indexed(held.object)
	return held, old, err
}

// applyRequest applies a REQUEST (RFC 6638 §4.1). For a room it returns the copy with its answers.
func (tx *Tx) applyRequest(d delivery) (answer *meeting, err error) {
	held, old, err := tx.copyFor(d)
	if err != nil {
		return nil, err
	}
	o := d.message.Clone()
	o.Root.Remove("METHOD")
	if !d.isLocal {
		if o, err = tx.completeRequest(d, old, o); err != nil {
			return nil, err
		}
	}
	now, err := indexed(o)
	if err != nil {
		return nil, err
	}
	for _, item := range now.Items() {
		tx.keepPersonal(d, item, now, old)
	}
	if d.to.Resource != nil {
		return now, tx.book(d, held, old, now)
	}
	if old == nil && tx.isDeclined(o, d.to) { // the attendee has deleted it
		return nil, nil
	}
	return nil, cmp.Or(tx.update(d.to, held, o, !d.notifies), tx.fileInInbox(d))
}

// keepPersonal gives an item of a new version the attendee's answer, alarms and own properties.
func (tx *Tx) keepPersonal(d delivery, item *calendar.Component, now, old *meeting) {
	own, was := tx.Attendee(item, d.to), old.governing(item)
	if own == nil { // invited through a group or a mailing list
		own = item.Add("ATTENDEE", "mailto:"+d.to.Address).SetParam("CN", d.to.Account.DisplayName).SetParam("RSVP", "TRUE")
	}
	switch {
	case was != nil && !now.isRescheduled(item, old) && isCancelled(was) == isCancelled(item):
		if !d.isLocal || answerOf(own) == needsAction {
			copyAnswer(own, tx.Attendee(was, d.to))
		}
	case !d.isLocal: // an organizer cannot accept for an attendee
		copyAnswer(own, nil)
	}
	if was == nil && old != nil {
		was = old.Master()
	}
	if was != nil && was != item {
		copyPersonal(item, was)
	}
}

func copyPersonal(to, from *calendar.Component) {
	from = from.Clone()
	to.Props = append(slices.DeleteFunc(to.Props, isPersonal), slices.DeleteFunc(from.Props, func(p *calendar.Property) bool { return !isPersonal(p) })...)
	to.RemoveComponents(func(c *calendar.Component) bool { return c.Name == "VALARM" })
	to.Children = append(to.Children, from.Components("VALARM")...)
}

func (h *Home) isDeclined(o *calendar.Object, who *Party) bool {
	return !slices.ContainsFunc(o.Items(), func(item *calendar.Component) bool {
		return !isCancelled(item) && answerOf(h.Attendee(item, who)) != declined
	})
}

// applyCancel applies a CANCEL. People keep the meeting as cancelled, and a room drops it.
func (tx *Tx) applyCancel(d delivery) error {
	held, old, err := tx.copyFor(d)
	if err != nil || old == nil && d.isLocal {
		return err
	} else if old == nil {
		return errNoObject()
	}
	applied := false
	for _, item := range d.message.Items() {
		applied = cancelItem(old, item, d.isLocal) || applied
	}
	switch {
	case !applied:
		return errOutdated()
	case d.to.Resource != nil && isAllCancelled(old.Object):
		return tx.db.Delete(held.Calendar, held.entry)
	}
	return cmp.Or(tx.update(d.to, held, old.Object, false), tx.fileInInbox(d))
}

// cancelItem cancels what one item of a CANCEL names, and reports whether that is anything.
func cancelItem(m *meeting, cancel *calendar.Component, everything bool) bool {
	id, targets := cancel.Prop("RECURRENCE-ID"), m.Items()
	if !everything && isOlder(cancel, cmp.Or(m.governing(cancel), m.Main())) {
		return false
	}
	if id != nil && !everything {
		first := m.Override(idOfItem(cancel))
		andFuture := strings.EqualFold(id.Param("RANGE"), "THISANDFUTURE")
		if first != nil && andFuture && first.Prop("RECURRENCE-ID") != nil {
			first.Prop("RECURRENCE-ID").SetParam("RANGE", "THISANDFUTURE")
		}
		targets = slices.DeleteFunc(m.Items(), func(item *calendar.Component) bool {
			return item != first && (!andFuture || m.Key(idOfItem(item)) < m.Key(idOfItem(cancel)))
		})
	}
	for _, item := range targets {
		item.Set("STATUS", "CANCELLED")
		item.Set("SEQUENCE", strconv.Itoa(max(sequenceOf(item), sequenceOf(cancel))))
		if stamp := cancel.Value("DTSTAMP"); stamp != "" {
			item.Set("DTSTAMP", stamp)
		}
	}
	return len(targets) > 0
}

// update stores a participant's copy, unless it is unchanged. A minor change keeps the schedule tag.
func (tx *Tx) update(who *Party, held stored, o *calendar.Object, isMinor bool) error {
	text, scheduled := o.Encode(), uint64(0)
	if held.entry != nil {
		if before, err := tx.db.Data(held.Location); err != nil || bytes.Equal(before, text) {
			return err
		}
		if isMinor {
			scheduled = held.entry.Scheduled
		}
	}
	_, err := tx.write(who, held, held.Location, o, text, scheduled)
	return err
}

// The scheduling inbox keeps only the newest messages, because most clients never empty it.
const (
	maxInboxMessages = 100
	maxInboxedBytes  = 32 << 10
)

// fileInInbox puts a message into its recipient's scheduling inbox (RFC 6638 §4.3).
func (tx *Tx) fileInInbox(d delivery) error {
	inbox, text := calstore.Ref{Owner: idOf(d.to.Account), ID: calstore.InboxID}, d.message.Encode()
	if !d.notifies || d.to.Resource != nil || len(text) > maxInboxedBytes {
		return nil
	}
	e := Entry{ID: calstore.NewID(), UID: d.message.UID, Type: d.message.Type}
	e.Name = strings.ToLower(e.ID) + ".ics"
	return cmp.Or(tx.trimInbox(inbox), tx.db.Put(inbox, e, text))
}

func (tx *Tx) trimInbox(inbox calstore.Ref) error {
	if n, err := tx.db.Count(inbox); err != nil || n < maxInboxMessages {
		return err
	}
	var oldest *Entry
	err := tx.db.Entries(inbox, func(e *Entry) (bool, error) {
		if e.Revision != 0 && (oldest == nil || e.Revision < oldest.Revision) {
			oldest = e
		}
		return true, nil
	})
	if oldest == nil || err != nil {
		return err
	}
	return tx.db.Delete(inbox, oldest)
}
