package dav

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/protocol/calendar"
)

// Objects are written with a space between their lines.
const (
	single = "BEGIN:VEVENT UID:1 DTSTART:20270105T090000Z DTEND:20270105T100000Z SUMMARY:Họp ATTENDEE;PARTSTAT=ACCEPTED:mailto:an@example.org END:VEVENT"
	allDay = "BEGIN:VEVENT UID:1 DTSTART;VALUE=DATE:20270105 DTEND;VALUE=DATE:20270106 RRULE:FREQ=DAILY;COUNT=2 END:VEVENT"
	weekly = "BEGIN:VEVENT UID:1 DTSTART;TZID=Europe/Berlin:20270104T100000 DURATION:PT1H RRULE:FREQ=WEEKLY SUMMARY:series " +
		"BEGIN:VALARM TRIGGER:-PT30M REPEAT:2 DURATION:PT10M END:VALARM END:VEVENT " +
		"BEGIN:VEVENT UID:1 RECURRENCE-ID;TZID=Europe/Berlin:20270111T100000 DTSTART;TZID=Europe/Berlin:20270113T100000 DURATION:PT1H SUMMARY:moved END:VEVENT"
)

var vietnam = calendar.Options{Floating: time.FixedZone("+07", 7*3600)}

func object(t testing.TB, lines string) *calendar.Object {
	t.Helper()
	o, err := calendar.ParseObject([]byte(strings.ReplaceAll("BEGIN:VCALENDAR VERSION:2.0 "+lines+" END:VCALENDAR ", " ", "\r\n")))
	if err != nil {
		t.Fatal(err)
	}
	return o
}

func query(filter string) string {
	return `<calendar-query xmlns="` + string(CalDAV) + `"><filter><comp-filter name="VCALENDAR">` + filter + `</comp-filter></filter></calendar-query>`
}

func dataRequest(content string) string {
	return `<D:r xmlns:D="DAV:" xmlns="` + string(CalDAV) + `"><D:prop><calendar-data>` + content + `</calendar-data></D:prop></D:r>`
}

// between returns an element with a range in January 2027, whose ends are written as DDTHHMM.
func between(element, start, end string) string {
	return fmt.Sprintf(`<%s start="202701%s00Z" end="202701%s00Z"/>`, element, start, end)
}

func TestCalendarFilter(t *testing.T) {
	comp := func(name, content string) string {
		return `<comp-filter name="` + name + `">` + content + `</comp-filter>`
	}
	prop := func(name, content string) string {
		return `<prop-filter name="` + name + `">` + content + `</prop-filter>`
	}
	event := func(content string) string { return comp("VEVENT", content) }
	during := func(start, end string) string { return between("time-range", start, end) }
	task := func(lines string) string { return "BEGIN:VTODO UID:1 " + lines + " END:VTODO" }
	const undefined = "<is-not-defined/>"
	for _, tt := range []struct {
		object, filter string
		want           bool
	}{
		{single, "", true},
		{single, comp("VTODO", ""), false},
		{single, comp("VTODO", undefined), true},
		{single, event(during("01T0000", "31T0000")), true},
		{single, event(during("05T1000", "05T1100")), false},
		{single, event(during("05T0800", "05T0900")), false},
		{single, event(`<time-range end="20270105T090100Z"/>`), true},
		{single, event(prop("summary", "<text-match>họP</text-match>")), true},
		{single, event(prop("SUMMARY", "<text-match>HỌP</text-match>")), false},
		{single, event(prop("SUMMARY", `<text-match collation="i;unicode-casemap">HỌP</text-match>`)), true},
		{single, event(prop("SUMMARY", `<text-match collation="i;octet">họp</text-match>`)), false},
		{single, event(prop("STATUS", `<text-match negate-condition="yes">CANCELLED</text-match>`)), false},
		{single, event(prop("STATUS", undefined)), true},
		{single, event(prop("DTSTART", during("05T0900", "05T0901"))), true},
		{single, event(prop("ATTENDEE", `<param-filter name="PARTSTAT"><text-match>accepted</text-match></param-filter>`)), true},
		{single, event(prop("ATTENDEE", `<param-filter name="PARTSTAT">`+undefined+`</param-filter>`)), false},
		{allDay, event(during("04T1700", "04T1800")), true},
		{allDay, event(during("06T1700", "06T1800")), false},
		{weekly, event(during("11T0000", "12T0000")), false},
		{weekly, event(during("13T0000", "14T0000") + prop("SUMMARY", "<text-match>moved</text-match>")), true},
		{weekly, event(during("18T0000", "19T0000") + prop("SUMMARY", "<text-match>moved</text-match>")), false},
		{weekly, event(comp("VALARM", during("18T0830", "18T0831"))), true},
		{weekly, event(comp("VALARM", during("18T0845", "18T0851"))), true},
		{weekly, event(comp("VALARM", during("18T0841", "18T0850"))), false},
		{weekly, event(comp("VALARM", during("18T0851", "19T0000"))), false},
		{weekly, event(comp("VALARM", during("13T0000", "14T0000"))), false},
		{task("DUE:20270105T090000Z"), comp("VTODO", during("05T0800", "05T0900")), true},
		{task("DUE:20270105T090000Z"), comp("VTODO", during("05T0900", "05T1000")), false},
		{task("DTSTART:20270105T080000Z DURATION:PT1H"), comp("VTODO", during("05T0900", "05T1000")), true},
		{task("DTSTART:20270105T080000Z DUE:20270105T090000Z"), comp("VTODO", during("05T0900", "05T1000")), false},
		{task("COMPLETED:20270105T090000Z"), comp("VTODO", during("06T0000", "07T0000")), false},
		{task("CREATED:20270108T090000Z"), comp("VTODO", during("06T0000", "07T0000")), false},
		{task("SUMMARY:undated"), comp("VTODO", during("06T0000", "07T0000")), true},
	} {
		f, err := ReadCalendarFilter(mustParse(t, query(tt.filter)))
		if err != nil {
			t.Fatal(err)
		}
		o := object(t, tt.object)
		span, _ := o.Validate()
		got, err := f.Matches(o, vietnam)
		decided, isSure := f.Decide(Outline{o.Type, span, o.IsRecurring()})
		if err != nil || got != tt.want || isSure && decided != tt.want {
			t.Errorf("%s on %s: %v, %v; by its outline %v (sure: %v)", tt.filter, tt.object, got, err, decided, isSure)
		}
	}
}

