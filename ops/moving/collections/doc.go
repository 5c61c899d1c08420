// Package collections imports calendars and address books into a running cluster, from files or from
// another CalDAV and CardDAV server. It runs in the administrator's process.
//
// # Data flow
//
//	.ics or .vcf file ────────────────────────────────┐
//	                                                  ├─► parts of bounded size ─► calendar.import, contact.import
//	DAV server ─► discover.go ─► collections ─► fetch ┘
//
// Nothing is remembered between runs. The node recognizes an object by its UID and keeps the newer
// version, so an interrupted import is completed by running it again. It sends no invitations.
//
// The DAV client (client.go) only reads. It sends the password only to the host that the
// administrator named, or to hosts that they listed.
//
// Goroutines: none.
package collections
