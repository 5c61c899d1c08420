package history

// The kinds of CalDAV operations. Box is the address of the calendar's owner.
const (
	Book   Kind = "book"   // the organizer creates the meeting in Events, with the attendee Dest and the room Value
	Cancel Kind = "cancel" // the organizer deletes the meeting ID
	Edit   Kind = "edit"   // a conditional PUT appends the last of the Edits to the event in Events
	Fetch  Kind = "fetch"  // a GET of the event ID shows Events, which is empty after a 404
	Query  Kind = "query"  // a calendar-query shows Events
	Sync   Kind = "sync"   // sync-collection and multiget report Events and Removed to the copy that Process keeps
)

// TokenRefused begins the Error of a Sync whose token the server did not accept.
const TokenRefused = "sync token refused"

// The answers of a room.
const (
	Accepted = "ACCEPTED"
	Declined = "DECLINED"
)

// Calendar is what a CalDAV operation wrote or saw.
type Calendar struct {
	Events  []CalendarEvent `json:"events,omitempty"`
	Removed []string        `json:"removed,omitempty"` // of Sync: UIDs
	Day     int             `json:"day,omitempty"`     // of Query: the day that it asks for; 0: all days
	First   bool            `json:"first,omitempty"`   // of Sync: there was no token, so the copy starts empty
}

// CalendarEvent is one calendar's copy of an event.
type CalendarEvent struct {
	UID       string   `json:"uid"`
	Days      []int    `json:"days,omitempty"` // of its instances, from 1; all meetings of a day overlap
	Room      string   `json:"room,omitempty"` // the room's answer (PARTSTAT)
	Cancelled bool     `json:"cancelled,omitempty"`
	Edits     []string `json:"edits,omitempty"` // the ids in its description, oldest first
}
