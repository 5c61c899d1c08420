package calendar

import (
	"cmp"
	"math"
	"slices"
)

// eachDate calls yield once for each date of the recurrence set whose wall time is from "from" to
// "to", whether or not it has an override, until yield returns false.
func (s *series) eachDate(from, to int64, yield func(date extraDate, key int64) bool) {
	z, going := s.zoneOf(s.master.start), true
	seen := map[int64]bool{}
	emit := func(date extraDate, lastKey int64) bool {
		key := z.instant(date.wall)
		if key <= lastKey && !seen[key] && !s.excluded[key] && !s.skipDays[startOfDay(date.wall)] {
			seen[key], going = true, yield(date, key)
		}
		return going
	}
	first, _ := slices.BinarySearchFunc(s.dates, extraDate{wall: from}, byWall)
	for _, date := range s.dates[first:] {
		if date.wall > to || !emit(date, math.MaxInt64) {
			break
		}
	}
	for _, rule := range s.rules {
		if !going || s.budget.Err() != nil {
			return
		}
		rule.walk(s.master.start.Wall.Unix(), from, min(to, rule.last), s.budget, func(wall int64) bool {
			withinDay := s.master.start.Date && wall != startOfDay(wall) // an hourly rule for whole days
			return withinDay || emit(extraDate{wall: wall}, rule.lastKey)
		})
	}
}

// resolveCounts replaces each COUNT by the last wall time that it allows, so that later walks need
// not begin at the start.
func (s *series) resolveCounts() {
	start := s.master.start.Wall.Unix()
	for i := 0; i < len(s.rules) && s.budget.Spend(1); i++ {
		if rule := &s.rules[i]; rule.Count > 0 {
			last := start
			rule.walk(start, start, rule.last, s.budget, func(wall int64) bool {
				last = wall
				return true
			})
			rule.Count, rule.last = 0, last
		}
	}
}

// generated returns the instance of a date that has no override of its own.
func (s *series) generated(date extraDate, key int64) Instance {
	t, wall := s.master, date.wall
	if after, _ := slices.BinarySearchFunc(s.ranges, key, func(o override, key int64) int { return cmp.Compare(o.key, key) }); after > 0 {
		o := s.ranges[after-1]
		t, wall = o.timing, wall+o.shift
		if o.start.Date == s.master.start.Date {
			t.start = s.master.start // the shift is in the master's zone
		} else if o.start.Date {
			wall = startOfDay(wall)
		}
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
	for _, date := range s.dates {
		after = max(after, date.seconds)
	}
	for _, o := range s.ranges {
		before, after = max(before, daySeconds-o.shift), max(after, o.shift+o.length())
	}
	return before, after
}
