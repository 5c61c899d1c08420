// Package doctext extracts the text of PDF and office documents for search.
//
// # Data flow
//
//	Extractor.Extract ─ a document on stdin ─► a worker, running Main ─ its text on stdout ─► the caller
//
// Anybody can send a document, and the parsers are not trusted with it. They run in a worker
// process, which cannot open files or sockets and whose memory the kernel limits (worker.go). The
// parent limits each document's CPU time, wall time and text (process.go). If the worker crashes or
// is killed, the text that it has written so far is the result. Nothing is stored here.
//
// Starting a worker costs far more than most documents, so a worker that finishes a document within
// the limits gets the next one, until it is retired (pool.go).
//
// The format is recognised by content: PDF (pdf*.go), Office Open XML and OpenDocument (zipped.go),
// and Word, Excel and PowerPoint 97 to 2003 (compound.go). There is no character recognition, and
// documents that need a password have no text.
//
// # Goroutines
//
// One watches each document, and ends before Extract returns. One waits for each worker. There is
// nothing to close: a worker ends when it has been idle for a while, or with its parent.
package doctext
