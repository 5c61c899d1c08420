// Package calendars is JMAP for Calendars (draft-ietf-jmap-calendars), the principals that it needs
// (RFC 9670), and the webmail's own methods for calendars. docs/jmap.md describes the extensions.
//
// # Data flow
//
//	get, query, changes ─► calservice.Home ─► iCalendar, masked ─ jscalendar ─► JSON
//	set ─► batch ─► calservice.Tx: read ─ jscalendar ─ patch ─ jscalendar ─ Put ─► one Raft command
//
// The package stores nothing of its own, and decides no rights: calservice does both. It reads an
// event only through Home.Object, so no filter or sort order can see what is masked.
//
// All calendars that a user sees are in the user's own account, so each id names the owner (ids.go).
// A state is valid at every node (state.go).
//
// Goroutines: none.
package calendars
