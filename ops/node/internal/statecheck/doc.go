// Package statecheck verifies a node's copy of the replicated state.
//
// Data flow: the admin methods hash or check the local state, or ask every member for its hash and
// compare the answers at one log index. At startup, [RestoreInlineBodies] rewrites from the Raft
// log the message bodies that a crash lost. They are durable when it returns.
//
// A [Comparer] does the same unattended, through the log (ADR 0161):
//
//	request record ─► every node takes a view at that entry, and hashes it ─► a report record each
//	               ─► a node whose hash is not the majority's: rebuild.json, restart ─► [Rebuild]
//
// Goroutines: members are asked in parallel and waited for. Comparer.Run has none of its own.
package statecheck
