package itip

import (
	"errors"
	"fmt"
	"net/mail"
	"strconv"
	"strings"
	"time"

	"github.com/quorumail/quorumail/protocol/calendar"
)

// Status says whether somebody takes part (RFC 5545 §3.2.12), in lower case.
type Status string

// The answers that an attendee can give.
const (
	Accepted  Status = "accepted"
	Tentative Status = "tentative"
	Declined  Status = "declined"
)

// Reply is the iCalendar text with which an attendee answers (RFC 5546 §3.2.3). Its moments are in UTC, so it needs no zones.
func (inv *Invitation) Reply(attendee Person, now time.Time) (string, error) {
	if inv.Method != "request" || inv.Cancelled || inv.Organizer == nil || inv.UID == "" {
		return "", errors.New("the event does not request a reply, or has no organizer or UID")
	}
	if attendee.Status != Accepted && attendee.Status != Tentative && attendee.Status != Declined {
		return "", fmt.Errorf("invalid reply %.40q: use accepted, tentative or declined", attendee.Status)
	}
	if parsed, err := mail.ParseAddress(attendee.Email); err != nil || parsed.Address != attendee.Email {
		return "", fmt.Errorf("%.80q is not a valid address", attendee.Email)
	}
	event := &calendar.Component{Name: calendar.Event}
	event.SetText("UID", inv.UID)
	event.SetTime("DTSTAMP", calendar.InUTC(now))
	event.Set("SEQUENCE", strconv.Itoa(inv.Sequence))
	event.Set("SUMMARY", calendar.EscapeText(inv.Title))
	addPerson(event, "ORGANIZER", *inv.Organizer)
	addPerson(event, "ATTENDEE", attendee).SetParam("PARTSTAT", strings.ToUpper(string(attendee.Status)))
	setTime(event, "DTSTART", inv.Start)
	setTime(event, "DTEND", inv.End)
	setTime(event, "RECURRENCE-ID", inv.Occurrence)
	if id := event.Prop("RECURRENCE-ID"); id != nil && inv.andFuture {
		id.SetParam("RANGE", "THISANDFUTURE")
	}
	root := calendar.NewCalendar(event)
	root.Set("METHOD", "REPLY")
	return string(root.Encode()), nil
}

func addPerson(event *calendar.Component, property string, p Person) *calendar.Property {
	// These characters need quotes or escapes that not all clients understand. A name can do without them.
	words := strings.FieldsFunc(p.Name, func(r rune) bool { return r <= ' ' || strings.ContainsRune(`,";:\'`, r) })
	return event.Add(property, "mailto:"+p.Email).SetParam("CN", strings.Join(words, " "))
}
