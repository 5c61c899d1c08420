package dav

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorumail/quorumail/protocol/calendar"
	"github.com/quorumail/quorumail/protocol/vcard"
)

// Outline is what an index knows of a calendar object.
type Outline struct {
	Type        string         // such as "VEVENT"
	Span        calendar.Range // it encloses all instances
	IsRecurring bool
}

// Decide reports whether an object matches, if its outline is enough to tell. Otherwise the caller
// must parse the object and call Matches.
func (f *CalendarFilter) Decide(o Outline) (matches, isSure bool) {
	isSure = len(f.root.props) == 0
	for _, c := range f.root.comps {
		switch {
		case !isItem(c.name):
			isSure = false
		case (c.name == o.Type) == c.isNotDefined, !c.isNotDefined && c.during != nil && isApart(o.Span, *c.during):
			return false, true
		case len(c.props)+len(c.comps) > 0:
			isSure = false
		case c.during != nil:
			isSure = isSure && o.Type == calendar.Event && !o.IsRecurring && isInside(o.Span, *c.during)
		}
	}
	return !f.root.isNotDefined, isSure
}

// isApart does not count ranges that touch, because a task may match at either end.
func isApart(a, b calendar.Range) bool {
	return !a.End.IsZero() && a.End.Before(b.Start) || !b.End.IsZero() && b.End.Before(a.Start)
}

func isInside(inner, outer calendar.Range) bool {
	return !inner.Start.IsZero() && !inner.End.IsZero() && inner.Start.After(outer.Start) && (outer.End.IsZero() || inner.End.Before(outer.End))
}

// Cost returns the steps of a calendar.Budget that it takes to parse and match an object of a size,
// apart from expanding it.
func (f *CalendarFilter) Cost(sizeBytes int) int { return sizeBytes * (8 + f.size) / 512 }

// Matches reports whether an object passes the filter. The error may be calendar.ErrTooComplex.
func (f *CalendarFilter) Matches(o *calendar.Object, opts calendar.Options) (bool, error) {
	m := matcher{object: o, opts: opts}
	return !f.root.isNotDefined && m.passes(f.root, o.Root), m.err
}

// matcher applies a filter to one object.
type matcher struct {
	object *calendar.Object
	opts   calendar.Options
	err    error
}

// passes tests a component for all conditions except the time range.
func (m *matcher) passes(f compFilter, c *calendar.Component) bool {
	return !slices.ContainsFunc(f.props, func(p propFilter) bool { return !m.hasProperty(p, c) }) &&
		!slices.ContainsFunc(f.comps, func(child compFilter) bool { return !m.hasComponent(child, c) })
}

func (m *matcher) hasComponent(f compFilter, parent *calendar.Component) bool {
	list := parent.Components(f.name)
	if f.isNotDefined {
		return len(list) == 0
	}
	list = slices.DeleteFunc(list, func(c *calendar.Component) bool { return !m.passes(f, c) })
	switch {
	case len(list) == 0 || f.during == nil:
		return len(list) > 0
	case f.name == "VALARM":
		return slices.ContainsFunc(list, func(alarm *calendar.Component) bool { return m.fires(alarm, parent, secondsOf(*f.during)) })
	}
	s := secondsOf(*f.during)
	return m.hasInstance(list, span{s.start - 1, s.end + 1}, func(in calendar.Instance) bool {
		if f.name == calendar.Task {
			return m.taskOverlaps(in, s)
		}
		return !in.Local.IsZero() && in.Overlaps(*f.during)
	})
}

// span is a range in Unix time, in which an open side lies beyond all times of iCalendar.
type span struct{ start, end int64 }

const farSeconds = 1 << 40

func secondsOf(r calendar.Range) span {
	s := span{-farSeconds, farSeconds}
	if !r.Start.IsZero() {
		s.start = r.Start.Unix()
	}
	if !r.End.IsZero() {
		s.end = r.End.Unix()
	}
	return s
}

func (s span) contains(t int64) bool { return s.start <= t && t < s.end }

func (s span) asRange() (r calendar.Range) {
	if t := time.Unix(s.start, 0); t.Year() > 1 {
		r.Start = t
	}
	if t := time.Unix(s.end, 0); t.Year() <= 9999 {
		r.End = t
	}
	return r
}

