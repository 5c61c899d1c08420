// Package footer inserts signatures and disclaimers into a message, after the author's own text
// and above any quoted text. It knows nothing of accounts or settings.
//
// # Data flow
//
//	Template ─ Fill ─► Footer ─┐
//	message ─► MIME structure ─┴► body parts ─► lines ─► position ─► rewritten message
//
// A plain text part and an HTML part are both reduced to lines (plain.go, html.go), so one set of
// rules finds the end of the author's text in either (quote.go). A part that gets a footer is
// converted to UTF-8 and encoded again. Every other byte of the message is copied.
//
// Only the start of one part is in memory at a time (windowBytes); the rest is streamed.
//
// Goroutines: none.
package footer
