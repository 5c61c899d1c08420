package calendars

import (
	"strings"
	"testing"

	"github.com/quorumail/quorumail/protocol/calendar/calservice/caltest"
	"github.com/quorumail/quorumail/store/calstore"
)

const invited = `"participants": {"b": {"calendarAddress": "mailto:binh@example.org", "expectReply": true},
	"r": {"calendarAddress": "mailto:room@example.org", "kind": "location"}}`

func TestMeeting(t *testing.T) {
	r := newRig(t)
	organizer, attendee := r.user(an), r.user(binh)
	r.AddRoom(room, calstore.Resource{})
	id := organizer.create(weekly + ", " + invited)
	organizer.get(id).Is("organizerCalendarAddress", `"mailto:an@example.org"`).Is("participants/r/participationStatus", `"accepted"`).
		Is("participants/organizer/roles/owner", `true`).Is("participants/b/scheduleStatus", `["1.2"]`)

	copied := attendee.query(`null`)[0]
	attendee.get(copied).Is("isOrigin", `false`)
	attendee.update(attendee.year().Text("1/id"), `{"participants/b/participationStatus": "declined"}`)
	attendee.update(copied, `{"participants/b/participationStatus": "accepted"}`)
	organizer.year().Is("*/participants/b/participationStatus", `["accepted", "declined", "accepted", "accepted"]`)
	attendee.try(copied, `{"start": "2027-01-04T10:00:00"}`).Is("notUpdated/"+copied+"/type", `"forbidden"`)
	second := attendee.year().Text("2/id")
	attendee.Call("CalendarEvent/set", `{"quorumail:thisAndFollowing": true, "update": {$1: {"title": "Mine"}}}`, second).Is("notUpdated/"+second+"/type", `"forbidden"`)

	organizer.Call("CalendarEvent/get", `{"ids": [$1], "reduceParticipants": true}`, id).Is("list/0/participants/b", `null`).Is("list/0/participants/organizer/roles/owner", `true`)
	clash := attendee.create(monday + `, "participants": {"r": {"sendTo": {"imip": "mailto:room@example.org"}}}`)
	attendee.get(clash).Is("participants/r/participationStatus", `"declined"`)

	r.TakeMail()
	organizer.Call("CalendarEvent/set", `{"update": {$1: {"title": "Quietly"}}}`, id)
	if mail := r.TakeMail(); len(mail) != 0 {
		t.Errorf("sent %d messages without sendSchedulingMessages", len(mail))
	}
}

func TestThisAndFollowing(t *testing.T) {
	r := newRig(t)
	u, attendee := r.user(an), r.user(binh)
	r.AddRoom(room, calstore.Resource{})
	id := u.create(`"title": "A", ` + weekly + ", " + invited)
	following := func(change, id string) string {
		t.Helper()
		res := u.Call("CalendarEvent/set", `{"quorumail:thisAndFollowing": true, "sendSchedulingMessages": true, `+change+`}`, id)
		base, _ := res.Is("notUpdated", `null`).Is("notDestroyed", `null`).At("updated/" + id + "/baseEventId").Any.(string)
		return base
	}
	third := u.year().Text("2/id")
	// If the new series is refused, the old one stays whole.
	u.Call("CalendarEvent/set", `{"quorumail:thisAndFollowing": true, "update": {$1: {"recurrenceRule": {"frequency": "secondly"}}}}`, third).
		Is("notUpdated/"+third+"/type", `"invalidProperties"`)
	u.get(id).Is("recurrenceRule/count", `4`)

	// The new series overlaps the old one's time in the room.
	tail := following(`"update": {$1: {"title": "B", "start": "2027-01-18T09:30:00"}}`, third)
	u.year().Is("*/title", `["A", "A", "B", "B"]`).Is("*/baseEventId", `[$1, $1, $2, $2]`, id, tail).Is("3/start", `"2027-01-25T09:30:00"`).
		Is("*/participants/r/participationStatus", `["accepted", "accepted", "accepted", "accepted"]`)
	attendee.year().Is("*/title", `["A", "A", "B", "B"]`)

	if base := following(`"update": {$1: {"title": "C"}}`, u.year().Text("0/id")); base != id {
		t.Errorf("a change from the first instance on made the series %s", base)
	}
	following(`"destroy": [$1]`, u.year().Text("3/id"))
	u.year().Is("*/title", `["C", "C", "B"]`)
	following(`"destroy": [$1]`, u.year().Text("0/id"))
	u.year().Is("*/title", `["B"]`)
	u.get(id).Is("", `null`)
}