// hasInstance reports whether one of the items has an instance within a span that passes a test.
func (m *matcher) hasInstance(items []*calendar.Component, within span, test func(calendar.Instance) bool) (found bool) {
	if m.err == nil && m.opts.Budget != nil && !m.opts.Budget.Spend(10*len(m.object.Root.Children)) { // Each reads every override
		m.err = calendar.ErrTooComplex
	}
	wanted := map[*calendar.Component]bool{}
	for _, item := range items {
		wanted[item] = true
	}
	if m.err == nil {
		m.err = m.object.Each(within.asRange(), m.opts, func(in calendar.Instance) bool {
			found = wanted[in.Item] && test(in)
			return !found
		})
	}
	return found
}

// taskOverlaps is the table for VTODO in RFC 4791 §9.9.
func (m *matcher) taskOverlaps(in calendar.Instance, s span) bool {
	has := func(name string) bool { return in.Item.Prop(name) != nil }
	start, due := in.Start.Unix(), in.End.Unix()
	created, completed := m.instant(in.Item.Time("CREATED")), m.instant(in.Item.Time("COMPLETED"))
	switch {
	case has("DTSTART") && has("DUE"):
		return (s.start < due || s.start <= start) && (s.end > start || s.end >= due)
	case has("DTSTART") && has("DURATION"):
		return s.start <= due && (s.end > start || s.end >= due)
	case has("DTSTART"):
		return s.contains(start)
	case has("DUE"):
		return s.start < due && s.end >= due
	case has("COMPLETED") && has("CREATED"):
		return s.start <= max(created, completed) && s.end >= min(created, completed)
	case has("COMPLETED"):
		return s.start <= completed && s.end >= completed
	}
	return !has("CREATED") || s.end > created
}

func (m *matcher) instant(t calendar.Time) int64 { return m.object.Instant(t, m.opts.Floating).Unix() }

// maxAlarmRepeats keeps the times of an alarm far from overflow.
const maxAlarmRepeats = 10_000

// fires reports whether an alarm of an item, or one of its repetitions, is due in a span.
func (m *matcher) fires(alarm, item *calendar.Component, s span) bool {
	interval, _ := secondsIn(alarm.Value("DURATION"))
	repeats, _ := strconv.Atoi(alarm.Value("REPEAT"))
	last := max(interval, 0) * int64(min(max(repeats, 0), maxAlarmRepeats))
	isDue := func(first int64) bool {
		if early := s.start - first; early > 0 && early <= last {
			first += (early + interval - 1) / interval * interval
		}
		return s.contains(first)
	}
	offset, isRelative := secondsIn(alarm.Value("TRIGGER"))
	if !isRelative {
		at := alarm.Time("TRIGGER")
		return !at.IsZero() && isDue(m.instant(at))
	}
	fromEnd := strings.EqualFold(alarm.Prop("TRIGGER").Param("RELATED"), "END")
	return m.hasInstance([]*calendar.Component{item}, span{s.start - offset - last - 1, s.end - offset + 1}, func(in calendar.Instance) bool {
		if fromEnd {
			in.Start = in.End
		}
		return !in.Local.IsZero() && isDue(in.Start.Unix()+offset)
	})
}

func secondsIn(duration string) (seconds int64, ok bool) {
	d, err := calendar.ParseDuration(duration)
	return int64(d.Days)*24*3600 + int64(d.Exact/time.Second), err == nil
}

func (m *matcher) hasProperty(f propFilter, c *calendar.Component) bool {
	list := c.All(f.name)
	if f.isNotDefined {
		return len(list) == 0
	}
	return slices.ContainsFunc(list, func(p *calendar.Property) bool {
		if f.during != nil {
			times, _ := p.Times() // a value that is no time lies in no range
			if !slices.ContainsFunc(times, func(t calendar.Time) bool { return secondsOf(*f.during).contains(m.instant(t)) }) {
				return false
			}
		}
		return !slices.ContainsFunc(f.texts, func(t vcard.TextMatch) bool { return !t.MatchesAny(p.Text()) }) &&
			!slices.ContainsFunc(f.params, func(param vcard.ParamFilter) bool { return !hasParam(param, p) })
	})
}

func hasParam(f vcard.ParamFilter, p *calendar.Property) bool {
	values := p.ParamValues(f.Name)
	if f.IsNotDefined {
		return len(values) == 0
	}
	return len(values) > 0 && (f.Text == nil || f.Text.MatchesAny(values...))
}
