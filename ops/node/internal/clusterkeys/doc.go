// Package clusterkeys gives access to the keys that all nodes of a cluster share.
//
// Data flow: the key of the cluster's CA is in the replicated state. The secrets key, which encrypts
// other secrets, is in a file on each node (package seal). Keys for single purposes are derived from
// these two and are never stored.
//
// Goroutines: none.
package clusterkeys
