// Package rates shares the counters behind rate limits between the nodes.
//
// Data flow: SMTP sessions, logins and greylisting update local counters. Every second the changes
// go to the other nodes by gossip, so each limit applies to the whole cluster. They never enter the
// Raft log, to which an unauthenticated client must not be able to write.
//
// Goroutines: [Counters.Share] runs until its context ends.
package rates
