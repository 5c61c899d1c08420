package itip

import (
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"

	ics "github.com/arran4/golang-ical"
)

// Time is a time of an event. Unless it is a Moment, At only holds the figures of the date and the clock.
type Time struct {
	At   time.Time // in UTC
	Kind TimeKind
}

// TimeKind is one of the forms of RFC 5545 §3.3.4 and §3.3.5.
type TimeKind int

// The kinds of time.
const (
	Moment   TimeKind = iota // the same everywhere
	Floating                 // what a clock shows, in no zone or in one that nobody knows
	Date                     // a whole day
)

// layouts says how each kind is written.
var layouts = [...]struct{ calendar, json string }{
	Moment:   {"20060102T150405Z", time.RFC3339},
	Floating: {"20060102T150405", "2006-01-02T15:04:05"},
	Date:     {"20060102", time.DateOnly},
}

// IsZero says whether no time was told.
func (t Time) IsZero() bool { return t.At.IsZero() }

// String is the time as in RFC 3339, without the parts that its kind lacks.
func (t Time) String() string { return t.At.Format(layouts[t.Kind].json) }

// MarshalText gives what String does.
func (t Time) MarshalText() ([]byte, error) { return []byte(t.String()), nil }

func (inv *Invitation) readTimes(calendar *ics.Calendar, event *ics.ComponentBase) error {
	var errs [3]error
	start, occurrence := event.GetProperty("DTSTART"), event.GetProperty("RECURRENCE-ID")
	inv.Start, errs[0] = readTime(calendar, start, 0)
	inv.End, errs[1] = readTime(calendar, event.GetProperty("DTEND"), 0)
	inv.Occurrence, errs[2] = readTime(calendar, occurrence, 0)
	inv.andFuture = occurrence != nil && strings.EqualFold(parameter(occurrence, "RANGE"), "THISANDFUTURE")
	if days, rest, ok := parseDuration(value(event, "DURATION")); ok && inv.End.IsZero() && !inv.Start.IsZero() {
		inv.End, errs[1] = readTime(calendar, start, days)
		inv.End.At = inv.End.At.Add(rest)
	}
	// Outlook writes a whole day as from midnight to midnight in the organizer's zone.
	if value(event, "X-MICROSOFT-CDO-ALLDAYEVENT") == "TRUE" {
		from, _ := parseTime(strings.TrimSuffix(value(event, "DTSTART"), "T000000"))
		to, _ := parseTime(strings.TrimSuffix(value(event, "DTEND"), "T000000"))
		if from.Kind == Date && to.Kind == Date {
			inv.Start, inv.End = from, to
		}
	}
	if inv.End.At.Before(inv.Start.At) {
		inv.End = Time{}
	}
	return errors.Join(errs[:]...)
}

// readTime adds the days before it asks the zone, as a day is not always 24 hours long (RFC 5545 §3.3.6).
func readTime(calendar *ics.Calendar, p *ics.IANAProperty, addDays int) (Time, error) {
	if p == nil {
		return Time{}, nil
	}
	t, ok := parseTime(p.Value)
	if !ok {
		return t, fmt.Errorf("%s %.40q is not a valid date or time", p.IANAToken, p.Value)
	}
	t.At = t.At.AddDate(0, 0, addDays)
	if t.Kind == Floating {
		if at, known := inZone(calendar, parameter(p, "TZID"), t.At); known {
			return Time{At: at}, nil
		}
	}
	return t, nil
}

func parseTime(s string) (Time, bool) {
	for kind, layout := range layouts {
		if at, err := time.Parse(layout.calendar, strings.TrimSpace(s)); err == nil {
			return Time{at, TimeKind(kind)}, true
		}
	}
	return Time{}, false
}

var durationSyntax = regexp.MustCompile(`^\+?P(?:(\d{1,3})W)?(?:(\d{1,4})D)?(?:T((?:\d{1,6}[HMS]){1,3}))?$`)

func parseDuration(s string) (days int, rest time.Duration, ok bool) {
	m := durationSyntax.FindStringSubmatch(s)
	if m == nil {
		return 0, 0, false
	}
	// A part that is left out does not parse, and counts as 0.
	weeks, _ := strconv.Atoi(m[1])
	days, _ = strconv.Atoi(m[2])
	rest, _ = time.ParseDuration(strings.ToLower(m[3]))
	return 7*weeks + days, rest, true
}
