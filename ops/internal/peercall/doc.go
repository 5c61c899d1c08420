// Package peercall sends one JSON request to all store nodes at once, for data that each node keeps
// outside the Raft log. Ask and Serve encode a single call.
//
// Goroutines: AskAll starts one for each node and waits for them.
package peercall
