// Package rejections keeps the mail that a node rejected or deferred during SMTP, for the message
// trace. Anybody can cause a rejection, so the records stay out of the Raft log (ADR 0152).
//
// Data flow: smtpd, or a front end's hello ─► Log.Record, which cleans the texts and only appends to
// memory ─► Log.Run appends to the file. A search asks every store node (Gather), which answers from
// memory (Log.Search).
//
// Bounds: records expire with the traces. Beyond maxBytes, the sources with the most records lose
// their oldest ones first (evict.go). The file grows by a limited amount per second.
//
// Disk format: rejections.jsonl has one record per line, in JSON. Appends are not fsynced, and
// damaged lines are skipped. The file may be deleted.
//
// Goroutines: the caller's of Log.Run.
package rejections
