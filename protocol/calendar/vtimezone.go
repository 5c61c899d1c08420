package calendar

import (
	"fmt"
	"slices"
	"sync"
	"time"
)

// The years for which the transitions of an IANA zone are read. The database lists irregular
// transitions until 2087, so a rule that still holds in the last year has no end.
const firstZoneYear, lastZoneYear = 1900, 2120

// AddZones adds a VTIMEZONE for each IANA name that the object uses as a TZID and does not define
// (RFC 5545 §3.2.19). The VTIMEZONE is valid from the earliest time in that zone, and has no end.
func (o *Object) AddZones() {
	defined := definedZones(o.Root)
	var names []string
	earliest := map[string]int64{}
	for _, item := range o.Items() {
		for _, p := range item.Props {
			tzid := p.Param("TZID")
			if tzid == "" || defined[tzid] != nil {
				continue
			}
			if _, ok := earliest[tzid]; !ok {
				names, earliest[tzid] = append(names, tzid), lastWall
			}
			times, _ := p.Times() // Validate reports malformed times
			for _, t := range times {
				earliest[tzid] = min(earliest[tzid], t.Wall.Unix())
			}
		}
	}
	var added []*Component
	for _, name := range names[:min(len(names), maxZones)] {
		if l := ianaLocation(name); l != nil {
			added = append(added, newTimeZone(l, earliest[name]-daySeconds))
		}
	}
	o.Root.Children = append(added, o.Root.Children...)
}

// newTimeZone returns a VTIMEZONE with the observances that matter from an instant on.
func newTimeZone(l *time.Location, from int64) *Component {
	runs := runsOf(l)
	current := runs[0].instant(0)
	for _, r := range runs {
		for i := range r.walls {
			if at := r.instant(i); at <= from {
				current = max(current, at)
			}
		}
	}
	runs = slices.DeleteFunc(slices.Clone(runs), func(r run) bool { return r.instant(len(r.walls)-1) < current })
	if len(runs) == 1 { // a zone without changes; no client should take its old offset for a season
		runs[0].from, runs[0].daylight = runs[0].to, false
	}
	c := &Component{Name: "VTIMEZONE"}
	c.SetText("TZID", l.String())
	listed := map[shift]*Component{}
	for _, r := range runs {
		switch first := listed[r.shift]; {
		case len(r.walls) > 1 || first == nil:
			c.Children = append(c.Children, r.observance())
			if len(r.walls) == 1 {
				listed[r.shift] = c.Children[len(c.Children)-1]
			}
		case first.Prop("RDATE") == nil: // some clients ignore the DTSTART of an observance with RDATE
			first.Add("RDATE", first.Value("DTSTART"))
			fallthrough
		default:
			first.Add("RDATE", r.walls[0].Format(wallLayout))
		}
	}
	return c
}

// shift is what a transition does to the clocks.
type shift struct {
	from, to int // offsets in seconds
	name     string
	daylight bool
}

// run is a series of equal transitions in consecutive years that one yearly rule describes.
type run struct {
	shift
	walls []time.Time // the wall times before each transition
	rules []string    // the rule parts that fit all of them, the most widely understood first
}

func (r run) instant(i int) int64 { return r.walls[i].Unix() - int64(r.from) }

// extend adds a transition if it continues the run.
func (r *run) extend(next run) bool {
	last, wall := r.walls[len(r.walls)-1], next.walls[0]
	if r.shift != next.shift || wall.Year() != last.Year()+1 || wall.Sub(last)%(24*time.Hour) != 0 {
		return false
	}
	rules := slices.DeleteFunc(slices.Clone(r.rules), func(rule string) bool { return !slices.Contains(next.rules, rule) })
	if len(rules) == 0 {
		return false
	}
	r.walls, r.rules = append(r.walls, wall), rules
	return true
}