func TestCalendarData(t *testing.T) {
	for _, tt := range []struct{ object, request, want string }{
		{weekly, `<comp name="VCALENDAR"><comp name="VEVENT"><prop name="DTSTART"/><prop name="RECURRENCE-ID"/><prop name="RRULE"/></comp></comp>` + between("expand", "10T0000", "19T0000"),
			"BEGIN:VEVENT DTSTART:20270113T090000Z RECURRENCE-ID:20270111T090000Z END:VEVENT BEGIN:VEVENT DTSTART:20270118T090000Z RECURRENCE-ID:20270118T090000Z END:VEVENT"},
		{allDay, between("expand", "05T1700", "05T1800"),
			"VERSION:2.0 BEGIN:VEVENT UID:1 DTSTART;VALUE=DATE:20270106 DTEND;VALUE=DATE:20270107 RECURRENCE-ID;VALUE=DATE:20270106 END:VEVENT"},
		{single, between("expand", "01T0000", "31T0000"), "VERSION:2.0 " + single},
		{single, `<comp name="VCALENDAR"><prop name="VERSION"/><comp name="VEVENT"><prop name="SUMMARY" novalue="yes"/></comp></comp>`, "VERSION:2.0 BEGIN:VEVENT SUMMARY: END:VEVENT"},
		{weekly, between("limit-recurrence-set", "11T0000", "12T0000"), "VERSION:2.0 " + weekly},
		{weekly, between("limit-recurrence-set", "13T0000", "14T0000"), "VERSION:2.0 " + weekly},
		{weekly, between("limit-recurrence-set", "14T0000", "31T0000"), "VERSION:2.0 " + weekly[:strings.LastIndex(weekly, " BEGIN:VEVENT")]},
	} {
		d, err := ReadCalendarData(mustParse(t, dataRequest(tt.request)))
		if err != nil {
			t.Fatal(err)
		}
		text, err := d.Encode(object(t, tt.object), vietnam)
		if got := strings.ReplaceAll(string(text), "\r\n", " "); err != nil || got != "BEGIN:VCALENDAR "+tt.want+" END:VCALENDAR " {
			t.Errorf("%s: %s, %v", tt.request, got, err)
		}
	}
}

func TestExpansionIsBounded(t *testing.T) {
	o := object(t, "BEGIN:VEVENT UID:1 DTSTART:20270101T000000Z RRULE:FREQ=HOURLY DESCRIPTION:"+strings.Repeat("x", 10_000)+" END:VEVENT")
	d, _ := ReadCalendarData(mustParse(t, dataRequest(between("expand", "01T0000", "31T0000"))))
	if _, err := d.Encode(o, vietnam); !errors.Is(err, calendar.ErrTooComplex) {
		t.Errorf("got %v", err)
	}
}
