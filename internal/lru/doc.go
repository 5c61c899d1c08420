// Package lru is a map that evicts its least recently used entries. Each entry has a size, so a
// cache can be bounded by the number of entries or by bytes.
//
// A Cache is not safe for concurrent use. Its owner guards it with the lock that it already holds
// for its other state.
package lru
