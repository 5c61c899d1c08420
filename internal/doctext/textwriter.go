package doctext

import (
	"encoding/binary"
	"io"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"
)

// textBufferBytes is the most text that is lost when a worker is killed.
const textBufferBytes = 16 << 10

// textWriter writes words with single spaces between them. It ignores write errors: the reader
// kills the worker when it has enough.
type textWriter struct {
	out              io.Writer
	buffer           []byte
	begun, separated bool
}

func newTextWriter(w io.Writer) *textWriter { return &textWriter{out: w} }

// WriteString continues the present word. White space and control characters end it.
func (w *textWriter) WriteString(s string) {
	for _, r := range s {
		if r <= ' ' || r > '~' && isSeparator(r) {
			w.Separate()
			continue
		}
		if w.separated && w.begun {
			w.buffer = append(w.buffer, ' ')
		}
		w.buffer, w.begun, w.separated = utf8.AppendRune(w.buffer, r), true, false
		if len(w.buffer) >= textBufferBytes {
			w.flush()
		}
	}
}

// isSeparator is for characters after printable ASCII. Those up to U+00A0 are controls and spaces.
func isSeparator(r rune) bool {
	return r <= 0xA0 || r == unicode.ReplacementChar || (r == 0x1680 || r >= 0x2000) && unicode.IsSpace(r)
}

func (w *textWriter) flush() {
	if len(w.buffer) > 0 {
		_, _ = w.out.Write(w.buffer)
		w.buffer = w.buffer[:0]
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
		w.flush()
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
