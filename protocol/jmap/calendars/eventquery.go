package calendars

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumail/quorumail/protocol/calendar"
	"github.com/quorumail/quorumail/protocol/calendar/calservice"
	"github.com/quorumail/quorumail/protocol/calendar/jscalendar"
	"github.com/quorumail/quorumail/protocol/jmap"
)

const (
	// maxHits bounds the results of a query, before the window that the client asks for is cut out.
	maxHits = 200_000
	// hitBytes is the memory for one result, and for finding it.
	hitBytes = 300
)

type eventQueryArgs struct {
	jmap.QueryArgs
	ExpandRecurrences bool   `json:"expandRecurrences"`
	TimeZone          string `json:"timeZone"`
}

// hit is a result with what it can be sorted by.
type hit struct {
	id                      eventID
	uid                     string
	start, created, updated int64
}

var orders = map[string]func(a, b *hit) int{
	"start":        func(a, b *hit) int { return cmp.Compare(a.start, b.start) },
	"uid":          func(a, b *hit) int { return cmp.Compare(a.uid, b.uid) },
	"recurrenceId": func(a, b *hit) int { return a.id.instance.Compare(b.id.instance) },
	"created":      func(a, b *hit) int { return cmp.Compare(a.created, b.created) },
	"updated":      func(a, b *hit) int { return cmp.Compare(a.updated, b.updated) },
}

// query is one CalendarEvent/query.
type query struct {
	*session
	*eventQueryArgs
	zone    *time.Location
	matches func(*candidate) bool
	// What the filter requires of every result, so that the index can rule out the other events.
	window    calendar.Range
	calendars [][]string
	uid       string

	hits []*hit
	err  error // of a condition
}

func (x *session) queryEvents(args *eventQueryArgs) (res *jmap.QueryResult, err error) {
	q := &query{session: x, eventQueryArgs: args}
	if err := q.compile(); err != nil {
		return nil, err
	}
	v, err := x.overview()
	if err != nil {
		return nil, err
	}
	for _, c := range v.calendars {
		if !slices.ContainsFunc(q.calendars, func(ids []string) bool { return !slices.Contains(ids, calendarID(c.Ref)) }) {
			err = cmp.Or(err, x.home.Entries(c, func(e *calservice.Entry) (bool, error) { return true, q.consider(c, e) }))
		}
	}
	if err != nil {
		return nil, err
	}
	slices.SortFunc(q.hits, q.compare)
	res, err = args.Answer(v.state("CalendarEvent"), len(q.hits), func(i int) string { return q.hits[i].id.String() })
	if err == nil {
		res.CanCalculateChanges = false
	}
	return res, err
}

func (q *query) compile() (err error) {
	if q.zone, err = parseZone(q.TimeZone); err != nil {
		return err
	}
	for _, c := range q.Sort {
		if orders[c.Property] == nil {
			return jmap.Fail("unsupportedSort", "events cannot be sorted by %.80q", c.Property)
		}
	}
	filter, err := jmap.ParseFilter(q.Filter)
	if err != nil {
		return err
	}
	if q.matches, err = jmap.CompileFilter(filter, q.condition); err != nil {
		return err
	}
	switch q.require(filter); {
	case !q.ExpandRecurrences:
	case q.window.Start.IsZero() || q.window.End.IsZero():
		return jmap.InvalidArguments("expandRecurrences needs a filter with after and before")
	case isTooLong(q.window):
		return jmap.Fail("expandDurationTooLarge", "after and before can be at most %d days apart", maxRangeDays)
	}
	return nil
}

func isTooLong(r calendar.Range) bool { return r.End.After(r.Start.AddDate(0, 0, maxRangeDays)) }

func (q *query) consider(c *calservice.Calendar, e *calservice.Entry) error {
	if e.Type != calendar.Event || !e.MayOverlap(q.window.Start, q.window.End) || q.uid != "" && e.UID != q.uid && !c.Masks(e) {
		return nil
	}
	event := &candidate{query: q, in: c, entry: e}
	if q.ExpandRecurrences {
		return q.expand(event)
	}
	isClosed := !q.window.Start.IsZero() && !q.window.End.IsZero()
	if isClosed && !event.overlaps(q.window) || !q.matches(event) || q.err != nil {
		return q.err
	}
	id := eventID{owner: c.Owner, object: e.ID}
	if len(q.Sort) == 0 { // any order will do, so the event need not be read
		return q.add(&hit{id: id, start: e.Start.Unix()})
	}
	if s := event.load(); s != nil {
		return q.add(newHit(id, s, s.Object.Main(), s.Span(q.zone).Start))
	}
	return q.err
}

func (q *query) expand(event *candidate) error {
	s := event.load()
	if s == nil {
		return q.err
	}
	err := s.Object.Each(q.window, event.options(), func(in calendar.Instance) bool {
		if event.instance = &in; q.matches(event) {
			id := eventID{owner: event.in.Owner, object: event.entry.ID}
			if !in.ID.IsZero() {
				id.instance = s.RecurrenceID(in.ID)
			}
			q.err = cmp.Or(q.err, q.add(newHit(id, s, in.Item, in.Start)))
		}
		return q.err == nil
	})
	return cmp.Or(q.err, err)
}

func newHit(id eventID, s *jscalendar.Series, item *calendar.Component, start time.Time) *hit {
	updated := cmp.Or(item.Time("LAST-MODIFIED"), item.Time("DTSTAMP"))
	return &hit{id, s.Object.UID, start.Unix(), item.Time("CREATED").Wall.Unix(), updated.Wall.Unix()}
}

func (q *query) add(h *hit) error {
	const batch = 256
	if q.hits = append(q.hits, h); len(q.hits) > maxHits {
		return calendar.ErrTooComplex
	} else if len(q.hits)%batch != 0 {
		return nil
	}
	return q.call.Memory().Grow(batch * (hitBytes + int64(len(h.uid))))
}

// compare ends with the id, so that every node has the same order.
func (q *query) compare(a, b *hit) int {
	for _, c := range q.Sort {
		if order := orders[c.Property](a, b); order != 0 && c.Descending() {
			return -order
		} else if order != 0 {
			return order
		}
	}
	return cmp.Or(cmp.Compare(a.start, b.start), cmp.Compare(a.id.owner, b.id.owner), cmp.Compare(a.id.object, b.id.object), a.id.instance.Compare(b.id.instance))
}
