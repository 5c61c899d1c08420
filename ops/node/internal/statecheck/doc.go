// Package statecheck verifies a node's copy of the replicated state.
//
// Data flow: the admin methods hash or check the local state, or ask every member for its hash and
// compare the answers at one log index. At startup, [RestoreInlineBodies] rewrites from the Raft
// log the message bodies that a crash lost. They are durable when it returns.
//
// Goroutines: members are asked in parallel and waited for.
package statecheck
