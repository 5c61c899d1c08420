package lunar

import (
	"fmt"
	"time"

	"github.com/quorumail/quorumail/protocol/calendar"
)

// The Gregorian years in which a yearly series can start. Its last anniversary is in LastYear.
const FirstYear, LastYear = 1900, 2100

// marker is the property that tells a lunar series from any other list of dates. Its value is a
// yearly rule with the COUNT and UNTIL of the series.
const marker = "X-QUORUMAIL-LUNAR-RRULE"

// MakeYearly makes an event or task recur on the lunar anniversaries of its start, as
// Date.Anniversary defines them. It replaces the item's RRULE and RDATE properties, and must be called
// again after the start has changed.
//
// The start is the first of count occurrences. The day that until shows in its own location is the
// last that can have one. With a count of 0 and a zero until, the series ends in LastYear.
func MakeYearly(item *calendar.Component, count int, until time.Time) error {
	start := startOf(item)
	if year := start.Wall.Year(); year < FirstYear || year > LastYear {
		return fmt.Errorf("%w: a lunar recurrence must start between %d and %d", calendar.ErrObject, FirstYear, LastYear)
	}
	rule := calendar.Rule{Freq: "YEARLY", Interval: 1, Count: max(count, 0), WeekStart: time.Monday}
	if !until.IsZero() {
		_, offset := until.Zone()
		rule.Until.Wall = until.UTC().Add(time.Duration(offset) * time.Second)
	}
	item.Remove("RRULE", "RDATE")
	item.SetText(marker, rule.String())
	for n := 1; ; n++ {
		t, ok := anniversary(start, n, &rule)
		if !ok {
			return nil
		}
		item.Add("RDATE", "").SetTime(t)
	}
}

// Yearly returns the arguments with which MakeYearly was called for an item; until is a wall time in
// UTC. ok is false if it was not called, or if a client has since replaced or removed the recurrence.
func Yearly(item *calendar.Component) (count int, until time.Time, ok bool) {
	rule, err := calendar.ParseRule(item.Text(marker))
	if err != nil || item.Prop("RRULE") != nil || item.Prop("RECURRENCE-ID") != nil {
		return 0, time.Time{}, false
	}
	if item.Prop("RDATE") == nil {
		if _, missing := anniversary(startOf(item), 1, rule); missing {
			return 0, time.Time{}, false
		}
	}
	return rule.Count, rule.Until.Wall, true
}

// ClearYearly removes what MakeYearly added. It leaves any other recurrence as it is.
func ClearYearly(item *calendar.Component) {
	if _, _, ok := Yearly(item); ok {
		item.Remove("RDATE")
	}
	item.Remove(marker)
}

// startOf returns the time that recurs. A task may have only a due date.
func startOf(item *calendar.Component) calendar.Time {
	if item.Prop("DTSTART") == nil {
		return item.Time("DUE")
	}
	return item.Time("DTSTART")
}

// anniversary returns the nth anniversary of start, at the same time of day, if the rule includes it.
func anniversary(start calendar.Time, n int, rule *calendar.Rule) (t calendar.Time, ok bool) {
	date := FromSolar(start.Wall)
	day := date.Anniversary(date.Year + n)
	if day.Year() > LastYear || rule.Count > 0 && n >= rule.Count || !rule.Until.IsZero() && day.After(rule.Until.Wall) {
		return t, false
	}
	start.Wall = day.Add(start.Wall.Sub(start.Wall.Truncate(24 * time.Hour)))
	return start, true
}
