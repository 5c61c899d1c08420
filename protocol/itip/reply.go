package itip

import (
	"errors"
	"fmt"
	"net/mail"
	"strings"
	"time"

	ics "github.com/arran4/golang-ical"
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
	calendar := ics.NewCalendar()
	calendar.SetProductId("-//Quorumail//Mail page//EN")
	calendar.SetMethod(ics.MethodReply)
	event := calendar.AddEvent("")
	event.SetProperty("UID", inv.UID)
	event.SetDtStampTime(now)
	event.SetSequence(inv.Sequence)
	event.SetProperty("SUMMARY", inv.Title)
	addPerson(event, "ORGANIZER", *inv.Organizer)
	addPerson(event, "ATTENDEE", attendee, ics.ParticipationStatus(strings.ToUpper(string(attendee.Status))))
	addTime(event, "DTSTART", inv.Start)
	addTime(event, "DTEND", inv.End)
	if inv.andFuture {
		addTime(event, "RECURRENCE-ID", inv.Occurrence, &ics.KeyValues{Key: "RANGE", Value: []string{"THISANDFUTURE"}})
	} else {
		addTime(event, "RECURRENCE-ID", inv.Occurrence)
	}
	return calendar.Serialize(ics.WithNewLineWindows), nil
}

func addPerson(event *ics.VEvent, property ics.ComponentProperty, p Person, parameters ...ics.PropertyParameter) {
	// The library puts a backslash before these signs, where RFC 5545 §3.2 wants quotes. A name can do without them.
	words := strings.FieldsFunc(p.Name, func(r rune) bool { return r <= ' ' || strings.ContainsRune(`,";:\'`, r) })
	if len(words) > 0 {
		parameters = append(parameters, ics.WithCN(strings.Join(words, " ")))
	}
	event.AddProperty(property, "mailto:"+p.Email, parameters...)
}

func addTime(event *ics.VEvent, property ics.ComponentProperty, t Time, parameters ...ics.PropertyParameter) {
	if t.IsZero() {
		return
	}
	if t.Kind == Date {
		parameters = append(parameters, ics.WithValue("DATE"))
	}
	event.AddProperty(property, t.At.Format(layouts[t.Kind].calendar), parameters...)
}
