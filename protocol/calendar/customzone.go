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
	zones       *zones
	observances []observance
	years       map[int][]transition // sorted; the first one is before the year, if there is any such
}

// observance is a STANDARD or DAYLIGHT component. Its times are wall times before the change.
type observance struct {
	from, to int64 // offsets in seconds
	start    int64
	dates    []int64
	rule     *Rule
}

type transition struct{ instant, from, to int64 }

// newCustomZone returns nil if c has no usable observance.
func newCustomZone(c *Component, zs *zones) *customZone {
	z := &customZone{zones: zs, years: map[int][]transition{}}
	for _, child := range c.Children {
		if o, ok := readObservance(child); ok {
			z.observances = append(z.observances, o)
		}
	}
	if len(z.observances) == 0 {
		return nil
	}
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
	return seconds, err == nil && len(value) == len("+070000") && max(seconds, -seconds) < daySeconds
}

func (z *customZone) offset(instant int64) int64 {
	list := z.transitions(fromUnix(instant).Year())
	next, _ := slices.BinarySearchFunc(list, instant+1, func(t transition, at int64) int { return cmp.Compare(t.instant, at) })
	if next == 0 {
		return slices.MinFunc(z.observances, func(a, b observance) int { return cmp.Compare(a.start, b.start) }).from
	}
	return list[next-1].to
}

// transitions returns those that can matter in a year.
func (z *customZone) transitions(year int) []transition {
	list, ok := z.years[year]
	if ok {
		return list
	}
	end := time.Date(year+1, 1, 2, 0, 0, 0, 0, time.UTC).Unix()
	for _, o := range z.observances {
		for _, wall := range o.onsets(end, z.zones.budget) {
			list = append(list, transition{wall - o.from, o.from, o.to})
		}
	}
	slices.SortStableFunc(list, func(a, b transition) int { return cmp.Compare(a.instant, b.instant) })
	if z.zones.budget.Err() == nil { // otherwise the list is incomplete
		z.years[year] = list
	}
	return list
}

// onsets returns the listed onsets, and those of the rule in its last two years before end.
func (o observance) onsets(end int64, budget *Budget) []int64 {
	if !budget.Spend(len(o.dates)) {
		return nil
	}
	list := slices.Clip(o.dates)
	if o.rule == nil {
		return list
	}
	end = min(end, o.rule.lastWall(func(int64) int64 { return o.from }))
	from := end - 2*367*daySeconds
	if o.rule.Count > 0 {
		from = math.MinInt64
	}
	o.rule.walk(o.start, from, end, budget, func(wall int64) bool {
		list = append(list, wall)
		return true
	})
	return list
}
