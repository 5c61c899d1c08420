package calservice

import (
	"cmp"
	"errors"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/calendar"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/calstore"
)

// forever is the open end of a range.
var forever time.Time

// The bounds of the busy periods of one answer, before they are merged.
const (
	maxPeriods        = 100_000
	maxInvitedPeriods = 10_000 // those of unaccepted invitations in one calendar
)

// Busy returns when the account with an address is busy in a closed range, apart from the meeting
// with the UID ignored. The error is store.ErrNotFound if the user does not see such an account.
func (h *Home) Busy(address string, r calendar.Range, ignored string) (periods []calendar.Period, err error) {
	who, err := h.Party(address)
	if err != nil || who.Account == nil || !h.isLocal(h.party(h.Account.Address), who) || h.isSuspended(who) {
		return nil, cmp.Or(err, i18n.Errorf(store.ErrNotFound, "calendar.no-availability", "the availability of %.320s is not known", address))
	}
	calendars, err := h.db.Calendars(idOf(who.Account))
	for _, c := range calendars {
		if err == nil && (!c.Transparent || who.Resource != nil) {
			periods, err = h.appendBusy(periods, c, r, ignored)
		}
	}
	return calendar.MergePeriods(periods), err
}

// CalendarBusy returns the busy times of one calendar in a closed range (RFC 4791 §7.10).
func (h *Home) CalendarBusy(c *Calendar, r calendar.Range) ([]calendar.Period, error) {
	periods, err := h.appendBusy(nil, &c.Calendar, r, "")
	return calendar.MergePeriods(periods), err
}

// appendBusy leaves out the unaccepted invitations that are too much work. Others sent them, and must
// not be able to make a user's availability unknown.
func (h *Home) appendBusy(periods []calendar.Period, c *calstore.Calendar, r calendar.Range, ignored string) ([]calendar.Period, error) {
	var invited []calendar.Period
	err := h.eachEvent(c.Ref, r, ignored, func(e *Entry) (err error) {
		if e.Flags&calstore.Unaccepted == 0 {
			periods, err = h.appendPeriods(periods, c, e, r, h.budget)
		} else if invited, err = h.appendPeriods(invited, c, e, r, h.invitationBudget); errors.Is(err, calendar.ErrTooComplex) {
			return nil
		}
		return err
	})
	if err != nil {
		return nil, explain(err)
	}
	return append(periods, invited[:min(len(invited), maxInvitedPeriods)]...), h.lookupErr()
}

func (h *Home) appendPeriods(periods []calendar.Period, c *calstore.Calendar, e *Entry, r calendar.Range, budget *calendar.Budget) ([]calendar.Period, error) {
	o, err := h.loadWithin(budget, c.Ref, e)
	if err != nil {
		return periods, err
	}
	types := map[*calendar.Component]calendar.BusyType{}
	for _, item := range o.Items() {
		types[item] = h.busyType(item, c.Owner)
	}
	err = o.Each(r, calendar.Options{Floating: h.options(c).Floating, Budget: budget}, func(in calendar.Instance) bool {
		p := calendar.Period{Start: later(in.Start, r.Start), End: earlier(in.End, r.End), Type: types[in.Item]}
		if p.Type != "" && p.End.After(p.Start) {
			periods = append(periods, p)
		}
		return len(periods) <= maxPeriods
	})
	if len(periods) > maxPeriods {
		err = calendar.ErrTooComplex
	}
	return periods, err
}

// eachEvent calls f for the events of a calendar that may overlap r, apart from the one with a UID.
func (h *Home) eachEvent(ref calstore.Ref, r calendar.Range, ignored string, f func(*Entry) error) error {
	return h.db.Entries(ref, func(e *Entry) (bool, error) {
		if e.Type != calendar.Event || e.UID == ignored || !e.MayOverlap(r.Start, r.End) {
			return true, nil
		}
		return true, f(e)
	})
}

// loadWithin is load with a budget, because parsing is work, too.
func (h *Home) loadWithin(budget *calendar.Budget, ref calstore.Ref, e *Entry) (*calendar.Object, error) {
	if !budget.Spend(e.SizeBytes / 32) {
		return nil, calendar.ErrTooComplex
	}
	return h.load(calstore.Location{Calendar: ref, Name: e.Name})
}

// busyType returns how an item makes the owner of its calendar busy, or "" if it does not.
func (h *Home) busyType(item *calendar.Component, owner store.AccountID) calendar.BusyType {
	answer := accepted
	for _, p := range item.All("ATTENDEE") {
		if idOf(h.peekParty(p).Account) == owner && idOf(h.peekParty(item.Prop("ORGANIZER")).Account) != owner {
			answer = answerOf(p)
		}
	}
	switch {
	case isCancelled(item) || item.Keyword("TRANSP") == "TRANSPARENT" || answer == declined || answer == "DELEGATED":
		return ""
	case answer != accepted || item.Keyword("STATUS") == "TENTATIVE":
		return calendar.Tentative
	}
	return calendar.Busy
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// earlier takes a zero time for forever.
func earlier(a, b time.Time) time.Time {
	if b.IsZero() || !a.IsZero() && a.Before(b) {
		return a
	}
	return b
}
