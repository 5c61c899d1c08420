// Package adapt converts the replica and the cluster to the interfaces that their consumers declare.
//
// Data flow: every call is passed through. The adapters keep no data and start no goroutines.
package adapt
