// Package process controls and measures the node's operating system process: the garbage collector,
// the log level, CPU time and disk writes.
//
// Data flow: it reads the Go runtime's metrics and /proc, and serves them through admin methods.
// Nothing is stored.
//
// Goroutines: none of its own. The collector is retuned in a runtime cleanup after each cycle.
package process
