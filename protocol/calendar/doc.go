// Package calendar reads, writes and expands iCalendar data (RFC 5545).
//
// # Data flow
//
//	text ─ Parse ─► Component tree ─ NewObject ─► Object ─ Instances ─► occurrences in a time range
//	                     └─ Encode ─► text
//
// A Component keeps every property, parameter and value as it was written, so a change of one
// property loses nothing else. The model of github.com/arran4/golang-ical cannot do that: it
// unescapes lists of text, and escapes parameters with backslashes. The library parses
// recurrence rules, escapes text and knows the names of Windows time zones.
//
// An Object is all components with one UID: an event or task, and the overrides of its instances.
// All expansion draws on a Budget, so no input can cause unbounded work.
//
// Rules are expanded in wall time. An instance at a time that the clocks skip is moved by the length
// of the gap, and one at a time that occurs twice takes the first (RFC 5545 §3.3.5). EXRULE, which
// RFC 5545 has removed, is kept but not applied.
//
// The package reads no clock, stores nothing and starts no goroutines.
package calendar
