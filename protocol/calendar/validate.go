package calendar

import (
	"fmt"
	"time"
)

// MaxInstancesPerYear is how often a rule may occur within a year. An hourly rule stays below it.
const MaxInstancesPerYear = 10_000

// zoneSlack is the greatest offset from UTC, and so the most by which a zone can move an instance.
const zoneSlack = 16 * 3600

// Validate checks the object's times, and returns a range that holds all its instances in any zone
// of floating times. A series without an end has a range without an End, and a task without a date
// has the zero Range.
//
// The error is ErrTooComplex for a rule that never occurs, or occurs too often to be expanded.
func (o *Object) Validate() (Range, error) {
	s, err := o.series(Options{})
	if err != nil {
		return Range{}, err
	}
	if s.master.item != nil && s.master.start.IsZero() {
		if o.Type == Event {
			return Range{}, fmt.Errorf("%w: the event has no DTSTART", ErrObject)
		}
		return Range{}, nil
	}
	span := extent{from: lastWall, to: firstWall}
	for _, override := range s.overrides {
		span.add(s.overridden(override))
	}
	for _, date := range s.dates {
		span.add(s.generated(date, s.zoneOf(s.master.start).instant(date.wall)))
	}
	before, after := s.reach()
	for _, rule := range s.rules {
		last, err := s.lastDate(rule)
		if err != nil {
			return Range{}, err
		}
		span.from = min(span.from, s.master.start.Wall.Unix()-before-zoneSlack)
		span.to = max(span.to, last+after+zoneSlack)
	}
	return span.asRange(), s.err()
}

// lastDate returns a wall time that no date of a rule exceeds. It counts the dates in two years, because
// the start may leave only the last seconds of a crowded day in the first.
func (s *series) lastDate(rule seriesRule) (last int64, err error) {
	start := s.master.start.Wall.Unix()
	yearEnd, years, inYear := start, 0, 0
	last = start
	rule.walk(start, start, rule.last, s.budget, func(wall int64) bool {
		if last = wall; wall >= yearEnd {
			yearEnd, years, inYear = wall+366*daySeconds, years+1, 0
		}
		inYear++
		return inYear <= MaxInstancesPerYear && (years <= 2 || rule.Count > 0) // only COUNT needs a walk to the end
	})
	if inYear > MaxInstancesPerYear || s.budget.Err() != nil || years == 0 && rule.Until.IsZero() && rule.Count != 1 {
		return 0, fmt.Errorf("RRULE %.80q: %w", rule.Rule, ErrTooComplex)
	}
	if rule.Count > 0 {
		return last, nil
	}
	return rule.last, nil
}

// extent is a range in Unix time that grows.
type extent struct{ from, to int64 }

func (e *extent) add(in Instance) {
	slack := int64(0)
	if in.Local.Zone != UTC { // a named zone may be unknown, or its rules may change
		slack = zoneSlack
	}
	e.from, e.to = min(e.from, in.Start.Unix()-slack), max(e.to, in.End.Unix()+slack)
}

func (e extent) asRange() Range {
	r := Range{Start: fromUnix(e.from), End: fromUnix(e.to).Add(time.Second)} // an instance without a length is inside, too
	if e.to >= lastWall {
		r.End = time.Time{}
	}
	return r
}
