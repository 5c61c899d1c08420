package calendars

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/protocol/calendar/calservice/caltest"
	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/jmapd"
)

func TestCreateUpdateDestroy(t *testing.T) {
	u := newRig(t).user(an)
	answers := u.Calls(`[["Calendar/set", {"create": {"c": {"name": "Work"}}}, "0"],
		["CalendarEvent/set", {"create": {"e": {"calendarIds": {"#c": true}, "title": "Họp", ` + monday + `}}, "update": {"#e": {"title": "Họp tuần"}}}, "1"],
		["CalendarEvent/get", {"ids": ["#e", "V1-NONE", "x"], "properties": ["title", "utcStart", "utcEnd", "isOrigin", "status", "baseEventId"]}, "2"]]`)
	id := answers.Text("1/1/created/e/id")
	answers.Is("2/1/list", `[{"id": $1, "title": "Họp tuần", "utcStart": "2027-01-04T02:00:00Z", "utcEnd": "2027-01-04T03:00:00Z",
		"isOrigin": true, "status": "confirmed", "baseEventId": null}]`, id).Is("2/1/notFound", `["V1-NONE", "x"]`)
	answers.Is("2/1/state", `$1`, answers.At("1/1/newState"))
	uid := answers.Text("1/1/created/e/uid")

	u.Call("CalendarEvent/set", `{"create": {"again": {"calendarIds": {$1: true}, "uid": $2, `+monday+`}}}`, u.calendar, uid).
		Is("notCreated/again/type", `"alreadyExists"`).Is("notCreated/again/existingId", `$1`, id)
	u.Fails("stateMismatch", "CalendarEvent/set", `{"ifInState": $1, "destroy": [$2]}`, answers.At("1/1/oldState"), id)

	u.update(id, fmt.Sprintf(`{"calendarIds": {%q: true}, "utcStart": "2027-01-05T03:00:00Z"}`, u.calendar))
	u.get(id).Is("start", `"2027-01-05T10:00:00"`).Is("calendarIds", `{$1: true}`, u.calendar).Is("sequence", `2`)
	for _, want := range []string{"BEGIN:VTIMEZONE", "DTSTAMP:", "CREATED:", "LAST-MODIFIED:", "DTEND;TZID=Asia/Ho_Chi_Minh:20270105T110000"} {
		if text := u.stored(); !strings.Contains(text, want) {
			t.Errorf("%s is missing in\n%s", want, text)
		}
	}
	before := u.state("CalendarEvent")
	u.try(id, `{"title": "Họp tuần", "privacy": "public"}`).Is("updated", `{$1: null}`, id).Is("newState", `$1`, before)
	u.Call("CalendarEvent/set", `{"ifInState": $1, "destroy": [$2]}`, before, id).Is("destroyed", `[$1]`, id)
	u.get(id).Is("", `null`)
}

func TestInvalidChangesAreRefusedOneByOne(t *testing.T) {
	u := newRig(t).user(an)
	id := u.create(weekly)
	for patch, property := range map[string]string{
		`{"title": 5}`: "title", `{"start": null}`: "start", `{"timeZone": "Mars/Olympus"}`: "timeZone", `{"duration": "-PT1H"}`: "duration",
		`{"uid": "other"}`: "uid", `{"id": "V1-X"}`: "id", `{"method": "request"}`: "method", `{"isDraft": true}`: "isDraft",
		`{"calendarIds": {}}`: "calendarIds", `{"participants": {"a": 1}}`: "participants", `{"privacy": "hidden"}`: "privacy",
		`{"recurrenceRule": {"frequency": "secondly"}}`:                                     "recurrenceRule",
		`{"recurrenceRule": {"frequency": "yearly", "byMonth": ["2"], "byMonthDay": [30]}}`: "recurrenceRule",
		`{"recurrenceOverrides": {"Monday": {}}}`:                                           "recurrenceOverrides",
		`{"utcStart": "2027-01-01T00:00:00Z", "start": "2027-01-01T00:00:00"}`:              "utcStart",
	} {
		u.try(id, patch).Is("notUpdated/"+id+"/properties", `[$1]`, property)
	}
	// The failed update had moved the event already.
	work := u.Call("Calendar/set", `{"create": {"c": {"name": "Work"}}}`).Text("created/c/id")
	u.Call("CalendarEvent/set", `{"create": {"ok": {"calendarIds": {$1: true}, `+monday+`}}, "update": {$2: {"calendarIds": {$1: true}, "title": 5}}}`, work, id).
		Is("notCreated", `null`).Is("notUpdated/"+id+"/type", `"invalidProperties"`)
	u.get(id).Is("calendarIds", `{$1: true}`, u.calendar)
	u.try(id, `{"description": "`+strings.Repeat("x", 800<<10)+`"}`).Is("notUpdated/"+id+"/type", `"tooLarge"`)
}

