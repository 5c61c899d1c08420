package calendar

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"
)

// customZone is a zone that a VTIMEZONE defines (RFC 5545 §3.6.5).
type customZone struct {
	budget  *Budget
	initial int64                // the offset before all transitions
	listed  []transition         // from DTSTART and RDATE, sorted
	ruled   []observance         // those with a rule
	years   map[int][]transition // from the rules, sorted; they begin before the year if there are any such
}

// observance is a STANDARD or DAYLIGHT component. Its times are wall times before the change.
type observance struct {
	from, to int64 // offsets in seconds
	start    int64
	dates    []int64
	rule     *Rule
}

type transition struct{ instant, from, to int64 }

func byInstant(a, b transition) int { return cmp.Compare(a.instant, b.instant) }

// newCustomZone returns nil if c has no usable observance.
func newCustomZone(c *Component, budget *Budget) *customZone {
	z := &customZone{budget: budget, years: map[int][]transition{}}
	for _, child := range c.Children {
		o, ok := readObservance(child)
		if !ok {
			continue
		}
		for _, wall := range o.dates {
			z.listed = append(z.listed, o.transition(wall))
		}
		if o.rule != nil {
			z.ruled = append(z.ruled, o)
		}
	}
	if !budget.Spend(len(z.listed)) || len(z.listed) == 0 {
		return nil
	}
	slices.SortStableFunc(z.listed, byInstant)
	z.initial = z.listed[0].from
	return z
}

func readObservance(c *Component) (o observance, ok bool) {
	if o.to, ok = parseOffset(c.Value("TZOFFSETTO")); !ok {
		return o, false
	}
	if o.from, ok = parseOffset(c.Value("TZOFFSETFROM")); !ok {
		o.from = o.to
	}
	o.start = c.Time("DTSTART").Wall.Unix()
	o.dates = []int64{o.start}
	for _, p := range c.All("RDATE") {
		times, _ := p.Times() // a malformed list adds no onsets
		for _, t := range times {
			o.dates = append(o.dates, t.Wall.Unix())
		}
	}
	if rule, err := ParseRule(c.Value("RRULE")); err == nil && rule.Freq == "YEARLY" {
		o.rule = rule
	}
	return o, true
}

// parseOffset reads a UTC-OFFSET value such as "+0700" or "-034500".
func parseOffset(value string) (seconds int64, ok bool) {
	if value = strings.TrimSpace(value); len(value) == len("+0700") {
		value += "00"
	}
	n, err := strconv.ParseInt(value, 10, 64)
	seconds = n/10000*3600 + n/100%100*60 + n%100
	return seconds, err == nil && len(value) == len("+070000") && max(seconds, -seconds) <= zoneSlack
}

func (z *customZone) offset(instant int64) int64 {
	latest := transition{instant: math.MinInt64, to: z.initial}
	for _, list := range [][]transition{z.listed, z.byRule(fromUnix(instant).Year())} {
		next, _ := slices.BinarySearchFunc(list, transition{instant: instant + 1}, byInstant)
		if next > 0 && list[next-1].instant >= latest.instant {
			latest = list[next-1]
		}
	}
	return latest.to
}

// byRule returns the transitions of the rules that can matter in a year.
func (z *customZone) byRule(year int) []transition {
	list, ok := z.years[year]
	if ok || z.budget.Err() != nil {
		return list
	}
	end := time.Date(year+1, 1, 2, 0, 0, 0, 0, time.UTC).Unix()
	for _, o := range z.ruled {
		list = o.appendOnsets(list, end, z.budget)
	}
	slices.SortStableFunc(list, byInstant)
	z.years[year] = list
	return list
}

func (o observance) transition(wall int64) transition { return transition{wall - o.from, o.from, o.to} }

// appendOnsets appends the transitions of the rule in its last two years before end.
func (o observance) appendOnsets(list []transition, end int64, budget *Budget) []transition {
	end = min(end, o.rule.lastWall(func(int64) int64 { return o.from }))
	from := end - 2*367*daySeconds
	if o.rule.Count > 0 {
		from = math.MinInt64
	}
	o.rule.walk(o.start, from, end, budget, func(wall int64) bool {
		list = append(list, o.transition(wall))
		return true
	})
	return list
}
