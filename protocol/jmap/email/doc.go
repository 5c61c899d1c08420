// Package email translates between a message (RFC 5322, MIME) and JMAP's Email object (RFC 8621 §4.1).
//
// # Data flow
//
//	properties, Args ─► Select ─► Selection.Read ◄─ mime.Summary, and the raw message where that does not tell
//	properties of Email/set ─► ParseDraft ─► Draft.Write ◄─ blobs
//
// Reading refuses no message. What a list of messages shows (addresses, subject, dates, ids, preview, hasAttachment) comes from the summary alone.
// The exception is a message with winmail.dat or opaque-signed S/MIME, whose parts are those of mime.Unwrap.
//
// ParseDraft makes every check, so Write fails only when a blob or the writer does. Blobs are streamed. What is written is ASCII, unless an
// address, a raw header field or an attached message is not.
//
// The properties that the store knows (id, blobId, threadId, mailboxIds, keywords, size, receivedAt) are the caller's. Goroutines: none.
package email