func TestManyChangesTakeSeveralCommands(t *testing.T) {
	u := newRig(t).user(an)
	create := jmap.Object{}
	for i := range 400 {
		create[fmt.Sprint("e", i)] = jmap.Object{"calendarIds": jmap.Object{u.calendar: true}, "start": "2027-01-04T09:00:00"}
	}
	u.Call("CalendarEvent/set", `{"ifInState": $1, "create": $2}`, u.state("CalendarEvent"), create).Is("notCreated", `null`)
	u.Call("CalendarEvent/query", `{"calculateTotal": true, "limit": 0}`).Is("total", `400`)
}

func TestInstances(t *testing.T) {
	u := newRig(t).user(an)
	id := u.create(`"title": "A", ` + weekly)
	list := u.year().Is("*/baseEventId", `[$1, $1, $1, $1]`, id).
		Is("1/quorumail:series", `{"start": "2027-01-04T09:00:00", "recurrenceRule": {"@type": "RecurrenceRule", "frequency": "weekly", "count": 4}}`)
	ids := list.Texts("*/id")
	u.update(ids[1], `{"start": "2027-01-12T10:00:00"}`)
	u.Call("CalendarEvent/set", `{"destroy": [$1]}`, ids[2]).Is("destroyed", `[$1]`, ids[2])
	u.update(id, `{"title": "B"}`)
	u.year().Is("*/start", `["2027-01-04T09:00:00", "2027-01-12T10:00:00", "2027-01-25T09:00:00"]`).Is("*/title", `["B", "B", "B"]`).Is("1/id", `$1`, ids[1])
	u.get(id).Is("recurrenceOverrides", `{"2027-01-11T09:00:00": {"start": "2027-01-12T10:00:00"}, "2027-01-18T09:00:00": {"excluded": true}}`)
	u.Call("CalendarEvent/get", `{"ids": [$1], "recurrenceOverridesAfter": "2027-01-18T02:00:00Z"}`, id).
		Is("list/0/recurrenceOverrides", `{"2027-01-18T09:00:00": {"excluded": true}}`)

	u.try(ids[2], `{"title": "C"}`).Is("notUpdated/"+ids[2]+"/type", `"notFound"`)
	u.try(ids[0], `{"recurrenceRule": {"frequency": "daily"}}`).Is("notUpdated/"+ids[0]+"/properties", `["recurrenceRule"]`)
	u.Call("CalendarEvent/set", `{"destroy": $1}`, []string{ids[0], ids[1], ids[3]}).Is("notDestroyed", `null`)
	u.get(id).Is("", `null`)
}

// The budget of a request would not last if each instance read the series again.
func TestGetReadsASeriesOnce(t *testing.T) {
	u := newRig(t).user(an)
	u.create(`"description": "` + strings.Repeat("x", 600<<10) + `", ` + monday + `, "recurrenceRule": {"frequency": "daily", "byHour": [9, 15], "count": 700}`)
	if n := len(u.year().Items()); n != 700 {
		t.Errorf("got %d instances", n)
	}
}

