package calendar

import (
	"fmt"
	"math/rand/v2"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"
)

const isoLayout = "2006-01-02T15:04:05"

// randomCase is a rule with a start, and a window in which its instances are compared.
type randomCase struct {
	start  time.Time
	rule   string
	window Range
}

// ruleMaker builds one random rule.
type ruleMaker struct {
	*rand.Rand
	parts []string
}

// maybe adds a part with up to most values, in percent of all cases, and reports whether it did.
func (m *ruleMaker) maybe(percent int, name string, most int, value func() any) bool {
	if m.IntN(100) >= percent {
		return false
	}
	var values []string
	for range 1 + m.IntN(most) {
		values = append(values, fmt.Sprint(value()))
	}
	m.parts = append(m.parts, name+"="+strings.Join(values, ","))
	return true
}

func (m *ruleMaker) from(least, most int) func() any {
	return func() any { return least + m.IntN(most-least+1) }
}

func (m *ruleMaker) signed(most int) func() any {
	return func() any { return (1 + m.IntN(most)) * (1 - 2*m.IntN(2)) }
}

func (m *ruleMaker) weekday() any { return weekdayNames[m.IntN(7)] }

func (m *ruleMaker) addDays(freq string) {
	byMonth := m.maybe(25, "BYMONTH", 6, m.from(1, 12))
	weeks := []int{1, 1, 2, 20, 51, -1, -1, -2, -30, -51}
	if freq == "YEARLY" && m.maybe(30, "BYWEEKNO", 3, func() any { return weeks[m.IntN(len(weeks))] }) {
		m.maybe(100, "BYDAY", 5, m.weekday)
		return
	}
	most := map[string]int{"MONTHLY": 5, "YEARLY": 52}[freq]
	if byMonth {
		most = min(most, 5)
	}
	if most == 0 || !m.maybe(30, "BYDAY", 3, func() any { return fmt.Sprintf("%d%s", m.signed(most)(), m.weekday()) }) {
		m.maybe(45, "BYDAY", 5, m.weekday)
	}
	m.maybe(20, "BYMONTHDAY", 10, m.signed(31))
	if freq == "YEARLY" || freq == "HOURLY" {
		m.maybe(15, "BYYEARDAY", 30, m.signed(366))
	}
}

// addTimes adds times of day and BYSETPOS. The periods of a rule below a day seldom have many times.
func (m *ruleMaker) addTimes(freq string) {
	m.maybe(25, "BYHOUR", 3, m.from(0, 23))
	m.maybe(20, "BYMINUTE", 3, m.from(0, 59))
	m.maybe(15, "BYSECOND", 2, m.from(0, 59))
	if freq == "MINUTELY" || freq == "SECONDLY" || freq == "HOURLY" {
		m.maybe(15, "BYSETPOS", 1, m.signed(1))
	} else {
		m.maybe(25, "BYSETPOS", 3, m.signed(3))
	}
}

func newRandomCase(random *rand.Rand) (c randomCase) {
	const day = 24 * time.Hour
	kind := []struct {
		freq     string
		interval int
		period   time.Duration
	}{{"YEARLY", 4, 100 * day}, {"YEARLY", 2, 100 * day}, {"MONTHLY", 14, 30 * day}, {"MONTHLY", 3, 20 * day}, {"WEEKLY", 5, 7 * day},
		{"WEEKLY", 3, 7 * day}, {"DAILY", 12, 2 * day}, {"HOURLY", 30, 3 * time.Hour}, {"MINUTELY", 200, 10 * time.Minute}, {"SECONDLY", 500, 5 * time.Second}}[random.IntN(10)]
	periods := func(most int64) time.Duration {
		return time.Duration(random.Int64N(most * int64(kind.period))).Truncate(time.Second)
	}
	c.start = time.Unix(8e8+random.Int64N(12e8), 0).UTC()
	m := ruleMaker{Rand: random, parts: []string{"FREQ=" + kind.freq}}
	m.maybe(60, "INTERVAL", 1, m.from(1, kind.interval))
	weekStart := time.Monday
	m.maybe(50, "WKST", 1, func() any { weekStart = time.Weekday(m.IntN(7)); return weekdayNames[weekStart] })
	if kind.period >= time.Hour {
		m.addDays(kind.freq)
	} else {
		m.maybe(20, "BYDAY", 5, m.weekday)
	}
	m.addTimes(kind.freq)
	if !m.maybe(25, "COUNT", 1, m.from(1, 60)) {
		m.maybe(25, "UNTIL", 1, func() any { return c.start.Add(periods(100)).Format(wallLayout) })
	}
	if c.rule = strings.Join(m.parts, ";"); kind.freq == "WEEKLY" && strings.Contains(c.rule, "BYSETPOS") {
		c.start = c.start.AddDate(0, 0, -int(c.start.Weekday()-weekStart+7)%7)
	}
	if c.window.Start = c.start; m.IntN(2) == 0 {
		c.window.Start = c.start.Add(periods(120))
	}
	c.window.End = c.window.Start.Add(10*kind.period + periods(20))
	return c
}

