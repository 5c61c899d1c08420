// Package deception finds what a reader should be warned of in a stored message (ADR 0147).
//
// # Data flow
//
//	the queue id in the store, and the fields that this site wrote ─► Arrival ─┐
//	From, Reply-To and the links ──────────────────────────────────────────────┼─► Assessment
//	the reader's organization and correspondents ──────────────────────────────┘
//
// A sender or a mail client can write any header field, but not the queue id that the store keeps
// with a message. Only the Received field with that id, and the fields above it, are believed.
//
// A warning that ordinary mail would often get has the level Note, which webmail shows only in the
// message's details. Nothing is stored, and no DNS query is made. Goroutines: none.
package deception
