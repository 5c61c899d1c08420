package davd

import (
	"cmp"
	"time"

	"github.com/quorumail/quorumail/protocol/calendar"
	"github.com/quorumail/quorumail/protocol/calendar/calservice"
	"github.com/quorumail/quorumail/protocol/dav"
	"github.com/quorumail/quorumail/protocol/vcard"
	"github.com/quorumail/quorumail/store/calstore"
)

// floatingZone is the zone of dates and floating times that a query names (RFC 4791 §7.3). The zero
// value stands for that of the calendar.
type floatingZone struct{ location *time.Location }

func (z floatingZone) options(h *calservice.Home, c *calservice.Calendar) calendar.Options {
	opts := h.Options(c)
	opts.Floating = cmp.Or(z.location, opts.Floating)
	return opts
}

func isRecurring(e *calservice.Entry) bool { return e.Flags&calstore.Recurring != 0 }

// eachCandidate calls f for the objects that a query of r looks at. It ignores Depth, because some
// clients send none although they mean the members.
func (q *request) eachCandidate(r *resource, f func(*resource) error) error {
	if r.is(leafKinds) {
		return f(r)
	}
	return q.eachMember(r, f)
}

// queryCalendar answers calendar-query (RFC 4791 §7.8).
func (q *request) queryCalendar(r *resource, report *dav.Element) error {
	l, err := q.newListing(report)
	filter, filterErr := dav.ReadCalendarFilter(report)
	if err := cmp.Or(err, filterErr); err != nil {
		return err
	}
	if zone := report.Child(cal.Name("timezone")); zone != nil {
		if err := q.reserve(len(q.body)); err != nil {
			return err
		}
		name, err := dav.ReadZone(zone, q.Now())
		if err != nil {
			return err
		}
		l.zone.location = calendar.Location(name)
	}
	opts := l.zone.options(q.home, r.calendar)
	return l.end(r, q.eachCandidate(r, func(object *resource) error {
		if matches, err := q.matches(filter, object, opts); err != nil || !matches {
			return err
		}
		return l.add(object)
	}))
}

// matches parses an object only if its index cannot tell.
func (q *request) matches(filter *dav.CalendarFilter, r *resource, opts calendar.Options) (bool, error) {
	e := r.entry
	if matches, isSure := filter.Decide(dav.Outline{Type: e.Type, Span: calendar.Range{Start: e.Start, End: e.End}, IsRecurring: isRecurring(e)}); isSure {
		return matches, nil
	}
	opts.Budget.Spend(filter.Cost(e.SizeBytes))
	if err := cmp.Or(opts.Budget.Err(), q.reserve(e.SizeBytes)); err != nil {
		return false, err
	}
	o, err := q.home.Object(r.calendar, e)
	if err != nil {
		return false, err
	}
	return filter.Matches(o, opts)
}

// queryBook answers addressbook-query (RFC 6352 §8.6).
func (q *request) queryBook(r *resource, report *dav.Element) error {
	l, err := q.newListing(report)
	filter, filterErr := dav.ReadCardFilter(report)
	limit, limitErr := dav.ReadLimit(report, card)
	if err := cmp.Or(err, filterErr, limitErr); err != nil {
		return err
	}
	count := 0
	return l.end(r, q.eachCandidate(r, func(c *resource) (err error) {
		if len(filter.Props) > 0 {
			if c, err = q.findMember(c, c.name, ""); err != nil {
				return err
			}
			if parsed, err := vcard.Parse(c.vCard.Data); err != nil || !filter.Matches(parsed) {
				return cmp.Or(err, q.ctx.Err())
			}
		}
		if count++; limit > 0 && count > limit {
			return errEnough
		}
		return l.add(c)
	}))
}
