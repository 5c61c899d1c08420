// Package doctext extracts the text of PDF and office documents for search.
//
// # Data flow
//
//	Extractor.Extract ─ a document on stdin ─► a new process, running Main ─ its text on stdout ─► the caller
//
// Anybody can send a document, and the parsers are not trusted with it. Each document therefore
// gets a process of its own, whose CPU time and memory the kernel limits, and which cannot open
// files or sockets (worker.go). If that process crashes or is killed, the text that it has written
// so far is the result. Nothing is stored here.
//
// The format is recognised by content: PDF (pdf*.go), Office Open XML and OpenDocument (zipped.go),
// and Word, Excel and PowerPoint 97 to 2003 (compound.go). There is no character recognition, and
// documents that need a password have no text.
//
// # Goroutines
//
// Only those of os/exec, which end before Extract returns.
package doctext
