package itip

import (
	"cmp"
	"errors"
	"fmt"
	"net/mail"
	"strconv"
	"strings"

	ics "github.com/arran4/golang-ical"

	"github.com/quorumail/quorumail/protocol/textfile"
)

// MaxBytes is the size of the largest text that Parse reads.
const MaxBytes = 1 << 20

// Invitation is what a message says of one event.
type Invitation struct {
	Method      string      `json:"method"` // in lower case: request, cancel, reply, counter, or publish, which is also meant where none is named
	UID         string      `json:"uid"`
	Sequence    int         `json:"sequence"` // grows when the organizer changes something that matters
	Cancelled   bool        `json:"cancelled"`
	Title       string      `json:"title"`
	Location    string      `json:"location"`
	Description string      `json:"description"`
	Start       Time        `json:"start,omitzero"`
	End         Time        `json:"end,omitzero"`        // not a part of the event
	Occurrence  Time        `json:"occurrence,omitzero"` // set where only this one of a series is meant
	Repeats     *Recurrence `json:"repeats"`
	Organizer   *Person     `json:"organizer"`
	Attendees   []Person    `json:"attendees"`

	andFuture bool // the occurrences after Occurrence are meant too
}

// Person is an organizer or an attendee who can be reached by mail.
type Person struct {
	Name   string `json:"name"`
	Email  string `json:"email"`
	Status Status `json:"status"`
}

// Recurrence is as much of a rule of repetition as is told in one line.
type Recurrence struct {
	Frequency string `json:"frequency"` // in lower case
	Interval  int    `json:"interval"`
	Weekdays  []int  `json:"weekdays,omitempty"` // of a weekly event; 0 is Sunday
	Count     int    `json:"count,omitzero"`
	Until     Time   `json:"until,omitzero"`
}

// Parse reads the event of an iCalendar text. Of a series with exceptions it reads the series.
func Parse(raw []byte) (*Invitation, error) {
	calendar, err := readCalendar(raw)
	if err != nil {
		return nil, err
	}
	event := mainEvent(calendar)
	if event == nil {
		return nil, errors.New("the calendar has no event")
	}
	inv := &Invitation{Method: method(calendar), UID: value(event, "UID"), Title: value(event, "SUMMARY"), Location: value(event, "LOCATION"),
		Description: value(event, "DESCRIPTION"), Organizer: person(event.GetProperty("ORGANIZER")), Repeats: recurrence(event), Attendees: []Person{}}
	inv.Sequence, _ = strconv.Atoi(value(event, "SEQUENCE")) // RFC 5545 §3.8.7.4: 0 unless told.
	inv.Cancelled = inv.Method == "cancel" || strings.EqualFold(value(event, "STATUS"), "CANCELLED")
	for _, property := range event.GetProperties("ATTENDEE") {
		if p := person(property); p != nil {
			inv.Attendees = append(inv.Attendees, *p)
		}
	}
	if err := inv.readTimes(calendar, event); err != nil {
		return nil, err
	}
	return inv, nil
}

func readCalendar(raw []byte) (*ics.Calendar, error) {
	if len(raw) > MaxBytes {
		return nil, fmt.Errorf("the calendar exceeds %d bytes", MaxBytes)
	}
	// What does not decode may still be UTF-8 that was folded in the middle of a letter (RFC 5545 §3.1).
	if text, err := textfile.Decode(raw); err == nil {
		raw = text
	}
	calendar, err := ics.ParseCalendarWithOptions(strings.NewReader(strings.TrimSpace(string(raw))),
		ics.WithPropertyParser(ics.FallbackParser(ics.LooseParser, ics.SkipPropertyParser)), ics.WithUnknownPropertyHandler(ics.AcceptUnknownPropertyHandler))
	if err != nil {
		return nil, fmt.Errorf("read the calendar: %w", err)
	}
	return calendar, nil
}

func mainEvent(calendar *ics.Calendar) (first *ics.ComponentBase) {
	for _, event := range calendar.Events() {
		if event.GetProperty("RECURRENCE-ID") == nil {
			return &event.ComponentBase
		}
		first = cmp.Or(first, &event.ComponentBase)
	}
	return first
}

func method(calendar *ics.Calendar) string {
	for _, p := range calendar.CalendarProperties {
		if p.IANAToken == "METHOD" {
			return strings.ToLower(printable(p.Value))
		}
	}
	return "publish"
}

func person(p *ics.IANAProperty) *Person {
	if p == nil {
		return nil
	}
	scheme, address, _ := strings.Cut(p.Value, ":")
	if !strings.EqualFold(scheme, "mailto") {
		address = parameter(p, "EMAIL") // RFC 7986 §6.2
	}
	parsed, err := mail.ParseAddress(address)
	if err != nil {
		return nil
	}
	return &Person{Name: parameter(p, "CN"), Email: parsed.Address, Status: Status(strings.ToLower(parameter(p, "PARTSTAT")))}
}

func recurrence(event *ics.ComponentBase) *Recurrence {
	rule, err := ics.ParseRecurrenceRule(value(event, "RRULE"))
	if err != nil {
		return nil
	}
	r := &Recurrence{Frequency: strings.ToLower(string(rule.Freq)), Interval: rule.Interval, Count: rule.Count, Until: Time{At: rule.Until}}
	if rule.UntilDateOnly {
		r.Until.Kind = Date
	}
	if rule.Freq == ics.FrequencyWeekly {
		for _, day := range rule.ByDay[:min(len(rule.ByDay), 7)] {
			r.Weekdays = append(r.Weekdays, int(weekday(day.Day)))
		}
	}
	return r
}

func value(c *ics.ComponentBase, name ics.ComponentProperty) string {
	if p := c.GetProperty(name); p != nil {
		return printable(p.Value)
	}
	return ""
}

// parameter takes a comma for a part of the value: names come with commas that nobody quoted.
func parameter(p *ics.IANAProperty, name string) string {
	return printable(strings.Join(p.ICalParameters[name], ","))
}

// printable leaves out control characters, with which a text could begin a line of its own in the reply.
func printable(s string) string {
	return strings.TrimSpace(strings.Map(func(r rune) rune {
		if r < ' ' && r != '\n' && r != '\t' {
			return -1
		}
		return r
	}, s))
}
