package mime

import (
	"fmt"
	"io"

	"github.com/quorumail/quorumail/internal/plaintext"
)

// lineEnds counts what a message lacks to be one whose every line ends in CRLF, as it travels by POP3.
type lineEnds struct {
	seen int64 // bytes
	bare int64 // LFs without a CR
	last byte
}

func (l *lineEnds) write(b []byte) {
	if len(b) == 0 {
		return
	}
	l.bare += int64(plaintext.BareLineFeeds(b))
	if b[0] == '\n' && l.last == '\r' {
		l.bare--
	}
	l.seen, l.last = l.seen+int64(len(b)), b[len(b)-1]
}

// missing is by how many bytes the message grows when its lines end so, the last one too.
func (l *lineEnds) missing() int64 {
	if l.seen > 0 && l.last != '\n' {
		return l.bare + 2
	}
	return l.bare
}

// MissingLineEnds reads a message and tells by how many bytes it grows when every line of it ends in CRLF, the last one too. Its errors are those of r.
func MissingLineEnds(r io.Reader) (int64, error) {
	var l lineEnds
	if _, err := io.Copy(writerFunc(l.write), r); err != nil {
		return 0, fmt.Errorf("read message: %w", err)
	}
	return l.missing(), nil
}

// writerFunc is an io.Writer that takes everything.
type writerFunc func([]byte)

func (f writerFunc) Write(b []byte) (int, error) { f(b); return len(b), nil }

// LineEndsComplete tells of a marshalled Summary whether it says that every line of its message ends in CRLF. One that was made before summaries said
// so does not, whatever the message.
func LineEndsComplete(summary []byte) bool {
	return len(summary) > 1 && summary[0] == summaryVersion && summary[1]&flagLineEnds != 0
}

// StoredMissingLineEnds returns the result of MissingLineEnds from a marshalled Summary. known is
// false if the message has to be read for it.
func StoredMissingLineEnds(summary []byte) (missing int64, known bool) {
	if len(summary) > 1 && summary[0] == summaryVersion && summary[1]&flagOnlyLastLineOpen != 0 {
		return int64(len("\r\n")), true
	}
	return 0, LineEndsComplete(summary)
}
