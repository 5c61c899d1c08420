// Package rollback returns an account's mail, folders, rules and shares to an earlier time, after a
// break-in.
//
// # Data flow
//
//	the account's history and deletions ─► past.go: the values at that time ─┐
//	the account now ─────────────────────────────────────────────────────────┴─► steps ─► actions
//
// A step compares one part of the account with its past, and returns the actions that remove the
// differences: rules.go, senders.go, shares.go, calendars.go, folders.go, roles.go and mail.go. A
// preview lists the actions. A rollback plans each step on a fresh view, runs its actions as ordinary
// commands, and plans it again until nothing differs.
//
// Nothing else is stored. The rollback's own changes enter the history behind the values that it
// reads, so it can be interrupted and repeated on any node, and a repetition changes nothing.
// store/state/history.go explains why a flood of changes does not displace those values.
//
// Goroutines: none. A node works on one rollback at a time, with the account's history in memory.
package rollback
