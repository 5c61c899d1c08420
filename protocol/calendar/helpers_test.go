package calendar

import (
	"strings"
	"testing"
	"time"
)

// outlookZone returns a VTIMEZONE as Outlook writes it, with the rules of Central Europe from 1601 on.
func outlookZone(tzid string) string {
	return "BEGIN:VTIMEZONE\nTZID:" + tzid + `
BEGIN:STANDARD
DTSTART:16010101T030000
TZOFFSETFROM:+0200
TZOFFSETTO:+0100
RRULE:FREQ=YEARLY;INTERVAL=1;BYDAY=-1SU;BYMONTH=10
END:STANDARD
BEGIN:DAYLIGHT
DTSTART:16010101T020000
TZOFFSETFROM:+0100
TZOFFSETTO:+0200
RRULE:FREQ=YEARLY;INTERVAL=1;BYDAY=-1SU;BYMONTH=3
END:DAYLIGHT
END:VTIMEZONE
`
}

func fixedZone(tzid, offset string) string {
	return "BEGIN:VTIMEZONE\nTZID:" + tzid + "\nBEGIN:STANDARD\nDTSTART:16010101T000000\nTZOFFSETFROM:" + offset +
		"\nTZOFFSETTO:" + offset + "\nEND:STANDARD\nEND:VTIMEZONE\n"
}

func event(lines ...string) string {
	return "BEGIN:VEVENT\nUID:u\n" + strings.Join(lines, "\n") + "\nEND:VEVENT\n"
}

func task(lines ...string) string { return strings.ReplaceAll(event(lines...), Event, Task) }

func file(components ...string) string {
	return "BEGIN:VCALENDAR\nVERSION:2.0\n" + strings.Join(components, "") + "END:VCALENDAR\n"
}

func object(t testing.TB, components ...string) *Object {
	t.Helper()
	o, err := ParseObject([]byte(file(components...)))
	if err != nil {
		t.Fatal(err)
	}
	return o
}

func timeOf(t testing.TB, value, tzid string) Time {
	t.Helper()
	parsed, err := ParseTime(value, tzid)
	if err != nil {
		t.Fatal(err)
	}
	return parsed
}

func between(t testing.TB, from, to string) Range {
	return Range{timeOf(t, from, "").Wall, timeOf(t, to, "").Wall}
}

func instances(t testing.TB, o *Object, r Range, floating *time.Location) []Instance {
	t.Helper()
	list, err := o.Instances(r, Options{Floating: floating})
	if err != nil {
		t.Fatal(err)
	}
	return list
}

// describe lists the start in UTC, the length and the title of each instance.
func describe(list []Instance) string {
	var parts []string
	for _, in := range list {
		length := strings.TrimSuffix(strings.Replace(in.End.Sub(in.Start).String(), "h0m", "h", 1), "0s")
		parts = append(parts, strings.Join(strings.Fields(in.Start.Format("0102T1504 ")+length+" "+in.Item.Text("SUMMARY")), " "))
	}
	return strings.Join(parts, ", ")
}
