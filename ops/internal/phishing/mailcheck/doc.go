// Package mailcheck has the JMAP methods with which webmail checks an open message and acts on it.
//
// # Data flow
//
//	MessageCheck/get ────────────► package deception; what the message asks for ─► the answer
//	MessageCheck/unsubscribe ────► one HTTPS POST through the guarded transport (RFC 8058)
//	MessageCheck/reportPhishing ─► one command: the notification, its record, and the day's counts
//
// Each method takes only the id of an email that the user may read, also in a shared folder. A
// client can name neither the URL that is requested nor the recipients of a report.
//
// The records belong to the site and expire. Goroutines: none.
package mailcheck
