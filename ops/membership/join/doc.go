// Package join implements the protocol by which a machine founds a cluster or joins one.
//
// Data flow: [Server.Invite] creates a join token, which holds the members' addresses, the
// fingerprint of the cluster's CA and a secret. The replicated state stores only the hash of the
// secret. The new node, a [Joiner], then sends two requests to any member. The first consumes the
// token, which is from then on valid for that node ID only, and returns a certificate. The node
// fetches a snapshot of the state with it. The second request adds the node as a non-voter, and
// package membership promotes it once it holds every message. Both requests can be repeated. The
// Joiner saves its token and key in joining.json first, so it can continue after a crash.
//
// The invite in the replicated state decides whether the new node is a store node, a witness or a
// replica, which is never promoted. The token repeats the role so that the node can start in it.
//
// A front end uses the same token format, but is admitted by package gateway.
//
// The requests and responses are a wire format between nodes of different versions.
//
// Goroutines: none.
package join
