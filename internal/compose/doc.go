// Package compose writes every message and MIME header that the server creates, as RFC 5322,
// 2045, 2046, 2047 and 2231 define them.
//
// [Field], [Text], [Addresses], [Date] and [InReplyTo] return complete header fields, so a header is
// their concatenation. [Phrase], [Mailbox] and [Param] return pieces of a value for Field. No value
// can add a field or make a line longer than 998 bytes. Field names are trusted.
//
// [Write] streams a header and a tree of [Part] values. It chooses transfer encodings and
// boundaries, and the same input gives the same bytes. Only addresses with a UTF-8 local part
// (RFC 6532), attached messages and 8-bit values passed to Field produce 8-bit output.
//
// Package composetest checks the result with an independent parser.
package compose