func (r run) observance() *Component {
	c := &Component{Name: "STANDARD"}
	if r.daylight {
		c.Name = "DAYLIGHT"
	}
	c.Add("DTSTART", r.walls[0].Format(wallLayout))
	if last := len(r.walls) - 1; r.walls[last].Year() == lastZoneYear {
		c.Add("RRULE", "FREQ=YEARLY;"+r.rules[0])
	} else if last > 0 {
		c.Add("RRULE", "FREQ=YEARLY;"+r.rules[0]+";UNTIL="+InUTC(fromUnix(r.instant(last))).String())
	}
	c.Add("TZOFFSETFROM", formatOffset(r.from))
	c.Add("TZOFFSETTO", formatOffset(r.to))
	c.SetText("TZNAME", r.name)
	return c
}

// zoneRuns caches the result of runsOf by the name of the zone.
var zoneRuns sync.Map

// runsOf returns a zone's transitions, after a first run that only states its initial offset. The
// caller must not modify the result.
func runsOf(l *time.Location) []run {
	if runs, ok := zoneRuns.Load(l.String()); ok {
		return runs.([]run)
	}
	t := time.Date(firstZoneYear, 1, 1, 0, 0, 0, 0, l)
	name, offset := t.Zone()
	runs := []run{{shift: shift{offset, offset, name, false}, walls: []time.Time{fromUnix(t.Unix() + int64(offset))}}}
	for t = nextBound(t); !t.IsZero() && t.Year() <= lastZoneYear; t = nextBound(t) {
		name, to := t.Zone()
		if to == offset {
			continue
		}
		wall := fromUnix(t.Unix() + int64(offset))
		runs = addRun(runs, run{shift{offset, to, name, t.IsDST()}, []time.Time{wall}, yearlyRules(wall)})
		offset = to
	}
	zoneRuns.Store(l.String(), runs)
	return runs
}

func addRun(runs []run, next run) []run {
	for i := range runs {
		if runs[i].extend(next) {
			return runs
		}
	}
	return append(runs, next)
}

// nextBound returns the next time at which the offset of t's zone may change, or the zero time.
func nextBound(t time.Time) time.Time {
	_, end := t.ZoneBounds()
	if !end.IsZero() && !end.After(t) { // package time does not advance on the last day of a leap year
		return t.Add(24 * time.Hour)
	}
	return end
}

// yearlyRules returns the rule parts that select exactly one day in each year, and t in its year.
func yearlyRules(t time.Time) (rules []string) {
	month, day, days := int(t.Month()), t.Day(), daysInMonth(t.Year(), t.Month())
	weekday := weekdayNames[t.Weekday()]
	if days-day < 7 {
		rules = append(rules, fmt.Sprintf("BYMONTH=%d;BYDAY=-1%s", month, weekday))
	}
	if day <= 28 {
		rules = append(rules, fmt.Sprintf("BYMONTH=%d;BYDAY=%d%s", month, (day+6)/7, weekday))
	}
	rules = append(rules, fmt.Sprintf("BYMONTH=%d;BYMONTHDAY=%d", month, day))
	for first := max(1, day-6); first <= min(day, days-6); first++ { // such as the first Friday from the 23rd on
		rules = append(rules, fmt.Sprintf("BYMONTH=%d;BYDAY=%s;BYMONTHDAY=%s", month, weekday, sevenFrom(first)))
	}
	fromEnd := t.YearDay() - daysInYear(t.Year()) - 1
	for first := max(-365, fromEnd-6); first <= min(fromEnd, -7); first++ { // the seven days can span two months
		rules = append(rules, fmt.Sprintf("BYDAY=%s;BYYEARDAY=%s", weekday, sevenFrom(first)))
	}
	return rules
}

func sevenFrom(n int) string {
	return fmt.Sprintf("%d,%d,%d,%d,%d,%d,%d", n, n+1, n+2, n+3, n+4, n+5, n+6)
}

// formatOffset writes a UTC-OFFSET value (RFC 5545 §3.3.14).
func formatOffset(seconds int) string {
	sign := "+"
	if seconds < 0 {
		sign, seconds = "-", -seconds
	}
	text := fmt.Sprintf("%s%02d%02d", sign, seconds/3600, seconds/60%60)
	if seconds%60 != 0 {
		text += fmt.Sprintf("%02d", seconds%60)
	}
	return text
}
