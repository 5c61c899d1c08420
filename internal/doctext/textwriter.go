package doctext

import (
	"bufio"
	"encoding/binary"
	"io"
	"unicode"
	"unicode/utf16"
)

// textWriter writes words with single spaces between them. It ignores write errors: the reader
// kills the worker when it has enough.
type textWriter struct {
	out              *bufio.Writer
	begun, separated bool
}

func newTextWriter(w io.Writer) *textWriter { return &textWriter{out: bufio.NewWriter(w)} }

// WriteString continues the present word. White space and control characters end it.
func (w *textWriter) WriteString(s string) {
	for _, r := range s {
		if unicode.IsSpace(r) || unicode.IsControl(r) || r == unicode.ReplacementChar {
			w.Separate()
			continue
		}
		if w.separated && w.begun {
			_ = w.out.WriteByte(' ')
		}
		_, _ = w.out.WriteRune(r)
		w.begun, w.separated = true, false
	}
}

// Separate ends the present word.
func (w *textWriter) Separate() { w.separated = true }

// Attempt reads one part of a document, such as a page. The parsers report damage by panicking,
// often just by an index out of range, and the other parts are still worth reading. The text is
// flushed because the next part may end the process.
func (w *textWriter) Attempt(readPart func()) {
	defer func() {
		_ = recover()
		w.Separate()
		_ = w.out.Flush()
	}()
	readPart()
}

func decodeUTF16(b []byte, order binary.ByteOrder) string {
	units := make([]uint16, len(b)/2)
	for i := range units {
		units[i] = order.Uint16(b[2*i:])
	}
	return string(utf16.Decode(units))
}
