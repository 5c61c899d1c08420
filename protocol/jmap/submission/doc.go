// Package submission sends mail for JMAP clients: Identity and EmailSubmission (RFC 8621 §6, §7).
//
// # Data flow
//
//	create ─► sent before? ─ no ─► smtpd.Server.Submit ─► one command: the message, its record, its marks ─► implicit Email/set
//	                └─ yes: the same answer as then ──────────────────────────────────────────────────────┘
//	cancel ─► one command: all queue entries go, the record says so, the marks are cleared; or nothing
//	queue entries, trace ─► settle ─► undoStatus and deliveryStatus of the record
//
// A mark is a memo that says which submission has sent an email to an envelope. It is written only if it is as it was read, so of two nodes that get
// the same request one sends (ADR 0105).
//
// Neither release nor delivery needs this package: the queue does both. Records follow it, before each read and from time to time for push.
//
// MDN/send (RFC 9007) passes the same Submit. Its command also writes a record of the answered email, so a
// receipt is sent once even if the node dies before the implicit Email/set has set $mdnsent.
//
// Goroutines: Run is one, and starts none.
package submission
