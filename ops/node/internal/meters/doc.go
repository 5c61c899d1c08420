// Package meters holds the metrics of a node's components.
//
// Data flow: each component updates its own metrics. The metrics listener, the status report and the
// weekly report read them. It starts no goroutines.
package meters
