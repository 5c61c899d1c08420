// Package jscalendar presents an iCalendar event as a JSCalendar Event, and applies changes of that
// Event to the iCalendar object. It uses the property names of JSCalendar 2.0
// (draft-ietf-calext-jscalendarbis), and also reads those of RFC 8984.
//
// # Data flow
//
//	calendar.Object ─ Open ─► Series ─ Event, Instance ─► Object (JSON) ─► the caller changes a copy
//	       ▲                                                                        │
//	       └──────────── Update, UpdateInstance, UpdateFollowing ◄──────────────────┘
//
// iCalendar is the stored form, and is never generated again. An update compares the wanted Event
// with the current one, and rewrites only the iCalendar properties behind those that differ. So the
// properties, parameters and components that have no mapping stay as another client wrote them.
//
// The other direction follows draft-ietf-calext-jscalendar-icalendar: a JSCalendar property without
// a mapping is kept in a JSPROP property (extra.go), and the key of a participant or the like in a
// JSID parameter (collection.go).
//
// The package reads no clock, stores nothing and starts no goroutines.
package jscalendar
