// Package roster provides a node's view of the members of its cluster.
//
// Data flow: it combines the Raft configuration, the server records in the replicated state, gossip
// and direct calls to other nodes. The queue, the name server and the status reports read the
// result. It also serves the admin methods that show or change a member. It stores nothing itself.
//
// Goroutines: [Roster.WatchGossip] runs until its context ends. Calls to several members run in
// parallel and are waited for.
package roster
