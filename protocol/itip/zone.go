package itip

import (
	"slices"
	"strings"
	"time"

	ics "github.com/arran4/golang-ical"
)

// inZone is the moment at which clocks in a zone show wall. A name from the IANA database comes first, as senders shorten its rules. The rules that
// came along go before a name of Windows: Outlook translates those names and makes up others, but always sends the rules.
// They also serve on a machine that lacks the database.
func inZone(calendar *ics.Calendar, name string, wall time.Time) (at time.Time, known bool) {
	if name == "" || name == "Local" {
		return wall, false
	}
	location, err := time.LoadLocation(name)
	if err != nil {
		for _, zone := range calendar.Timezones() {
			if value(&zone.ComponentBase, "TZID") == name {
				offset, known := offsetAt(zone, wall)
				return wall.Add(-offset), known
			}
		}
		if location = ics.WindowsTimezoneToIANA(name); location == nil {
			return wall, false
		}
	}
	return time.Date(wall.Year(), wall.Month(), wall.Day(), wall.Hour(), wall.Minute(), wall.Second(), 0, location).UTC(), true
}

// offsetAt is the offset of the observance that began last before wall (RFC 5545 §3.6.5).
func offsetAt(zone *ics.VTimezone, wall time.Time) (offset time.Duration, known bool) {
	var latest time.Time
	for _, component := range zone.Components {
		observance := &ics.ComponentBase{Properties: component.UnknownPropertiesIANAProperties()}
		to, err := time.Parse("-0700", (value(observance, "TZOFFSETTO") + "     ")[:5])
		if err != nil {
			continue
		}
		_, seconds := to.Zone()
		for _, onset := range onsets(observance, wall.Year()) {
			if !onset.After(wall) && !onset.Before(latest) {
				latest, offset, known = onset, time.Duration(seconds)*time.Second, true
			}
		}
	}
	return offset, known
}

// onsets are the beginnings of an observance that can matter in a year. Rules of zones are yearly, so there is no need to count from the first.
func onsets(observance *ics.ComponentBase, year int) []time.Time {
	first, _ := parseTime(value(observance, "DTSTART"))
	all := []time.Time{first.At}
	for _, p := range observance.GetProperties("RDATE") {
		for date := range strings.SplitSeq(p.Value, ",") {
			if t, ok := parseTime(date); ok {
				all = append(all, t.At)
			}
		}
	}
	rule, err := ics.ParseRecurrenceRule(value(observance, "RRULE"))
	if err != nil || len(rule.ByMonth) != 1 {
		return all
	}
	if !rule.Until.IsZero() {
		year = min(year, rule.Until.Year())
	}
	for y := max(year-1, first.At.Year()); y <= year; y++ {
		for d := 1; d <= 31; d++ {
			if day := time.Date(y, time.Month(rule.ByMonth[0]), d, first.At.Hour(), first.At.Minute(), 0, 0, time.UTC); fallsOn(rule, day) {
				all = append(all, day)
				break
			}
		}
	}
	return all
}

func fallsOn(rule *ics.RecurrenceRule, day time.Time) bool {
	if len(rule.ByMonthDay) > 0 && !slices.Contains(rule.ByMonthDay, day.Day()) {
		return false
	}
	if len(rule.ByDay) == 0 {
		return true
	}
	daysInMonth := time.Date(day.Year(), day.Month()+1, 0, 0, 0, 0, 0, time.UTC).Day()
	fromStart, fromEnd := (day.Day()-1)/7+1, -(daysInMonth-day.Day())/7-1
	by := rule.ByDay[0]
	return weekday(by.Day) == day.Weekday() && slices.Contains([]int{0, fromStart, fromEnd}, by.OrdWeek)
}

func weekday(day ics.Weekday) time.Weekday {
	return time.Weekday(slices.Index([]ics.Weekday{"SU", "MO", "TU", "WE", "TH", "FR", "SA"}, day))
}
