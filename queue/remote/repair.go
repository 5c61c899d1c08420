package remote

import (
	"fmt"
	"io"
	"unicode/utf8"
)

// repairWriter makes any bytes fit for DATA, and leaves those that already fit. It handles what MIME
// cannot encode. A broken line continues after a space, so its rest is never a field or a delimiter.
type repairWriter struct {
	w        io.Writer
	eightBit bool
	line     []byte // not yet written
	cr       bool   // a CR is held until the next byte shows whether it ends the line
	err      error
}

func (r *repairWriter) Write(p []byte) (int, error) {
	for _, c := range p {
		if r.cr && c != '\n' {
			r.line = append(r.line, ' ')
		}
		switch r.cr = c == '\r'; {
		case r.cr:
		case c == '\n':
			r.writeLine(len(r.line))
		case c == 0:
			r.line = append(r.line, '?')
		case c >= utf8.RuneSelf && !r.eightBit:
			r.line = fmt.Appendf(r.line, "=%02X", c)
		default:
			r.line = append(r.line, c)
		}
		if len(r.line) > maxLine {
			at := maxLine
			for at > maxLine-utf8.UTFMax && !utf8.RuneStart(r.line[at]) {
				at--
			}
			r.writeLine(at)
			r.line = append([]byte{' '}, r.line...)
		}
	}
	return len(p), r.err
}

// writeLine writes the first n bytes of r.line as a line.
func (r *repairWriter) writeLine(n int) {
	if r.err == nil {
		_, r.err = fmt.Fprintf(r.w, "%s\r\n", r.line[:n])
	}
	r.line = append(r.line[:0], r.line[n:]...)
}

func (r *repairWriter) close() error {
	if r.err == nil {
		_, r.err = r.w.Write(r.line)
	}
	return r.err
}
