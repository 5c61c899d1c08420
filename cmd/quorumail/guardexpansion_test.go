package main

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/protocol/calendar/calservice/caltest"
	"github.com/quorumail/quorumail/protocol/jmap/jmaptest"
)

// testExpansions sends small inputs of which a part is copied many times, and ordinary large files.
// Each case returns the node's answer, which must serve the request or say why not.
func testExpansions(t *testing.T, s *guardSite) {
	for i, c := range []struct {
		name string
		run  func(*memoryUser) string
		want string
	}{
		{"zone times events", zoneTimesEvents, "nothing was imported: each event is stored with its time zones"},
		{"keywords times overrides", keywordsTimesOverrides, "the changed instances of an event would take more memory"},
		{"zone name times exclusions", zoneNameTimesExclusions, "cannot exceed 700 KiB"},
		{"meeting times attendees", meetingTimesAttendees, "too large for this many attendees"},
		{"label times entries", labelTimesEntries, `"code":"tooLarge"`},
		{"separators times lines", separatorsTimesLines, `"code":"format"`},
		{"ordinary calendar file", ordinaryCalendarFile, `"created":5000`},
		{"ordinary contact file", ordinaryContactFile, "p2999@far.test"},
	} {
		if t.Failed() {
			return // the node may be gone
		}
		t.Run("expansion of "+c.name, func(t *testing.T) {
			u := newMemoryUser(t, s, fmt.Sprintf("expansion%d@example.test", i))
			watchMemory(t, s, func() {
				if got := c.run(u); !strings.Contains(got, c.want) {
					t.Errorf("the answer lacks %q: %.500s", c.want, got)
				}
			})
		})
	}
}

const dailySeries = "DTSTART:21000101T000000Z\r\nRRULE:FREQ=DAILY"

func seriesDay(n int) time.Time { return time.Date(2100, 1, 1+n, 0, 0, 0, 0, time.UTC) }

func seriesOverride(n int, lines ...string) string {
	at := seriesDay(n).Format("20060102T150405Z")
	return caltest.Item("series", append(lines, "RECURRENCE-ID:"+at, "DTSTART:"+at)...)
}

func joinEach(n int, separator string, part func(int) string) string {
	parts := make([]string, n)
	for i := range parts {
		parts[i] = part(i)
	}
	return strings.Join(parts, separator)
}

func zoneWith(lines string) string { return "BEGIN:VTIMEZONE\r\nTZID:z\r\n" + lines + "END:VTIMEZONE" }

func eventsInZone(lines ...string) string {
	return joinEach(5000, "\r\n", func(i int) string {
		return caltest.Item(fmt.Sprint(i), append(lines, "DTSTART;TZID=z:21000101T100000")...)
	})
}

func zoneTimesEvents(u *memoryUser) string {
	return u.importCalendar(zoneWith("COMMENT:"+strings.Repeat("x", 500_000)+"\r\n"), eventsInZone())
}

func ordinaryCalendarFile(u *memoryUser) string {
	return u.importCalendar(zoneWith("BEGIN:STANDARD\r\nDTSTART:16010101T000000\r\nTZOFFSETFROM:+0700\r\nTZOFFSETTO:+0700\r\nEND:STANDARD\r\n"),
		eventsInZone("SUMMARY:Review", "DESCRIPTION:"+strings.Repeat("Agenda ", 100)))
}

func keywordsTimesOverrides(u *memoryUser) string {
	u.importCalendar(caltest.Item("series", dailySeries, "CATEGORIES:"+joinEach(30_000, ",", func(i int) string { return fmt.Sprint(i) })),
		joinEach(2000, "\r\n", func(i int) string { return seriesOverride(i, "CATEGORIES:a") }))
	return u.answerTo("CalendarEvent/get", fields{})
}

func zoneNameTimesExclusions(u *memoryUser) string {
	u.importCalendar(caltest.Item("series", "DTSTART;TZID="+strings.Repeat("z", 300_000)+":21000101T000000", "RRULE:FREQ=DAILY"))
	overrides := fields{}
	for i := range 4000 {
		overrides[seriesDay(i).Format("2006-01-02T15:04:05")] = fields{"excluded": true}
	}
	id := u.Call("CalendarEvent/query", `{}`).Text("ids/0")
	return u.answerTo("CalendarEvent/set", fields{"update": fields{id: fields{"recurrenceOverrides": overrides}}})
}

func meetingTimesAttendees(u *memoryUser) string {
	organizer := "ORGANIZER:mailto:" + u.account.Address
	u.importCalendar(zoneWith(strings.Repeat("A:\r\n", 40_000)), caltest.Item("series", dailySeries, organizer, "X-A;TZID=z:"),
		joinEach(195, "\r\n", func(i int) string {
			return seriesOverride(i, organizer, fmt.Sprintf("ATTENDEE:mailto:a%d@far.test", i))
		}))
	id := u.Call("CalendarEvent/query", `{}`).Text("ids/0")
	return u.answerTo("CalendarEvent/set", fields{"update": fields{id: fields{"title": "New"}}, "sendSchedulingMessages": true})
}

func labelTimesEntries(u *memoryUser) string {
	return u.parseContacts("BEGIN:VCARD\na.X-ABLabel:" + strings.Repeat("x", 300_000) + "\n" + strings.Repeat("a.TEL:1\n", 5000) + "END:VCARD\n")
}

func separatorsTimesLines(u *memoryUser) string {
	return u.parseContacts("Name,Email\n" + strings.Repeat(strings.Repeat(",", 60_000)+"\"\n\"", 300))
}

func ordinaryContactFile(u *memoryUser) string {
	return u.parseContacts(joinEach(3000, "", func(i int) string {
		return fmt.Sprintf("BEGIN:VCARD\nVERSION:3.0\nFN:P %d\nEMAIL:p%[1]d@far.test\nNOTE:%s\nEND:VCARD\n", i, strings.Repeat("Note ", 100))
	}))
}

func (u *memoryUser) importCalendar(components ...string) string {
	return u.answerTo("CalendarFile/import", fields{"blobId": u.Upload("text/calendar", string(caltest.Calendar(components...))),
		"calendarId": u.Call("Calendar/get", `{}`).Text("list/0/id")})
}

func (u *memoryUser) parseContacts(file string) string {
	return u.answerTo("ContactFile/parse", fields{"blobId": u.Upload("text/plain", file)})
}

// answerTo returns the response to one call as text, whether or not that is an error.
func (u *memoryUser) answerTo(method string, args fields) string {
	args["accountId"] = u.AccountID
	res := u.send(http.MethodPost, u.Session.Text("apiUrl"), jmaptest.JSON(`{"using": $1, "methodCalls": [[$2, $3, "a"]]}`, u.Using, method, args))
	if res == nil {
		u.t.Fatal("no answer to", method)
	}
	defer res.Body.Close()
	text, err := io.ReadAll(res.Body)
	if err != nil {
		u.t.Fatal(err)
	}
	return string(text)
}
