// Package adminapi answers what administrators ask about queues, traces and keys for signing, at any node.
//
// Data flow: a request comes by the node's admin listener (package admin). The API passes a read barrier, so that the answer is what the cluster
// knows now, and reads this node's copy of the state. What changes something is one command in the log; it is durable when the answer comes.
// A search of the traces also asks every store node for its SMTP rejections (package rejections).
// Long lists come in pieces, each bounded, and name the place where the next one begins.
//
// Goroutines: none of its own; each request runs in that of its connection.
package adminapi