func TestManagerAnswersForRoom(t *testing.T) {
	r := newRig(t)
	u, manager := r.user(an), r.user("chi@example.org")
	r.AddRoom(room, calstore.Resource{NeedsApproval: true, Managers: append(calstore.Resource{}.Managers, r.Account(manager.address))})
	id := u.create(monday + `, "participants": {"r": {"calendarAddress": "mailto:room@example.org"}}`)
	manager.Call("Calendar/get", `{}`).Is("list/1/quorumail:owner", `{"name": $1, "email": $1, "type": "location"}`, room)
	manager.update(manager.query(`null`)[0], `{"participants/r/participationStatus": "accepted"}`)
	u.get(id).Is("participants/r/participationStatus", `"accepted"`)
}

func TestAnswerInvitation(t *testing.T) {
	r := newRig(t)
	u := r.user(an)
	message := func(method, sequence string) string {
		return u.Upload("text/calendar", string(caltest.Calendar("METHOD:"+method, caltest.Item("m", "DTSTAMP:20261201T000000Z", "SEQUENCE:"+sequence,
			"DTSTART:20270104T020000Z", "DTEND:20270104T030000Z", "SUMMARY:Caf\xe9", "ORGANIZER:mailto:eve@example.net", "ATTENDEE;RSVP=TRUE:mailto:"+an))))
	}
	invitation := message("REQUEST", "1")
	var id string
	for range 2 {
		id = u.Call("Invitation/answer", `{"blobId": $1, "charset": "iso-8859-1", "status": "accepted"}`, invitation).Text("eventId")
	}
	if mail := r.TakeMail(); len(mail) != 1 || mail[0].To[0] != "eve@example.net" || !strings.Contains(string(mail[0].Data), "PARTSTAT=ACCEPTED") {
		t.Errorf("sent %v", mail)
	}
	// A change of the user's own must not make the organizer's next message look outdated.
	u.update(id, `{"alerts/a": {"trigger": {"@type": "OffsetTrigger", "offset": "-PT5M"}}}`)
	u.get(id).Is("title", `"Café"`).Is("updated", `"2026-12-01T00:00:00Z"`).Is("sequence", `1`)

	u.Fails("forbidden", "Invitation/answer", `{"blobId": $1, "status": "declined"}`, message("REQUEST", "0"))
	u.Fails("invalidArguments", "Invitation/answer", `{"blobId": $1, "status": "accepted"}`, message("CANCEL", "2"))
	u.Fails("invalidArguments", "Invitation/answer", `{"blobId": $1, "status": "accepted"}`, u.Upload("text/plain", "hello"))
	u.Call("Invitation/answer", `{"blobId": $1, "status": null}`, message("CANCEL", "2")).Is("eventId", `$1`, id)
	u.get(id).Is("status", `"cancelled"`)
}

func TestPrincipalsAndAvailability(t *testing.T) {
	r := newRig(t)
	u, outsider := r.user(an), r.user("eve@example.net")
	r.AddRoom(room, calstore.Resource{Capacity: 8, Location: "Floor 3"})
	r.AddRoom("hall@example.net", calstore.Resource{})
	u.create(`"uid": "m", ` + monday)
	outsider.create(monday)

	u.Call("Principal/query", `{"filter": {"type": "location"}}`).Is("ids", `[$1]`, r.principal(room))
	u.Call("Principal/query", `{"filter": {"text": "eve"}}`).Is("ids", `[]`)
	domain := u.Call("Principal/query", `{"filter": {"text": "example"}}`).Text("ids/0")
	u.Call("Principal/get", `{"ids": [$1, $2, $3], "properties": ["type", "description", "quorumail:capacity", "quorumail:domain"]}`, r.principal(room), domain, r.principal(outsider.address)).
		Is("list/*/type", `["location", "other"]`).Is("list/0/quorumail:capacity", `8`).Is("list/1/quorumail:domain", `true`).Is("notFound", `[$1]`, r.principal(outsider.address))
	u.Call("ParticipantIdentity/get", `{}`).Is("list/*/calendarAddress", `["mailto:an@example.org"]`)

	const week, busy = `"utcStart": "2027-01-04T00:00:00Z", "utcEnd": "2027-01-11T00:00:00Z"`, `[{"utcStart": "2027-01-04T02:00:00Z", "utcEnd": "2027-01-04T03:00:00Z", "busyStatus": "confirmed"}]`
	u.Call("Principal/getAvailability", `{"id": $1, `+week+`}`, r.principal(an)).Is("list", busy)
	u.Fails("notFound", "Principal/getAvailability", `{"id": $1, `+week+`}`, r.principal(outsider.address))
	u.Fails("tooLarge", "Principal/getAvailability", `{"id": $1, "utcStart": "2027-01-04T00:00:00Z", "utcEnd": "2037-01-04T00:00:00Z"}`, r.principal(an))
	u.Call("CalendarAvailability/get", `{"emails": [$1, $2, "eve@example.net"], `+week+`}`, an, room).Is("busy", `{$1: `+busy+`, $2: [], "eve@example.net": null}`, an, room)
	u.Call("CalendarAvailability/get", `{"emails": [$1], "ignoreUid": "m", `+week+`}`, an).Is("busy", `{$1: []}`, an)
}
