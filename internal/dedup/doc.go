// Package dedup detects duplicates among numbered messages from several senders, in bounded
// memory.
package dedup
