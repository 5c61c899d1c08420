package jscalendar

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/protocol/calendar"
)

func budget() *calendar.Budget { return calendar.NewBudget(10 * calendar.ObjectSteps) }

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func parseJSON(text string) (o Object) {
	if err := json.Unmarshal([]byte(text), &o); err != nil {
		panic(fmt.Sprint(err, " in ", text))
	}
	return o
}

func open(text string) *Series { return Open(must(calendar.ParseObject([]byte(text))), budget()) }

// ics returns a calendar with a VEVENT for each list of lines, which spaces separate.
func ics(items ...string) string {
	text := "BEGIN:VCALENDAR\n"
	for _, item := range items {
		text += "BEGIN:VEVENT\nUID:u\n" + strings.Join(strings.Fields(item), "\n") + "\nEND:VEVENT\n"
	}
	return text + "END:VCALENDAR\n"
}

func create(t *testing.T, properties string) *Series {
	t.Helper()
	return update(t, must(New("u", budget())), properties)
}

// update applies a patch, and reads the result from its text.
func update(t *testing.T, s *Series, patch string) *Series {
	t.Helper()
	if err := s.Update(patched(s.Event(), parseJSON("{"+patch+"}"))); err != nil {
		t.Fatal(err)
	}
	return reopen(t, s)
}

func reopen(t *testing.T, s *Series) *Series {
	t.Helper()
	s = open(string(s.Object.Encode()))
	if _, err := s.Object.Validate(); err != nil {
		t.Fatalf("%v in\n%s", err, s.Object.Encode())
	}
	return s
}

func lines(s *Series) []string {
	return strings.Split(strings.ReplaceAll(string(s.Object.Encode()), "\r\n ", ""), "\r\n")
}

func checkJSON(t *testing.T, got Object, want string) {
	t.Helper()
	if difference := diff(parseJSON(want), got); len(difference) > 0 {
		t.Errorf("the difference is %s in %s", must(json.Marshal(difference)), must(json.Marshal(got)))
	}
}

// checkAgenda compares the start and title of each instance before 2031.
func checkAgenda(t *testing.T, s *Series, want string) {
	t.Helper()
	var got []string
	for _, in := range must(s.Object.Instances(calendar.Range{End: time.Date(2031, 1, 1, 0, 0, 0, 0, time.UTC)}, calendar.Options{})) {
		got = append(got, strings.TrimPrefix(in.Local.Wall.Format("060102T15"), "27")+in.Item.Text("SUMMARY"))
	}
	if strings.Join(got, " ") != want {
		t.Errorf("got  %s\nwant %s\n%s", strings.Join(got, " "), want, s.Object.Encode())
	}
}

func at(local string) time.Time { return wallOfKey(local + ":00:00") }

// foreign has what Outlook, Apple's clients and Thunderbird write.
const foreign = `BEGIN:VCALENDAR
X-WR-CALNAME:Work
BEGIN:VTIMEZONE
TZID:(UTC+07:00) Bangkok
BEGIN:STANDARD
DTSTART:16010101T000000
TZOFFSETFROM:+0700
TZOFFSETTO:+0700
END:STANDARD
END:VTIMEZONE
BEGIN:VEVENT
UID:u
DTSTAMP:20261201T000000Z
SUMMARY;LANGUAGE=vi:Họp
DESCRIPTION;ALTREP="data:text/html,a":a\, b
X-ALT-DESC;FMTTYPE=text/html:<p>a, b</p>
DTSTART;TZID="(UTC+07:00) Bangkok":20270104T090000
DTEND;TZID="(UTC+07:00) Bangkok":20270104T100000
RRULE:FREQ=WEEKLY;BYDAY=MO;UNTIL=20270201T020000Z;WKST=SU
EXDATE:20270111T020000Z,20270118T020000Z
STATUS:CONFIRMED
CLASS:X-TEAM
CATEGORIES:a\,b,c
LOCATION;X-ROOM=3:Tầng 3
ATTACH;ENCODING=BASE64;VALUE=BINARY;FMTTYPE=text/plain:aGk=
ORGANIZER;CN=An;SENT-BY="mailto:s@example.org":mailto:an@example.org
ATTENDEE;SCHEDULE-AGENT=CLIENT;ROLE=OPT-PARTICIPANT;X-NUM-GUESTS=1;JSID=b;EMAIL=b@example.org:/principals/b
X-MICROSOFT-CDO-BUSYSTATUS:OOF
BEGIN:VALARM
JSID:a
ACTION:AUDIO
ATTACH:Chord
TRIGGER;RELATED=END:-PT15M
END:VALARM
BEGIN:VALARM
ACTION:NONE
TRIGGER;VALUE=DATE-TIME:19760401T005545Z
END:VALARM
END:VEVENT
BEGIN:VEVENT
UID:u
RECURRENCE-ID:20270125T020000Z
DTSTART;TZID="(UTC+07:00) Bangkok":20270125T130000
DURATION:PT1H
SUMMARY:Họp
X-MOZ-GENERATION:2
END:VEVENT
END:VCALENDAR
`

