package jscalendar

import (
	"slices"
	"strings"

	"github.com/quorumail/quorumail/protocol/calendar"
)

// roles has the values of ROLE (RFC 5545 §3.2.16) with their names in JSCalendar. Of several roles,
// the first one is written.
var roles = [][2]string{{"CHAIR", "chair"}, {"OPT-PARTICIPANT", "optional"}, {"NON-PARTICIPANT", "informational"}, {"REQ-PARTICIPANT", "required"}}

var participants = collection{name: "participants", prop: "ATTENDEE", entryType: "Participant",
	params: []param{
		{"name", "CN", nil},
		{"email", "EMAIL", nil},
		{"kind", "CUTYPE", map[string]string{"INDIVIDUAL": "individual", "GROUP": "group", "ROOM": "location", "RESOURCE": "resource"}},
		{"participationStatus", "PARTSTAT", map[string]string{"NEEDS-ACTION": "needs-action", "ACCEPTED": "accepted",
			"DECLINED": "declined", "TENTATIVE": "tentative", "DELEGATED": "delegated"}},
		{"scheduleAgent", "SCHEDULE-AGENT", map[string]string{"SERVER": "server", "CLIENT": "client", "NONE": "none"}},
	},
	identity:   func(p *calendar.Property) string { return strings.ToLower(addressOf(p)) },
	accepts:    isAttendee,
	readEntry:  readAttendee,
	writeEntry: writeAttendee,
}

// addressOf prefers a mail address, because Apple's clients write the path of a principal as the value.
func addressOf(p *calendar.Property) string {
	if email := p.Email(); email != "" {
		return "mailto:" + email
	} else if value := strings.TrimSpace(p.Value); value != "" && !strings.Contains(value, ":") {
		return "mailto:" + value
	}
	return strings.TrimSpace(p.Value)
}

func isOrganizer(participant, event Object) bool {
	address := text(participant["calendarAddress"])
	return address != "" && strings.EqualFold(address, text(event["organizerCalendarAddress"]))
}

// isAttendee is false for an organizer who does not take part.
func isAttendee(participant, event Object) bool {
	onlyOwns := equal(participant["roles"], Object{"owner": true}) && participant["participationStatus"] == nil
	return text(participant["calendarAddress"]) != "" && !(onlyOwns && isOrganizer(participant, event))
}

func readAttendee(p *calendar.Property, entry Object) {
	entry["calendarAddress"] = addressOf(p)
	if entry["participationStatus"] == nil {
		entry["participationStatus"] = "needs-action"
	}
	set := Object{}
	for _, role := range roles {
		put(set, role[1], strings.EqualFold(p.Param("ROLE"), role[0]))
	}
	put(set, "attendee", set["informational"] == nil) // clients of RFC 8984 look for this role
	entry["roles"] = set
	put(entry, "expectReply", strings.EqualFold(p.Param("RSVP"), "TRUE"))
	var codes []any
	for _, code := range p.ParamValues("SCHEDULE-STATUS") {
		codes = append(codes, code)
	}
	if codes != nil {
		entry["scheduleStatus"] = codes
	}
}

func writeAttendee(p *calendar.Property, old, want Object) {
	if differ(old, want, "calendarAddress") {
		p.SetParam("SCHEDULE-STATUS").Value = text(want["calendarAddress"])
	}
	if differ(old, want, "roles") {
		if i := slices.IndexFunc(roles, func(role [2]string) bool { return object(want["roles"])[role[1]] == true }); i >= 0 {
			p.SetParam("ROLE", roles[i][0])
		} else {
			p.SetParam("ROLE")
		}
	}
	if want["expectReply"] == true {
		p.SetParam("RSVP", "TRUE")
	} else if old["expectReply"] == true {
		p.SetParam("RSVP")
	}
	if want["scheduleForceSend"] == true { // RFC 6638 §7.2
		p.SetParam("SCHEDULE-FORCE-SEND", "REQUEST")
	}
}

// readOrganizer gives the organizer the role of the owner, as a new participant if necessary.
func readOrganizer(item *calendar.Component, event Object) {
	p := item.Prop("ORGANIZER")
	if p == nil || addressOf(p) == "" {
		return
	}
	event["organizerCalendarAddress"] = addressOf(p)
	all, ids, isListed := object(event["participants"]), keyring{}, false
	for id, entry := range all {
		if ids[id]++; isOrganizer(object(entry), event) {
			object(object(entry)["roles"])["owner"], isListed = true, true
		}
	}
	if isListed {
		return
	}
	if all == nil {
		all = Object{}
	}
	entry := Object{"@type": "Participant", "calendarAddress": addressOf(p), "roles": Object{"owner": true}}
	put(entry, "name", p.Param("CN"))
	all[ids.id(p.Param("JSID"), participants.identity(p))], event["participants"] = entry, all
}

func writeOrganizer(item *calendar.Component, old, want Object) error {
	const name = "organizerCalendarAddress"
	switch address := text(want[name]); {
	case !differ(old, want, name):
	case want[name] == nil:
		item.Remove("ORGANIZER")
	case !strings.Contains(address, ":"):
		return invalid(name, "must be a URI such as mailto:an@example.org")
	default:
		item.Set("ORGANIZER", address)
	}
	p, all := item.Prop("ORGANIZER"), object(want["participants"])
	for _, id := range sortedKeys(all) {
		if entry := object(all[id]); p != nil && isOrganizer(entry, want) {
			if differ(old, want, name) || differ(object(object(old["participants"])[id]), entry, "name") {
				p.SetParam("CN", text(entry["name"]))
			}
			if !isAttendee(entry, want) && id != derivedID(participants.identity(p)) {
				p.SetParam("JSID", id)
			}
		}
	}
	return nil
}

// ResetAnswers makes the series a new invitation, which nobody but the organizer has answered.
func (s *Series) ResetAnswers() {
	for _, item := range s.Object.Items() {
		organizer := item.Prop("ORGANIZER")
		for _, p := range item.All("ATTENDEE") {
			if organizer != nil && participants.identity(p) != participants.identity(organizer) {
				p.SetParam("PARTSTAT", "NEEDS-ACTION").SetParam("RSVP", "TRUE").SetParam("SCHEDULE-STATUS")
				s.touch(item, false)
			}
		}
	}
}
