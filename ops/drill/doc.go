// Package drill tests failover on a live cluster: it sends probe mail through every node, ends the
// leader's process, waits for its return, and checks every probe on every node.
//
// Only store nodes send and check probes. A witness must be healthy, because it votes. An off-site
// replica plays no part.
//
// # Data flow
//
// One replicated record holds the running drill and the last results. The node that is asked, or
// the leader for a scheduled drill, checks the cluster's health and enters the drill into the
// record. The record names a follower as the coordinator, which survives the leader.
//
// The coordinator creates the hidden account state.DrillAddress and asks each node to send probes
// to its own SMTP port, so no firewall or load balancer is in the way. A probe's bytes follow from
// the drill's id and the probe's number, so each node can check its own copy. Only the coordinator
// knows which probes were acknowledged. It removes the account, and then stores the result.
//
// If the coordinator dies, any other node removes the account and records the drill as interrupted.
// Every write is conditional on the drill's id, and the leader reads the record before it ends its
// process, so a coordinator that was only cut off can do no harm when it returns.
//
// # Goroutines
//
// Run has three: one coordinates or watches the running drill, one follows the schedule, and one
// ends the process on request. A running drill adds one sender per node.
package drill
