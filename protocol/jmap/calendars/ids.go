package calendars

import (
	"encoding/base64"
	"strings"
	"time"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/calstore"
)

// encode makes any text fit for an id (RFC 8620 §1.2).
func encode(text string) string { return base64.RawURLEncoding.EncodeToString([]byte(text)) }

// decode accepts no other spelling than that of encode.
func decode(id string) (string, bool) {
	raw, err := base64.RawURLEncoding.DecodeString(id)
	return string(raw), err == nil && id != "" && encode(string(raw)) == id
}

// calendarID returns "C", the owner, a hyphen and the encoded id that CalDAV clients have chosen.
func calendarID(ref calstore.Ref) string {
	return jmap.FormatID('C', uint64(ref.Owner)) + "-" + encode(ref.ID)
}

func parseCalendarID(id string) (calstore.Ref, bool) {
	first, rest, _ := strings.Cut(id, "-")
	owner, isOwner := jmap.ParseID('C', first)
	name, isName := decode(rest)
	return calstore.Ref{Owner: store.AccountID(owner), ID: name}, isOwner && isName
}

// eventID names a stored event, or one of its instances.
type eventID struct {
	owner    store.AccountID
	object   string    // calstore.Entry.ID
	instance time.Time // the recurrence id; zero for the stored event
}

const instanceLayout = "20060102T150405"

// String returns "V", the owner, a hyphen and the object, and for an instance "_" and its time.
func (id eventID) String() string {
	text := jmap.FormatID('V', uint64(id.owner)) + "-" + id.object
	if id.isInstance() {
		text += "_" + id.instance.Format(instanceLayout)
	}
	return text
}

// EventID returns the id of the CalendarEvent that is stored in the calendars of an owner.
func EventID(owner store.AccountID, e *calstore.Entry) string {
	return eventID{owner: owner, object: e.ID}.String()
}

func (id eventID) isInstance() bool { return !id.instance.IsZero() }

func (id eventID) base() eventID { return eventID{owner: id.owner, object: id.object} }

func parseEventID(text string) (id eventID, ok bool) {
	base, instance, _ := strings.Cut(text, "_")
	first, object, _ := strings.Cut(base, "-")
	owner, ok := jmap.ParseID('V', first)
	id = eventID{owner: store.AccountID(owner), object: object}
	id.instance, _ = time.Parse(instanceLayout, instance) // what is no time is written differently below
	return id, ok && jmap.ValidID(text) && id.String() == text
}

// principalID returns "P" and an account's id, "G" and a group's address, or "D" and a domain.
func principalID(g calstore.Grantee) string {
	switch {
	case g.Group != "":
		return "G" + encode(g.Group)
	case g.Domain != "":
		return "D" + encode(g.Domain)
	}
	return jmap.FormatID('P', uint64(g.Account))
}

func parsePrincipalID(id string) (calstore.Grantee, bool) {
	if account, ok := jmap.ParseID('P', id); ok {
		return calstore.Grantee{Account: store.AccountID(account)}, account != 0
	}
	name, ok := decode(id[min(1, len(id)):])
	if strings.HasPrefix(id, "G") {
		return calstore.Grantee{Group: name}, ok
	}
	return calstore.Grantee{Domain: name}, ok && strings.HasPrefix(id, "D")
}
