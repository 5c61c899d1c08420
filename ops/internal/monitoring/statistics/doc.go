// Package statistics keeps a month of mail counts, queue age, latency and disk use for the charts of
// the admin UI (ADR 0153). It writes nothing to the Raft log.
//
// Data flow: every minute, a store node adds what its metrics have gained to the current half hour
// (bucket.go). Every five minutes, and before it answers a request, it copies the newer buckets of the
// other store nodes (history.go), so the history outlives any one node. A request sums the buckets
// of all nodes into the points of a chart (report.go).
//
// Each process writes buckets of its own. Its counters start at zero and only grow, so a restart
// causes no spike, and copies never conflict. A time without buckets is a gap, not zero.
//
// Disk format: statistics.json lists the buckets. It is replaced every five minutes and at the
// stop, and may be deleted.
//
// Goroutines: the caller's of History.Run.
package statistics
