package mime

import (
	"bytes"
	"io"
)

// WithCRLF makes CRLF of line feeds that stand alone: RFC 5322 §2.3 knows no others, and some clients hand over files as they lie on their disks.
func WithCRLF(w io.Writer) io.Writer { return &crlfWriter{w: w} }

type crlfWriter struct {
	w    io.Writer
	last byte // of what was written before
	buf  []byte
}

// Write implements io.Writer.
func (l *crlfWriter) Write(p []byte) (int, error) {
	out := l.buf[:0]
	done := 0
	for at := 0; ; at++ {
		next := bytes.IndexByte(p[at:], '\n')
		if next < 0 {
			break
		}
		at += next
		if at > 0 && p[at-1] == '\r' || at == 0 && l.last == '\r' {
			continue
		}
		out = append(append(out, p[done:at]...), '\r')
		done = at
	}
	if len(p) > 0 {
		l.last = p[len(p)-1]
	}
	if done == 0 && len(out) == 0 { // as it should be
		return l.w.Write(p)
	}
	l.buf = append(out, p[done:]...)
	if _, err := l.w.Write(l.buf); err != nil {
		return 0, err
	}
	return len(p), nil
}
