// Package tracefilter decides which rows of the message trace match an administrator's search.
// Accepted and rejected mail share it, so that a search means the same for both.
//
// Goroutines: none.
package tracefilter
