package calservice

import (
	"cmp"
	"errors"
	"slices"
	"sort"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/calendar"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/calstore"
)

const (
	// comparedYears is for how long two series are compared, from the time when both have begun.
	// Weekdays and leap years repeat after 28 years.
	comparedYears = 28
	// maxConflicts bounds the conflicts that a room reports.
	maxConflicts = 10
)

// book answers a request for a room, and stores the room's copy. A series is accepted or declined as
// a whole, and each of its overrides by itself.
func (tx *Tx) book(d delivery, held stored, old, now *meeting) error {
	room := d.to
	mayBook := room.Resource.AllowExternal || d.from.Account != nil && tx.sees(d.from.Address, room.Address)
	if !mayBook && !d.isLocal && old == nil { // no answer, so that the room cannot be used to send mail
		return i18n.Errorf(store.ErrDenied, "calendar.room-not-public", "%s cannot be booked from outside its organisation", room.Address)
	}
	for _, item := range now.Items() {
		item.Remove("TRANSP")
	}
	conflicts, err := tx.conflicts(room, old, now.Object, func(item *calendar.Component) bool { return !isCancelled(item) })
	if err != nil && !errors.Is(err, calendar.ErrTooComplex) {
		return err
	}
	var answered []*calendar.Component
	for _, item := range now.Items() {
		p := tx.Attendee(item, room)
		before := answerOf(p)
		switch {
		case isCancelled(item):
		case err != nil || !mayBook || now.Type != calendar.Event || len(conflicts[item]) > 0:
			p.SetParam("PARTSTAT", declined)
		case !room.Resource.NeedsApproval:
			p.SetParam("PARTSTAT", accepted)
		case before != declined && !tx.wasApproved(room, item, now, old):
			copyAnswer(p, nil)
		}
		if answerOf(p) != before && answerOf(p) != needsAction {
			answered = append(answered, item)
		}
	}
	return cmp.Or(tx.storeBooking(room, held, now.Object), tx.announceBooking(d, now.Object, answered, conflicts))
}

// wasApproved reports whether a manager has accepted the times of an item, in the room's own copy.
func (tx *Tx) wasApproved(room *Party, item *calendar.Component, now, old *meeting) bool {
	return !now.isRescheduled(item, old) && answerOf(tx.Attendee(old.governing(item), room)) == accepted
}

// bookingProps are what a room keeps of a private meeting.
var bookingProps = append([]string{"ORGANIZER"}, unmasked...)

func (tx *Tx) storeBooking(room *Party, held stored, o *calendar.Object) error {
	if tx.isDeclined(o, room) {
		if held.entry == nil {
			return nil
		}
		return tx.db.Delete(held.Calendar, held.entry)
	}
	if tx.flagsOf(room, o)&calstore.Private != 0 {
		o = o.Clone()
		for _, item := range o.Items() {
			own := tx.Attendee(item, room)
			item.Props = slices.DeleteFunc(item.Props, func(p *calendar.Property) bool { return p != own && !slices.Contains(bookingProps, p.Name) })
			item.Children = nil
			item.SetText("SUMMARY", i18n.New("calendar.masked-title", "Busy").In(tx.cfg.Language()))
		}
	}
	return tx.update(room, held, o, false)
}

// announceBooking sends the room's mail. A local organizer sees an acceptance in their own copy.
func (tx *Tx) announceBooking(d delivery, o *calendar.Object, answered []*calendar.Component, conflicts map[*calendar.Component][]time.Time) error {
	room := d.to
	m := calstore.Message{Account: idOf(room.Account), From: room.Address, Purpose: calstore.Approval, Automatic: true}
	waits := func(item *calendar.Component) bool {
		return !isCancelled(item) && answerOf(tx.Attendee(item, room)) == needsAction
	}
	if slices.ContainsFunc(o.Items(), waits) && (d.notifies || !d.isLocal) {
		if err := tx.send(m, tx.replyMessage(room, o, o.Items()), tx.managersOf(room), true); err != nil {
			return err
		}
	}
	refuses := slices.ContainsFunc(answered, func(item *calendar.Component) bool { return answerOf(tx.Attendee(item, room)) == declined })
	if len(answered) == 0 || d.isLocal && (!refuses || !d.notifies) {
		return nil
	}
	for _, item := range answered {
		m.Conflicts = append(m.Conflicts, conflicts[item]...)
	}
	m.Purpose, m.Conflicts = calstore.Reply, m.Conflicts[:min(len(m.Conflicts), maxConflicts)]
	return tx.send(m, tx.replyMessage(room, o, answered), []string{d.from.Address}, d.isLocal)
}

func (tx *Tx) managersOf(room *Party) (addresses []string) {
	for _, id := range room.Resource.Managers {
		if a, err := tx.db.View().Account(id); err == nil {
			addresses = append(addresses, a.Address)
		} else {
			room.err = cmp.Or(room.err, store.IgnoreNotFound(err))
		}
	}
	return addresses
}

