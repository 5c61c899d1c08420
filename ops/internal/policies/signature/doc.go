// Package signature adds company signatures and disclaimers to the mail that users submit, and
// serves the admin methods for them and for the directory fields that fill them.
//
// # Data flow
//
//	admin API ─► one site record for each kind and scope
//	smtpd ─► Rewriter: the most specific record of each kind ─► package profile ─► package footer
//
// Submission reads this node's copy of the records. A message is rewritten before it is stored, so
// all recipients, the filters and the DKIM signature see the same bytes, and a crash leaves nothing
// behind.
//
// Goroutines: none.
package signature
