// Package spool holds a message temporarily, so that it can be read more than once.
//
// A Buffer keeps its content in pooled blocks of memory while it is small. The first
// GuaranteedBytes always fit. Up to MaxMemoryBytes fit while the buffers that share a Budget stay
// within it. Otherwise the content moves to a file that has no name and is never synced, so nothing
// is left of it when the process ends.
//
// Each block of the file has a checksum in memory. A message gets its digest only after it has
// left the spool, so a bit that the disk flipped here would otherwise be stored on all nodes.
//
// The package starts no goroutines.
package spool