func TestRead(t *testing.T) {
	event := open(foreign).Event()
	organizer, link := derivedID("mailto:an@example.org"), derivedID("aGk=")
	checkJSON(t, event, `{"@type": "Event", "uid": "u", "updated": "2026-12-01T00:00:00Z", "title": "Họp", "description": "a, b",
		"start": "2027-01-04T09:00:00", "timeZone": "Asia/Bangkok", "duration": "PT1H", "privacy": "private", "keywords": {"a,b": true, "c": true},
		"recurrenceRule": {"@type": "RecurrenceRule", "frequency": "weekly", "firstDayOfWeek": "su", "until": "2027-02-01T09:00:00", "byDay": [{"@type": "NDay", "day": "mo"}]},
		"locations": {"`+derivedID("")+`": {"@type": "Location", "name": "Tầng 3"}},
		"links": {"`+link+`": {"@type": "Link", "rel": "enclosure", "contentType": "text/plain", "href": "data:text/plain;base64,aGk="}},
		"alerts": {"a": {"@type": "Alert", "action": "display", "trigger": {"@type": "OffsetTrigger", "offset": "-PT15M", "relativeTo": "end"}}},
		"organizerCalendarAddress": "mailto:an@example.org",
		"participants": {"`+organizer+`": {"@type": "Participant", "name": "An", "calendarAddress": "mailto:an@example.org", "roles": {"owner": true}},
			"b": {"@type": "Participant", "calendarAddress": "mailto:b@example.org", "email": "b@example.org", "scheduleAgent": "client",
				"participationStatus": "needs-action", "roles": {"attendee": true, "optional": true}}},
		"recurrenceOverrides": {"2027-01-11T09:00:00": {"excluded": true}, "2027-01-18T09:00:00": {"excluded": true},
			"2027-01-25T09:00:00": {"start": "2027-01-25T13:00:00", "description": null, "privacy": null, "keywords": null, "locations": null,
				"links": null, "alerts": null, "organizerCalendarAddress": null, "participants": null}}}`)
}

func TestUpdateChangesOnlyItsLines(t *testing.T) {
	for _, c := range []struct {
		patch          string
		removed, added []string // the beginnings of the lines
	}{
		{`"title": "B"`, []string{"SUMMARY;", "SUMMARY:"}, []string{"SUMMARY;LANGUAGE=vi:B", "SUMMARY:B"}},
		{`"description": "c"`, []string{"DESCRIPTION", "X-ALT-DESC"}, []string{"DESCRIPTION:c"}},
		{`"duration": "PT2H"`, []string{"DTEND", "DURATION"}, []string{`DTEND;TZID="(UTC+07:00) Bangkok":20270104T110000`, "DURATION:PT2H"}},
		{`"participants/b/participationStatus": "accepted"`, []string{"ATTENDEE"},
			[]string{"ATTENDEE;SCHEDULE-AGENT=CLIENT;ROLE=OPT-PARTICIPANT;X-NUM-GUESTS=1;JSID=b;EMAIL=b@example.org;PARTSTAT=ACCEPTED:/principals/b"}},
		{`"alerts/a/trigger/offset": "-PT5M"`, []string{"TRIGGER;RELATED"}, []string{"TRIGGER;RELATED=END:-PT5M"}},
		{`"recurrenceOverrides/2027-01-11T09:00:00": null`, []string{"EXDATE"}, []string{"EXDATE:20270118T020000Z"}},
		{`"recurrenceOverrides/2027-01-05T09:00:00": {}`, nil, []string{`RDATE;TZID="(UTC+07:00) Bangkok":20270105T090000`}},
		{`"links": null, "status": "confirmed"`, []string{"ATTACH;"}, nil},
	} {
		before, after := lines(open(foreign)), lines(update(t, open(foreign), c.patch))
		check := func(from, to, want []string) {
			got := slices.DeleteFunc(slices.Clone(from), func(line string) bool { return slices.Contains(to, line) })
			if !slices.EqualFunc(got, want, strings.HasPrefix) {
				t.Errorf("%s: got %q, want %q", c.patch, got, want)
			}
		}
		check(before, after, c.removed)
		check(after, before, c.added)
	}
}

