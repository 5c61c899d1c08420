// Package textfile reads texts as people's editors save them: in UTF-8 or UTF-16, with or without a byte-order mark, in a code page of Windows, and with any
// line ends.
//
// Data flow: bytes of a file or of standard input come in; UTF-8 with "\n" between lines goes out, or an [Error] that says what the file is and what to do.
// [Decode] is for whole files, [Line] for the first line of a stream that may stay open, [Marked] and [Message] for messages, which say in themselves
// what their characters are. [WireLines] and [DiskLines] change a message's line ends.
//
// The legacy Vietnamese character sets (TCVN3, VISCII, VNI) are detected by which of them turns the
// words into Vietnamese syllables. [Repair] converts such text after it was saved as Unicode.
//
// What cannot be told for sure is refused rather than guessed. There are no goroutines and nothing is written.
package textfile
