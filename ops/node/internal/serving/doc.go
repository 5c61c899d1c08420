// Package serving opens a node's listeners, runs their servers, and takes them out of service.
//
// Data flow: the node lists its listeners, each with a function that creates its server. [Clients]
// opens them when the node can serve. For a drain or a stop it marks the node as not ready, closes
// the ports, hands the leadership and the queue to other nodes, and then ends the sessions.
//
// Goroutines: one for each listener, in a [Group] that its owner waits for.
package serving
