package calendar

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
)

// series is an object, prepared for expansion. The key of an instance is the instant of its
// RECURRENCE-ID.
type series struct {
	clock
	master    timing // its item is nil if there is none
	rules     []*Rule
	dates     []extraDate
	excluded  map[int64]bool // by key
	skipDays  map[int64]bool // by the wall time of midnight: dates in the EXDATE of a timed series
	overrides map[int64]override
	ranges    []override // those with RANGE=THISANDFUTURE, sorted by key
}

// extraDate is the master's DTSTART, or a value of RDATE.
type extraDate struct {
	wall    int64 // in the master's zone
	seconds int64 // the length of a period; 0: as the master
}

type override struct {
	timing
	id    Time
	key   int64
	shift int64 // by how much it moves the wall time
}

func (o *Object) series(opts Options) (s *series, err error) {
	s = &series{clock: o.clock(opts)}
	if master := o.Master(); master != nil {
		if err := s.readMaster(master); err != nil {
			return nil, err
		}
	}
	for _, item := range o.Items() {
		if s.budget.Spend(1); item != s.master.item {
			if err := s.readOverride(item); err != nil {
				return nil, err
			}
		}
	}
	slices.SortFunc(s.ranges, func(a, b override) int { return cmp.Compare(a.key, b.key) })
	return s, s.budget.Err()
}

func (s *series) readMaster(item *Component) (err error) {
	if s.master, err = s.readTiming(item); err != nil || s.master.start.IsZero() {
		return err
	}
	s.dates = []extraDate{{wall: s.master.start.Wall.Unix()}}
	for _, p := range item.Props {
		switch {
		case strings.TrimSpace(p.Value) == "":
		case p.Name == "RRULE":
			err = s.readRule(p)
		case p.Name == "RDATE":
			err = s.readDates(p)
		case p.Name == "EXDATE":
			err = s.readExcluded(p)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (s *series) readRule(p *Property) error {
	rule, err := ParseRule(p.Value)
	if err != nil {
		return err
	}
	if s.master.start.Date { // RFC 5545 §3.3.10: these parts must be ignored
		rule.ByHour, rule.ByMinute, rule.BySecond = nil, nil, nil
	}
	s.rules = append(s.rules, rule)
	s.budget.Spend(len(p.Value))
	return nil
}

func (s *series) readDates(p *Property) error {
	for value := range strings.SplitSeq(p.Value, ",") {
		value, end, isPeriod := strings.Cut(value, "/")
		t, err := ParseTime(value, p.Param("TZID"))
		if err != nil {
			return fmt.Errorf("RDATE: %w", err)
		}
		date := extraDate{wall: s.wallOf(t)}
		if d, err := ParseDuration(end); isPeriod && err == nil {
			date.seconds = int64(d.Days)*daySeconds + int64(d.Exact/time.Second)
		} else if until, err := ParseTime(end, t.Zone); isPeriod && err == nil {
			date.seconds = s.instant(until) - s.instant(t)
		}
		s.dates = append(s.dates, date)
		s.budget.Spend(1)
	}
	return nil
}

func (s *series) readExcluded(p *Property) error {
	times, err := p.Times()
	if s.budget.Spend(len(times)); s.excluded == nil {
		s.excluded, s.skipDays = map[int64]bool{}, map[int64]bool{}
	}
	for _, t := range times {
		if s.excluded[s.keyOf(t)] = true; t.Date {
			s.skipDays[t.Wall.Unix()] = true
		}
	}
	return err
}

func (s *series) readOverride(item *Component) (err error) {
	id := item.Prop("RECURRENCE-ID")
	if id == nil {
		return fmt.Errorf("%w: two components with the same UID have no RECURRENCE-ID", ErrObject)
	}
	var o override
	if o.id, err = id.Time(); err != nil {
		return err
	}
	if o.timing, err = s.readTiming(item); err != nil {
		return err
	}
	if o.key = s.keyOf(o.id); s.overrides == nil {
		s.overrides = map[int64]override{}
	}
	s.overrides[o.key] = o // of two for one instance, the last one counts
	if strings.EqualFold(id.Param("RANGE"), "THISANDFUTURE") && !s.master.start.IsZero() {
		o.shift = s.wallOf(o.start) - s.wallOf(o.id)
		s.ranges = append(s.ranges, o)
	}
	return nil
}

// wallOf returns the wall time in the master's zone that an RDATE, EXDATE or RECURRENCE-ID means.
// Clients do not always give these the type of DTSTART, as they should.
func (s *series) wallOf(t Time) int64 {
	start, wall := s.master.start, t.Wall.Unix()
	switch {
	case start.Date:
		return startOfDay(wall)
	case t.Date:
		return wall + start.Wall.Unix() - startOfDay(start.Wall.Unix())
	case t.Zone == "" || t.Zone == start.Zone || start.Zone == "":
		return wall
	}
	instant := s.instant(t)
	return s.zoneOf(start).wall(instant)
}

func (s *series) keyOf(t Time) int64 {
	if s.master.start.IsZero() {
		return s.instant(t)
	}
	wall := s.wallOf(t)
	return s.zoneOf(s.master.start).instant(wall)
}

// eachDate calls yield once for each date of the recurrence set whose wall time is from "from" to
// "to", whether or not it has an override. It reports whether yield always returned true.
func (s *series) eachDate(from, to int64, yield func(date extraDate, key int64) bool) bool {
	z, going := s.zoneOf(s.master.start), true
	seen := map[int64]bool{}
	emit := func(date extraDate) bool {
		key := z.instant(date.wall)
		if !seen[key] && !s.excluded[key] && !s.skipDays[startOfDay(date.wall)] {
			seen[key], going = true, yield(date, key)
		}
		return going
	}
	for _, date := range s.dates {
		if date.wall+max(0, date.seconds) >= from && date.wall <= to && !emit(date) {
			return false
		}
	}
	for _, rule := range s.rules {
		rule.walk(s.master.start.Wall.Unix(), from, min(to, rule.lastWall(z)), s.budget, func(wall int64) bool { return emit(extraDate{wall: wall}) })
		if !going {
			break
		}
	}
	return going
}

// generated returns the instance of a date that has no override of its own.
func (s *series) generated(date extraDate, key int64) Instance {
	t, wall := s.master, date.wall
	if after, _ := slices.BinarySearchFunc(s.ranges, key, func(o override, key int64) int { return cmp.Compare(o.key, key) }); after > 0 {
		o := s.ranges[after-1]
		t.item, t.days, t.seconds, wall = o.item, o.days, o.seconds, wall+o.shift
	} else if date.seconds > 0 {
		t.days, t.seconds = 0, date.seconds
	}
	in := s.instance(t, wall)
	if len(s.rules)+len(s.overrides) > 0 || len(s.dates) > 1 {
		in.ID = s.master.start
		in.ID.Wall = fromUnix(date.wall)
	}
	return in
}

func (s *series) overridden(o override) Instance {
	in := s.instance(o.timing, o.start.Wall.Unix())
	in.ID = o.id
	return in
}

// reach returns how far before and after its date a generated instance can lie, in seconds.
func (s *series) reach() (before, after int64) {
	after = s.master.length()
	for _, o := range s.ranges {
		before, after = max(before, -o.shift), max(after, o.shift+o.length())
	}
	return before, after
}
