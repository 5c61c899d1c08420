// Package ratelimit limits how fast clients may send requests and how many connections they may
// hold.
//
// [Limiter] keeps one token bucket per key, such as an account or a client network. [Network]
// returns the usual key of a client: its IPv4 address or its IPv6 /64. [Listener] closes
// connections that exceed a limit before a server sees them, and [Accept] is the accept loop of
// the servers. [Semaphore] limits concurrent work per key.
//
// All state is in memory and local to one node. The package starts no goroutines, and a Limiter
// takes the time from its caller.
package ratelimit