func TestEverythingSurvivesARoundTrip(t *testing.T) {
	const properties = `"@type": "Event", "uid": "u", "title": "a;b\nc\\", "start": "2027-03-27T12:00:00", "timeZone": "Europe/Berlin", "duration": "P1D",
		"showWithoutTime": true, "status": "tentative", "freeBusyStatus": "free", "privacy": "secret", "priority": 3, "color": "red",
		"locale": "vi", "example.com:a/b~": {"list": [1, "x,y", null]}, "useDefaultAlerts": true,
		"locations": {"a": {"@type": "Location", "name": "A", "coordinates": "geo:1,2"}, "b": {"name": "B"}},
		"virtualLocations": {"v": {"@type": "VirtualLocation", "name": "Call: \"1\"", "uri": "https://example.org/a,b", "features": {"video": true}}},
		"links": {"f": {"@type": "Link", "rel": "enclosure", "href": "https://example.org/f", "size": 3}, "i": {"rel": "icon", "href": "https://example.org/i"}},
		"alerts": {"x": {"trigger": {"@type": "example.com:Arrival"}},
			"w": {"@type": "Alert", "action": "email", "acknowledged": "2027-01-01T00:00:00Z", "trigger": {"@type": "AbsoluteTrigger", "when": "2027-01-01T00:00:00Z"}}},
		"organizerCalendarAddress": "mailto:an@example.org",
		"participants": {"o": {"@type": "Participant", "name": "An", "calendarAddress": "mailto:an@example.org", "roles": {"owner": true}}, "n": {"name": "No address"},
			"p": {"@type": "Participant", "calendarAddress": "mailto:p@example.org", "kind": "location", "expectReply": true, "language": "vi",
				"participationStatus": "tentative", "roles": {"attendee": true, "chair": true, "example.com:host": true}}},
		"recurrenceRule": {"@type": "RecurrenceRule", "frequency": "yearly", "interval": 2, "byMonth": ["3"], "bySetPosition": [-1],
			"byDay": [{"@type": "NDay", "day": "sa"}], "until": "2040-01-01T00:00:00"},
		"recurrenceOverrides": {"2027-04-01T12:00:00": {"locale": "en", "participants/p": null, "locations/b/name": "C"}, "2029-03-31T12:00:00": {"excluded": true}}`
	s := must(New("u", budget()))
	if err := s.Update(parseJSON("{" + properties + "}")); err != nil {
		t.Fatal(err)
	}
	checkJSON(t, reopen(t, s).Event(), "{"+properties+"}")
}

func TestOlderSpellings(t *testing.T) {
	event := create(t, `"start": "2027-01-04T09:00:00", "recurrenceRules": [{"frequency": "daily"}], "replyTo": {"imip": "mailto:an@example.org"},
		"participants": {"a": {"sendTo": {"imip": "mailto:an@example.org"}}, "b": {"email": "b@example.org"}}`).Event()
	for path, want := range map[string]any{"recurrenceRule/frequency": "daily", "organizerCalendarAddress": "mailto:an@example.org", "replyTo": nil,
		"participants/a/roles/owner": true, "participants/b/calendarAddress": "mailto:b@example.org"} {
		if parent, name := locate(event, path); parent[name] != want {
			t.Errorf("%s is %v, want %v", path, parent[name], want)
		}
	}
}

func TestExtraPropertiesCannotReplaceMappedOnes(t *testing.T) {
	s := open(ics(`DTSTART:20270104T090000 JSPROP;JSPTR=title:"x" JSPROP;JSPTR=id:"x" JSPROP;JSPTR=participants:5 JSPROP;JSPTR=locations/a:{"name":5}
		JSPROP;JSPTR=participants/a:{"calendarAddress":"mailto:a@example.org"} JSPROP;JSPTR=broken:{ JSPROP;JSPTR=locale:"vi"`))
	checkJSON(t, s.Event(), `{"@type": "Event", "uid": "u", "start": "2027-01-04T09:00:00", "locale": "vi"}`)
}

func TestOverridesAreBounded(t *testing.T) {
	s, overrides := must(New("u", budget())), Object{}
	for i := range 1000 {
		overrides[FormatLocal(at("2027-01-04T09").AddDate(0, 0, i))] = Object{"title": "x"}
	}
	err := s.Update(Object{"uid": "u", "start": "2027-01-04T09:00:00", "description": strings.Repeat("x", 100<<10), "recurrenceOverrides": overrides})
	if !errors.Is(err, ErrTooLarge) {
		t.Errorf("got %v", err)
	}
}

func diff(from, to Object) Object { return Open(nil, calendar.NewBudget(0)).diff(from, to) }
