package calservice

import (
	"cmp"
	"slices"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/calendar"
	"github.com/quorumail/quorumail/store/calstore"
)

func errAttendeeChange() error {
	return i18n.Errorf(ErrAttendeeChange, "calendar.attendee-change", "only the organizer can change the time or the organizer of this meeting")
}

// isManaged reports whether an attendee's copy must agree with what the organizer sent: because the
// organizer's own copy is here, or because the attendee is a room that has promised these times.
func (tx *Tx) isManaged(who *Party, o *calendar.Object) bool {
	view, err := tx.managedView(who, o)
	who.err = cmp.Or(who.err, err)
	return view != nil || who.Resource != nil
}

// attend handles an attendee's change of their copy (RFC 6638 §3.2.2), and returns the object to store.
func (tx *Tx) attend(who *Party, before, o *calendar.Object, opts Options) (*calendar.Object, error) {
	old, err := indexed(before)
	if err != nil {
		return nil, err
	}
	now, err := indexed(o)
	if err != nil {
		return nil, err
	}
	if old != nil {
		if now, err = tx.reconcile(who, old, now, opts); err != nil {
			return nil, err
		}
	}
	answers := tx.changedAnswers(who, old, now)
	organizer := organizerOf(now.Object)
	if organizer.Param("SCHEDULE-FORCE-SEND") != "" {
		answers = now.Items()
	}
	status, err := tx.reply(who, now.Object, answers, opts)
	for _, item := range now.Items() {
		if p := item.Prop("ORGANIZER"); p != nil && status != "" {
			p.SetParam("SCHEDULE-FORCE-SEND").SetParam("SCHEDULE-STATUS", status)
		}
	}
	return now.Object, err
}

// reconcile checks an attendee's new version against the stored one. A client may answer from mail
// that is older than the stored version; then only the answer and the personal properties count.
func (tx *Tx) reconcile(who *Party, old, now *meeting, opts Options) (*meeting, error) {
	isStale, isMoved := false, tx.Organizer(now.Object) != tx.Organizer(old.Object)
	for _, item := range now.Items() {
		was := old.governing(item)
		isStale = isStale || was != nil && sequenceOf(item) < sequenceOf(was)
		isMoved = isMoved || now.isRescheduled(item, old) || isCancelled(was) && !isCancelled(item)
		if opts.KeepAnswers {
			tx.copyAnswers(item, was, who)
		}
	}
	isPartial := now.Master() == nil && old.Master() != nil
	if !isStale && isMoved && tx.isManaged(who, old.Object) {
		return nil, errAttendeeChange()
	}
	if !isStale && (!isPartial || isMoved) {
		return now, nil
	}
	merged, err := indexed(old.Clone())
	if err != nil {
		return nil, err
	}
	for _, item := range now.Items() {
		if target := merged.Override(idOfItem(item)); target != nil && tx.Attendee(target, who) != nil {
			copyAnswer(tx.Attendee(target, who), tx.Attendee(item, who))
			copyPersonal(target, item)
		}
	}
	return merged, nil
}

// copyAnswers copies the answers of all attendees but one.
func (h *Home) copyAnswers(to, from *calendar.Component, except *Party) {
	given := h.attendeesByParty(from)
	for _, p := range to.All("ATTENDEE") {
		if who := h.partyOf(p); who != except && given[who] != nil {
			copyAnswer(p, given[who])
		}
	}
}

// changedAnswers returns an item for each part of a meeting for which an attendee's answer changed.
// Deleting an instance declines it.
func (tx *Tx) changedAnswers(who *Party, old, now *meeting) (items []*calendar.Component) {
	answerIn := func(item *calendar.Component) string { return answerOf(tx.Attendee(item, who)) }
	for _, item := range now.Items() {
		// A new override can keep the old answer while the master's changes.
		isNew := old != nil && old.Item(idOfItem(item)) == nil && now.Master() != nil && answerIn(item) != answerIn(now.Master())
		if tx.Attendee(item, who) != nil && !isCancelled(item) && (answerIn(item) != answerIn(old.governing(item)) || isNew) {
			items = append(items, item)
		}
	}
	if old == nil {
		return items
	}
	gone := now.newlyExcluded(old)
	for _, item := range old.Items() {
		if id := idOfItem(item); now.Item(id) != nil {
			continue
		} else if now.Master() == nil {
			gone = append(gone, item)
		} else if in, found := now.Instance(id); found && answerIn(item) != answerIn(in.Item) && !isCancelled(item) {
			items = append(items, now.Detach(in))
		}
	}
	return append(items, tx.declining(who, gone)...)
}

// declining returns copies of the items that an attendee has not declined yet, declined.
func (tx *Tx) declining(who *Party, items []*calendar.Component) (list []*calendar.Component) {
	for _, item := range items {
		if p := tx.Attendee(item, who); p != nil && answerOf(p) != declined && !isCancelled(item) {
			list = append(list, item.Clone())
			tx.Attendee(list[len(list)-1], who).SetParam("PARTSTAT", declined)
		}
	}
	return list
}

// withdraw declines a meeting that an attendee deletes (RFC 6638 §3.2.2.4).
func (tx *Tx) withdraw(who *Party, old *calendar.Object, opts Options) error {
	_, err := tx.reply(who, old, tx.declining(who, old.Items()), opts)
	return err
}

// reply tells the organizer of an attendee's answers, and returns the SCHEDULE-STATUS of that. The
// answers of a room always reach a local organizer's copy, which would otherwise claim the room.
func (tx *Tx) reply(who *Party, o *calendar.Object, items []*calendar.Component, opts Options) (status string, err error) {
	to, sendsMail := tx.Organizer(o), !opts.Silent && isServerScheduled(organizerOf(o))
	if len(items) == 0 || !sendsMail && who.Resource == nil {
		return "", nil
	} else if to.Address == "" || to.Unknown {
		return statusUnknown, nil
	}
	d := delivery{from: who, to: to, message: tx.replyMessage(who, o, items), isLocal: true, notifies: sendsMail}
	applied := false
	if status = statusSent; tx.isLocal(who, to) {
		err = tx.db.Atomically(func() (err error) {
			applied, err = tx.applyReply(d)
			return err
		})
		if err != nil && !IsRefusal(err) {
			return "", err
		} else if applied = applied && err == nil; applied {
			status = statusDelivered
		}
	}
	if !sendsMail {
		return "", nil
	}
	m := calstore.Message{From: who.Address, Purpose: calstore.Reply}
	if who.Resource != nil {
		m.Account = idOf(who.Account)
	}
	return status, tx.send(m, d.message, []string{to.Address}, applied)
}

// replyProps are the properties of a REPLY, besides the one attendee (RFC 5546 §3.2.3).
var replyProps = []string{"UID", "RECURRENCE-ID", "SEQUENCE", "ORGANIZER", "SUMMARY", "DTSTART", "DTEND", "DURATION", "DUE"}

func (h *Home) replyMessage(who *Party, o *calendar.Object, items []*calendar.Component) *calendar.Object {
	message := o.WithItems(items...)
	for _, item := range message.Items() {
		own := h.Attendee(item, who)
		if own != nil {
			own.SetParam("RSVP").SetParam("PARTSTAT", answerOf(own))
		}
		item.Props = slices.DeleteFunc(item.Props, func(p *calendar.Property) bool { return p != own && !slices.Contains(replyProps, p.Name) })
		item.Children = nil
	}
	stripPersonal(message, organizerOf(o))
	addEnds(message)
	return h.asMessage(message, "REPLY")
}