// TestAgreesWithDateutil compares the expansion of seeded rules with that of python3-dateutil.
//
// The rules avoid these deviations of dateutil from RFC 5545 §3.3.10. TestExamplesOfTheRFC has a
// case for each.
//   - If DTSTART does not match the rule, dateutil neither returns nor counts it. So the script applies
//     COUNT itself, and DTSTART is left out on both sides.
//   - With BYDAY values of which only some have a number, dateutil takes the intersection and not the union.
//   - dateutil begins the first week at DTSTART and not at WKST, which changes what BYSETPOS selects. So
//     weekly rules with BYSETPOS start on WKST.
//   - With BYWEEKNO and no BYDAY, dateutil returns all seven days and not the weekday of DTSTART.
//   - dateutil misses the days in December of a week 1 that is named as -52 or -53, and can miscount
//     the weeks of the previous year for the days in January of a week 52 or 53.
func TestAgreesWithDateutil(t *testing.T) {
	t.Parallel()
	const python = "/usr/bin/python3"
	if exec.Command(python, "-c", "import dateutil").Run() != nil {
		t.Skip("needs python3-dateutil")
	}
	random := rand.New(rand.NewPCG(5545, 1))
	cases := make([]randomCase, 3000)
	var input, stderr strings.Builder
	for i := range cases {
		c := newRandomCase(random)
		fmt.Fprintln(&input, c.start.Format(isoLayout), c.rule, c.window.Start.Format(isoLayout), c.window.End.Format(isoLayout))
		cases[i] = c
	}
	command := exec.Command(python, "testdata/expand.py")
	command.Stdin, command.Stderr = strings.NewReader(input.String()), &stderr
	output, err := command.Output()
	lines := strings.Split(string(output), "\n")
	if err != nil || len(lines) != len(cases)+1 {
		t.Fatalf("%d lines, %v: %s", len(lines), err, &stderr)
	}
	withInstances := 0
	for i, c := range cases {
		got, want := c.expand(t), strings.Fields(lines[i])
		if !slices.Equal(got, want) {
			t.Errorf("%v:\n got %.400s\nwant %.400s", c, fmt.Sprint(got), fmt.Sprint(want))
		}
		withInstances += min(len(want), 1)
	}
	if withInstances < len(cases)/2 {
		t.Errorf("only %d rules have instances in their window", withInstances)
	}
}

func (c randomCase) expand(t *testing.T) (list []string) {
	o := object(t, event("DTSTART:"+c.start.Format(wallLayout), "RRULE:"+c.rule))
	for _, in := range instances(t, o, c.window, nil) {
		if !in.Start.Equal(c.start) {
			list = append(list, in.Start.Format(isoLayout))
		}
	}
	return list
}

// The index of a calendar relies on the range from Validate, and scheduling on Index.
func TestRangeAndIndexAgreeWithExpansion(t *testing.T) {
	t.Parallel()
	random := rand.New(rand.NewPCG(4791, 1))
	for i := range 300 {
		c := newRandomCase(random)
		tzid := []string{"", ";TZID=America/New_York", ";TZID=Custom", ";TZID=Pacific/Auckland"}[i%4]
		at := func(name string, days int) string {
			return name + tzid + c.start.AddDate(0, 0, days).Format(":"+wallLayout)
		}
		components := []string{outlookZone("Custom"), event(at("DTSTART", 0), at("DTEND", i%3), "RRULE:"+c.rule, at("RDATE", random.IntN(400)-200))}
		if i%5 < 2 {
			components = append(components, event(at("RECURRENCE-ID;RANGE=THISANDFUTURE", 0), at("DTSTART", random.IntN(400)-200), "DURATION:P9D"))
		}
		checkConsistency(t, object(t, components...))
	}
}
