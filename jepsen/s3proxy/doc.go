// Package s3proxy stands between the nodes and an S3 store, and fails as told.
//
// Data flow: a request and its response are each read whole, and passed on unchanged unless a Fault is
// set. The sequence of requests shows which Step of the tier's work a node is in, so a Trap can kill the
// node at a chosen moment of a step.
//
// Goroutines: those of an HTTP server. Close ends them.
package s3proxy
