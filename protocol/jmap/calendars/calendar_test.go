package calendars

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/protocol/calendar/calservice"
	"github.com/quorumail/quorumail/protocol/calendar/calservice/caltest"
	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/jmaptest"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/calstore"
)

func TestCalendars(t *testing.T) {
	r := newRig(t)
	u := r.user(an)
	odd := calstore.Calendar{Ref: calstore.Ref{ID: strings.Repeat("lịch ?+", 14)}, Preferences: calstore.Preferences{Color: "#112233FF"}}
	err := r.Service.Update(t.Context(), r.User(an), func(tx *calservice.Tx) error {
		if _, err := tx.CreateCalendar(calstore.Calendar{Types: []string{"VTODO"}}); err != nil {
			return err
		}
		_, err := tx.CreateCalendar(odd)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	id := u.Call("Calendar/get", `{}`).Is("list/*/isDefault", `[true, false]`).Is("list/1/color", `"#112233"`).
		Is("list/0/quorumail:davPath", `"/dav/calendars/an@example.org/default/"`).Text("list/1/id")
	if !jmap.ValidID(id) {
		t.Errorf("%q is not a valid id", id)
	}
	u.Call("Calendar/set", `{"update": {$1: {"name": "Work", "isVisible": false, "sortOrder": 3, "includeInAvailability": "none"}}}`, id).Is("updated", `{$1: null}`, id)
	u.Call("Calendar/get", `{"ids": [$1], "properties": ["name", "isVisible", "sortOrder", "includeInAvailability"]}`, id).
		Is("list", `[{"id": $1, "name": "Work", "isVisible": false, "sortOrder": 3, "includeInAvailability": "none"}]`, id)
	u.Call("Calendar/set", `{"create": {"a": {}, "b": {"name": "B", "isDefault": true, "sortOrder": -1}, "c": {"name": "C", "color": "url(x)"}}}`).
		Is("created", `null`).Is("notCreated/b/properties", `["isDefault", "sortOrder"]`)

	u.Call("CalendarEvent/set", `{"create": {"e": {"calendarIds": {$1: true}, `+monday+`}}}`, id)
	u.Call("Calendar/set", `{"destroy": [$1, $2]}`, id, u.calendar).Is("notDestroyed/"+id+"/type", `"calendarHasEvent"`).Is("notDestroyed/"+u.calendar+"/type", `"forbidden"`)
	u.Call("Calendar/set", `{"destroy": [$1], "onDestroyRemoveEvents": true}`, id).Is("destroyed", `[$1]`, id)
	u.Call("Calendar/get", `{}`).Is("list/*/id", `[$1]`, u.calendar)
}

func TestSharingNeedsPasswordAndIsAnnounced(t *testing.T) {
	r := newRig(t)
	u, webmail := r.user(an), r.user(an)
	webmail.Header.Set(jmaptest.SessionHeader, "session")
	const grant = `{"update": {$1: {"shareWith": {$2: {"mayReadItems": true}}}}}`
	webmail.Fails("passwordRequired", "Calendar/set", grant, u.calendar, r.principal(binh))
	webmail.Fails("passwordRequired", "Calendar/set", `{"create": {"c": {"name": "C", "shareWith": {$1: {"mayReadItems": true}}}}}`, r.principal(binh))
	webmail.Fails("passwordRequired", "CalendarLink/create", `{"calendarId": $1, "level": "read"}`, u.calendar)
	u.Call("Calendar/set", grant, u.calendar, r.principal("eve@example.net")).Is("notUpdated/"+u.calendar+"/type", `"invalidProperties"`)
	u.Call("Calendar/get", `{}`).Is("list/*/shareWith", `[null]`).Is("list/0/quorumail:hasLink", `false`)

	u.share(binh, `{"mayReadItems": true}`)
	webmail.share(binh, `{"mayReadFreeBusy": true}`) // less access needs no password
	before := u.state("Calendar")
	path := u.Call("CalendarLink/create", `{"calendarId": $1, "level": "read"}`, u.calendar).Text("path")
	if got, want := r.announcements(), "Calendar > binh@example.org, Calendar > "; got != want {
		t.Errorf("announced %q, want %q", got, want)
	}
	if res := u.Call("Calendar/get", `{}`).Is("list/0/quorumail:hasLink", `true`); res.Text("state") == before {
		t.Error("the link did not change the state")
	}
	follow := func() error {
		return r.Service.ReadLink(t.Context(), strings.TrimSuffix(strings.TrimPrefix(path, "/dav/feed/"), ".ics"), func(*calservice.Home, *calservice.Calendar) error { return nil })
	}
	r.user(binh).Fails("forbidden", "CalendarLink/destroy", `{"calendarId": $1}`, u.calendar)
	if err := follow(); err != nil {
		t.Error(err)
	}
	webmail.Call("CalendarLink/destroy", `{"calendarId": $1}`, u.calendar)
	if follow() == nil {
		t.Error("the link still works")
	}
	if path := u.Call("CalendarLink/create", `{"calendarId": null, "level": "freeBusy"}`).Text("path"); !strings.HasSuffix(path, "/%NAME%@%SERVER%.ifb") {
		t.Errorf("the path is %s", path)
	}
}

func TestNothingMaskedLeaks(t *testing.T) {
	r := newRig(t)
	owner, guest := r.user(an), r.user(binh)
	public := owner.create(`"title": "Lunch", ` + monday)
	private := owner.create(`"title": "Doctor", "privacy": "private", "example.com:note": "Doctor", "start": "2027-01-05T09:00:00"`)
	guest.get(public).Is("", `null`)
	for _, level := range []struct {
		rights, title string
		found         []string
	}{
		{`{"mayReadFreeBusy": true}`, `null`, nil},
		{`{"mayReadItems": true}`, `"Lunch"`, []string{public}},
		{`{"mayReadItems": true, "mayWriteAll": true}`, `"Lunch"`, []string{public}},
	} {
		since := guest.state("CalendarEvent")
		owner.share(binh, level.rights)
		if res := guest.Calls(`[["CalendarEvent/changes", {"sinceState": $1}, "0"]]`, since); res.Text("0/0") != "error" {
			t.Errorf("%s: the earlier state is still valid: %v", level.rights, res)
		}
		guest.get(public).Is("title", level.title)
		if all := guest.Call("CalendarEvent/get", `{}`).Is("list/*/isDraft", `[false, false]`).String(); strings.Contains(all, "Doctor") {
			t.Errorf("%s: %s", level.rights, all)
		}
		if got := guest.query(`{"operator": "OR", "conditions": [{"text": "lunch"}, {"text": "doctor"}, {"title": "busy"}]}`); !slices.Equal(got, level.found) {
			t.Errorf("%s: found %v", level.rights, got)
		}
		guest.try(private, `{}`).Is("notUpdated/"+private+"/type", `"forbidden"`)
	}
	guest.update(public, `{"title": "Dinner"}`)
	guest.try(public, `{"privacy": "private"}`).Is("notUpdated/"+public+"/properties", `["privacy"]`)
	guest.Call("Calendar/set", `{"update": {$1: {"name": "An's"}}}`, owner.calendar).Is("notUpdated", `null`)
	guest.Call("Calendar/set", `{"update": {$1: {"shareWith": {$2: {"mayReadItems": true}}}}}`, owner.calendar, r.principal(room)).Is("notUpdated/"+owner.calendar+"/type", `"forbidden"`)
	owner.Call("Calendar/get", `{}`).Is("list/0/name", `"Calendar"`)
}

func TestFiles(t *testing.T) {
	u := newRig(t).user(an)
	blob := u.Upload("text/calendar", string(caltest.Calendar(caltest.Item("a", "DTSTART:20270104T020000Z", "SUMMARY:A"), caltest.Item("b", "SUMMARY:No start"))))
	junk := u.Upload("text/plain", "hello")
	u.Call("CalendarEvent/parse", `{"blobIds": [$1, $2, "Bffff"], "properties": ["title"]}`, blob, junk).
		Is("parsed/"+blob, `[{"title": "A"}, {"title": "No start"}]`).Is("notParsable", `[$1]`, junk).Is("notFound", `["Bffff"]`)
	u.Call("CalendarFile/import", `{"blobId": $1, "calendarId": $2}`, blob, u.calendar).Is("created", `1`).Is("failed/*/title", `["No start"]`)
	u.Call("CalendarFile/import", `{"blobId": $1, "calendarId": $2}`, blob, u.calendar).Is("created", `0`).Is("unchanged", `1`)
	u.Fails("invalidArguments", "CalendarFile/import", `{"blobId": $1, "calendarId": $2}`, junk, u.calendar)
	u.Fails("notFound", "CalendarFile/export", `{"calendarId": $1}`, calendarID(u.rig.Default(binh)))

	id := u.Call("CalendarFile/holidays", `{"language": "vi"}`).Text("calendarId")
	count, state := len(u.query(`null`)), u.state("CalendarEvent")
	u.Call("CalendarFile/holidays", `{"language": "vi"}`).Is("calendarId", `$1`, id)
	u.Call("Calendar/get", `{"ids": [$1]}`, id).Is("list/0/name", `"Ngày lễ ở Việt Nam"`).Is("list/0/includeInAvailability", `"none"`)
	if count < 50 || u.state("CalendarEvent") != state {
		t.Errorf("there are %d events, or the second call changed them", count)
	}
}

func TestWritesFailBeforeTheFormatIsRaised(t *testing.T) {
	old := jmaptest.NewAt(t, "", store.FormatCalendars-1)
	r := &rig{t: t, Rig: &caltest.Rig{Rig: old, Service: calservice.New(calservice.Config{Store: old.Store, SeesSite: func(string) bool { return false },
		Now: time.Now, Zone: func() *time.Location { return time.UTC }, Language: func() string { return "en" }})}}
	r.Serve(Modules(r.config())...)
	u := r.user(an)
	u.Call("Calendar/get", `{}`).Is("list/*/id", `[$1]`, u.calendar)
	res := u.Calls(`[["CalendarEvent/set", {"create": {"e": {"calendarIds": {$1: true}, `+monday+`}}}, "0"]]`, u.calendar)
	if !strings.Contains(res.String(), "upgrade") {
		t.Errorf("the answer does not name the cause: %v", res)
	}
}
