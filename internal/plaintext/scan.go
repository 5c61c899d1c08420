package plaintext

import (
	"bytes"

	"github.com/segmentio/asm/ascii"
)

// BareLineFeeds counts the LFs in b that do not follow a CR in b.
func BareLineFeeds(b []byte) int {
	feeds := bytes.Count(b, []byte("\n"))
	if countRegularCRLF(b) == feeds {
		return 0
	}
	return feeds - bytes.Count(b, []byte("\r\n"))
}

// countRegularCRLF returns at most the number of CRLFs in b. Most bytes of mail are in lines of
// equal length, so it first tries whether a line is as long as the previous one. It may thus jump
// over short lines.
func countRegularCRLF(b []byte) (n int) {
	for length := 0; ; n++ {
		if length < 2 || length > len(b) || b[length-1] != '\n' || b[length-2] != '\r' {
			length = bytes.IndexByte(b, '\n') + 1
			if length < 2 || b[length-2] != '\r' {
				return n
			}
		}
		b = b[length:]
	}
}

// IndexLineStart returns the index of the first c in b that follows an LF in b, or -1. It is
// fastest if c is rare, as '.' and '-' are in base64.
func IndexLineStart(b []byte, c byte) int {
	i := bytes.IndexByte(b, c)
	if i < 0 {
		return -1
	}
	from := max(0, i-1)
	if i = bytes.Index(b[from:], []byte{'\n', c}); i < 0 {
		return -1
	}
	return from + i + 1
}

// HasEightBit reports whether b contains a byte above 127.
func HasEightBit(b []byte) bool { return !ascii.Valid(b) }
