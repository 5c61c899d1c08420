// Package itip says what an invitation in a message means (iCalendar, RFC 5545; iTIP, RFC 5546).
//
// Parse turns the text of a text/calendar part into an Invitation, whose times are moments wherever the text tells the zone. Reply writes the answer
// of one attendee. The package keeps no calendar, reads no clock and starts no goroutine. Package calendar does the syntax and the time zones.
package itip