// holdsRoom reports whether an item in a room's calendar takes the room. A request that waits for
// approval does not.
func (h *Home) holdsRoom(room *Party, item *calendar.Component) bool {
	if isCancelled(item) {
		return false
	}
	if p := h.Attendee(item, room); p != nil && item.Prop("ORGANIZER") != nil && h.partyOf(item.Prop("ORGANIZER")) != room {
		return answerOf(p) != declined && answerOf(p) != needsAction
	}
	return item.Keyword("TRANSP") != "TRANSPARENT"
}

// checkRoomIsFree refuses a direct write to a room's calendar that would book the room twice.
func (tx *Tx) checkRoomIsFree(room *Party, before, o *calendar.Object) error {
	old, err := indexed(before)
	if err != nil {
		return err
	}
	conflicts, err := tx.conflicts(room, old, o, func(item *calendar.Component) bool { return tx.holdsRoom(room, item) })
	for _, item := range o.Items() {
		if len(conflicts[item]) > 0 {
			return i18n.Errorf(ErrRoomTaken, "calendar.room-taken", "%s is already booked on %s", room.Address, conflicts[item][0].In(tx.cfg.Zone()).Format("2006-01-02 15:04"))
		}
	}
	return err
}

// conflicts returns, for the items of o that want the room, the starts of some instances for which
// another object holds it. The commit then depends on all calendars of the room.
func (tx *Tx) conflicts(room *Party, old *meeting, o *calendar.Object, wants func(*calendar.Component) bool) (map[*calendar.Component][]time.Time, error) {
	span, err := o.Validate()
	if err != nil || o.Type != calendar.Event {
		return nil, err
	}
	// A change of an accepted series must not fail for what its new rule says about the past.
	if old != nil && old.IsRecurring() && tx.holdsRoom(room, old.Main()) && earlier(span.End, tx.now) == tx.now {
		span.Start = later(span.Start, tx.now)
	}
	calendars, err := tx.db.Calendars(idOf(room.Account))
	err = cmp.Or(err, tx.db.Lock(idOf(room.Account)))
	c := &comparison{object: o, wants: wants, span: span, found: map[*calendar.Component][]time.Time{},
		opts: calendar.Options{Floating: tx.cfg.Zone(), Budget: tx.budget}}
	for _, cal := range calendars {
		if err == nil {
			err = tx.eachEvent(cal.Ref, span, o.UID, func(e *Entry, other *calendar.Object) error {
				return c.with(e, other, func(item *calendar.Component) bool { return tx.holdsRoom(room, item) })
			})
		}
	}
	return c.found, err
}

// comparison compares the instances of one object with those of others.
type comparison struct {
	object *calendar.Object
	wants  func(*calendar.Component) bool
	span   calendar.Range
	opts   calendar.Options
	found  map[*calendar.Component][]time.Time

	window    calendar.Range      // for which instances are expanded
	instances []calendar.Instance // those that want the room, sorted by start
	longest   time.Duration
}

// with notes the instances that overlap an instance of other which holds the room.
func (c *comparison) with(e *Entry, other *calendar.Object, holds func(*calendar.Component) bool) error {
	r := calendar.Range{Start: later(c.span.Start, e.Start), End: earlier(c.span.End, e.End)}
	if r.End.IsZero() {
		r.End = r.Start.AddDate(comparedYears, 0, 0)
	}
	if err := c.expand(r); err != nil {
		return err
	}
	holding := map[*calendar.Component]bool{}
	for _, item := range other.Items() {
		holding[item] = holds(item)
	}
	return other.Each(r, c.opts, func(taken calendar.Instance) bool {
		first := sort.Search(len(c.instances), func(i int) bool { return c.instances[i].Start.After(taken.Start.Add(-c.longest)) })
		for _, in := range c.instances[first:] {
			if !holding[taken.Item] || !in.Start.Before(taken.End) || !c.opts.Budget.Spend(1) {
				break
			}
			if in.End.After(taken.Start) && taken.End.After(taken.Start) && len(c.found[in.Item]) < maxConflicts {
				c.found[in.Item] = append(c.found[in.Item], in.Start)
			}
		}
		return true
	})
}

// maxCompared bounds the instances in memory. A daily series has a tenth of that in comparedYears.
const maxCompared = 100_000

func (c *comparison) expand(r calendar.Range) error {
	if !c.window.End.IsZero() && !r.Start.Before(c.window.Start) && !r.End.After(c.window.End) {
		return nil
	}
	c.window, c.instances, c.longest = r, nil, 0
	wanting := map[*calendar.Component]bool{}
	for _, item := range c.object.Items() {
		wanting[item] = c.wants(item)
	}
	err := c.object.Each(r, c.opts, func(in calendar.Instance) bool {
		if wanting[in.Item] && in.End.After(in.Start) {
			c.instances, c.longest = append(c.instances, in), max(c.longest, in.End.Sub(in.Start))
		}
		return len(c.instances) <= maxCompared
	})
	if len(c.instances) > maxCompared {
		return calendar.ErrTooComplex
	}
	slices.SortFunc(c.instances, func(a, b calendar.Instance) int { return a.Start.Compare(b.Start) })
	return err
}
