// Package calendar reads, writes and expands iCalendar data (RFC 5545).
//
// # Data flow
//
//	text ─ Parse ─► Component tree ─ NewObject ─► Object ─ Instances ─► occurrences in a time range
//	                     └─ Encode ─► text
//
// A Component keeps every property, parameter and value as it was written, so a change of one
// property loses nothing else. The model of github.com/arran4/golang-ical cannot do that: it
// unescapes lists of text, and escapes parameters with backslashes. The library unfolds lines,
// parses recurrence rules, escapes text and knows the names of Windows time zones.
//
// An Object is all components with one UID: an event or task, and the overrides of its instances.
// All expansion draws on a Budget, so no input can cause unbounded work.
//
// The package reads no clock, stores nothing and starts no goroutines.
package calendar
