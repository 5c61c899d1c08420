// Package legalhold serves the admin methods for legal holds. store/state enforces the holds.
//
// # Data flow
//
//	legal-hold.add, .set ─► addresses and domains become account ids and domains (targets.go)
//	                     ─► one PutLegalHold, refused if the hold has changed meanwhile (change.go)
//	                     ─► a record for each group that the hold follows (groups.go)
//	AddNewMembers        ─► the members that a followed group has gained ─► PutLegalHold
//
// The hold is written before its group records, so the present members are held even if the process
// dies in between. The same request with legal-hold.set then completes it. An account that leaves a
// group stays in the hold.
//
// A domain administrator may change only a hold that a domain administrator placed, that no site
// administrator has extended, and that lies entirely in their domains (access.go).
//
// # Goroutines
//
// None. The leader calls AddNewMembers periodically.
package legalhold
