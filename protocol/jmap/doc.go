// Package jmap is the wire format of JMAP (RFC 8620): requests, errors, references to results, patches, and the arguments and results that the methods
// of all data types share.
//
// Data flow: bytes come in and values go out, or the reverse. There is no I/O, no goroutine and no clock. Package jmapd serves the protocol; the other
// packages below this one each bring the methods of some data types.
package jmap

// The capabilities that this server knows.
const (
	Core       = "urn:ietf:params:jmap:core"
	Mail       = "urn:ietf:params:jmap:mail"
	Submission = "urn:ietf:params:jmap:submission"
	Vacation   = "urn:ietf:params:jmap:vacationresponse"
	Quota      = "urn:ietf:params:jmap:quota"
	Blob       = "urn:ietf:params:jmap:blob"
	WebSocket  = "urn:ietf:params:jmap:websocket"
	Sieve      = "urn:ietf:params:jmap:sieve"
	VAPID      = "urn:ietf:params:jmap:webpush-vapid"
	Contacts   = "urn:ietf:params:jmap:contacts"
	MDN        = "urn:ietf:params:jmap:mdn"
	// Own is what the mail page needs and no standard has (RFC 8620 §1.8).
	Own = "https://github.com/quorumail/quorumail/jmap"
)

// The limits that the session announces (RFC 8620 §2), and that of a query's result.
const (
	MaxRequestBytes = 10_000_000
	MaxCalls        = 64
	MaxGet          = 1000
	MaxSet          = 1000
	MaxQuery        = 5000
)
