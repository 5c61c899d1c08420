// Package dav reads and writes the messages of WebDAV (RFC 4918), CalDAV (RFC 4791) and CardDAV
// (RFC 6352). Package davd is the server.
//
// # Data flow
//
//	body ─ Parse ─► Element ─┬─ ReadSelection, ReadUpdates ─► which properties to read or change
//	                         ├─ ReadCalendarFilter, ReadCardFilter ─► which objects match
//	                         └─ ReadCalendarData, ReadAddressData ─► which part of an object to return
//
//	Property ─► Multistatus ─► response, in pieces
//
// Parse refuses document types, and bounds the depth and the number of elements. Output is appended
// as text, because a response may list 100,000 objects. A request that is refused yields an *Error.
//
// The package stores nothing and starts no goroutines.
package dav