func TestQuery(t *testing.T) {
	u := newRig(t).user(an)
	series := u.create(`"title": "Họp giao ban", "locations": {"l": {"name": "Tầng 3"}}, "uid": "u1", ` + weekly)
	allDay := u.create(`"title": "Nghỉ phép", "start": "2027-01-06T00:00:00", "duration": "P1D", "showWithoutTime": true`)
	task := u.put("task.ics", caltest.Calendar("BEGIN:VTODO", "UID:t", "SUMMARY:Họp", "END:VTODO"))
	for filter, want := range map[string][]string{
		`null`:                             {series, allDay},
		`{"text": "HOP tang"}`:             {series},
		`{"title": "\"ban giao\""}`:        nil,
		`{"uid": "u1"}`:                    {series},
		`{"inCalendars": ["C1-eA"]}`:       nil,
		`{"after": "2027-01-20T00:00:00"}`: {series},
		`{"after": "2027-01-05T00:00:00", "before": "2027-01-08T00:00:00"}`:         {allDay},
		`{"operator": "NOT", "conditions": [{"uid": "u1"}]}`:                        {allDay},
		`{"operator": "OR", "conditions": [{"uid": "u1"}, {"title": "nghi phep"}]}`: {series, allDay},
	} {
		if got := u.query(filter); !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", filter, got, want)
		}
	}
	u.get(task).Is("", `null`)
	u.year().Is("1/id", `$1`, allDay).Is("1/utcStart", `"2027-01-05T17:00:00Z"`).Is("1/utcEnd", `"2027-01-06T17:00:00Z"`)
	u.Fails("invalidArguments", "CalendarEvent/query", `{"expandRecurrences": true, "filter": {"after": "2027-01-01T00:00:00"}}`)
	u.Fails("expandDurationTooLarge", "CalendarEvent/query", `{"expandRecurrences": true, "filter": {"after": "2027-01-01T00:00:00", "before": "2029-01-01T00:00:00"}}`)
	u.Fails("unsupportedSort", "CalendarEvent/query", `{"sort": [{"property": "title"}]}`)
	u.Fails("unsupportedFilter", "CalendarEvent/query", `{"filter": {"color": "red"}}`)
	u.Fails("invalidArguments", "CalendarEvent/get", `{"timeZone": "Local"}`)
}

func TestChanges(t *testing.T) {
	u := newRig(t).user(an)
	moved, destroyed := u.create(monday), u.create(monday)
	since, calendarsSince := u.state("CalendarEvent"), u.state("Calendar")
	work := u.Call("Calendar/set", `{"create": {"c": {"name": "Work"}}}`).Text("created/c/id")
	u.update(moved, fmt.Sprintf(`{"calendarIds": {%q: true}}`, work))
	created, passing := u.create(monday), u.create(monday)
	u.put("task.ics", caltest.Calendar("BEGIN:VTODO", "UID:t", "END:VTODO"))
	u.Call("CalendarEvent/set", `{"destroy": [$1, $2]}`, destroyed, passing)

	u.Call("CalendarEvent/changes", `{"sinceState": $1}`, since).Is("created", `[$1]`, created).Is("updated", `[$1]`, moved).
		Is("destroyed", `[$1]`, destroyed).Is("newState", `$1`, u.state("CalendarEvent"))
	u.Call("Calendar/changes", `{"sinceState": $1}`, calendarsSince).Is("created", `[$1]`, work).Is("updated", `[$1]`, u.calendar)

	// A record that one page reports as created is destroyed before the next.
	first := u.Call("CalendarEvent/changes", `{"sinceState": $1, "maxChanges": 2}`, since).Is("hasMoreChanges", `true`).Is("created", `[$1]`, created)
	u.Call("CalendarEvent/set", `{"destroy": [$1]}`, created)
	rest := u.Call("CalendarEvent/changes", `{"sinceState": $1}`, first.At("newState")).Is("hasMoreChanges", `false`).Is("updated", `[]`)
	if gone := rest.Texts("destroyed"); !slices.Contains(gone, created) || !slices.Contains(gone, destroyed) {
		t.Errorf("destroyed: %v", gone)
	}
	u.Call("Calendar/set", `{"destroy": [$1], "onDestroyRemoveEvents": true}`, work)
	for _, state := range []string{rest.Text("newState"), "x", "x.1.2", u.state("CalendarEvent") + "0"} {
		u.Fails("cannotCalculateChanges", "CalendarEvent/changes", `{"sinceState": $1}`, state)
	}
}

func TestPush(t *testing.T) {
	r := newRig(t)
	u := r.user(an)
	news, err := r.Server.Follow(t.Context(), jmapd.User{Account: r.Account(an), Address: an}, []string{"CalendarEvent"}, "")
	if err != nil {
		t.Fatal(err)
	}
	defer news.Close()
	u.create(monday)
	change, err := news.Next(t.Context(), time.Minute)
	if err != nil || change.Changed[u.AccountID]["CalendarEvent"] != u.state("CalendarEvent") {
		t.Errorf("got %v, %v", change, err)
	}
}
