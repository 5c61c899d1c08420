// Package ready tracks whether a node should receive clients.
//
// Data flow: the node sets its stage as it starts, drains and stops. The replica reports quorum, lag
// and disk space. /readyz, gossip, the name server and front ends read the combined answer.
//
// Goroutines: none.
package ready
