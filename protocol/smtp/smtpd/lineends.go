package smtpd

import (
	"bytes"
	"io"

	"github.com/quorumail/quorumail/internal/plaintext"
)

// lineEnds judges the bytes of a message (RFC 5321 §2.3.8): a CR without LF, a LF without CR or a NUL is an error, or, where repair is
// set, becomes a CRLF, or vanishes; so do surplus CRs before a CRLF. It ends a last line that has no end.
type lineEnds struct {
	r      io.Reader
	repair bool
	store  []byte // backs out
	out    []byte // repaired, not yet taken
	crs    int    // CRs that came last, not yet passed on
	last   byte   // the last byte passed on
	err    error
}

func newLineEnds(r io.Reader, repair bool) *lineEnds {
	return &lineEnds{r: r, repair: repair}
}

// Read implements io.Reader.
func (l *lineEnds) Read(b []byte) (int, error) {
	for len(l.out) == 0 && len(b) > 0 {
		if l.err != nil {
			return 0, l.err
		}
		n, err := l.r.Read(b)
		clean := l.cleanPrefix(b[:n])
		if clean > 0 {
			l.last = b[clean-1]
		}
		l.appendRepaired(b[clean:n])
		if err != nil && l.err == nil {
			l.err = err
			if err == io.EOF {
				l.completeLastLine()
			}
		}
		if clean > 0 {
			return clean, nil
		}
	}
	n := copy(b, l.out)
	l.out = l.out[n:]
	return n, nil
}

// cleanPrefix returns the length of raw if it needs no repair, without a final CR, whose meaning
// depends on the next byte. Otherwise it returns 0.
func (l *lineEnds) cleanPrefix(raw []byte) int {
	raw = bytes.TrimSuffix(raw, []byte("\r"))
	if l.crs > 0 || bytes.IndexByte(raw, 0) >= 0 || plaintext.BareLineFeeds(raw) > 0 ||
		bytes.Count(raw, []byte("\r")) != bytes.Count(raw, []byte("\n")) {
		return 0
	}
	return len(raw)
}

// appendRepaired judges raw bytes and appends them, repaired, to out.
func (l *lineEnds) appendRepaired(raw []byte) {
	out := l.store[:0]
	for len(raw) > 0 && l.err == nil {
		// The common case in one piece: no CR pending, and nothing special before the next line end.
		i := special(raw)
		if i > 0 {
			out = l.flushCR(out)
			out = append(out, raw[:i]...)
			raw = raw[i:]
			continue
		}
		c := raw[0]
		raw = raw[1:]
		switch {
		case c == '\n' && l.crs > 0:
			l.crs = 0
			out = append(out, '\r', '\n')
		case c == '\n':
			out = l.bare(out)
		case c == '\r':
			if l.crs == l.mostCRs() {
				out = l.flushCR(out)
			}
			l.crs++
		default: // NUL
			out = l.flushCR(out)
			if !l.repair {
				l.err = errBareLineEnd
			}
		}
	}
	if len(out) > 0 {
		l.last = out[len(out)-1]
	}
	l.store, l.out = out, out
}

// special is the index of the first byte that is not taken as it is, len(raw) for none. Three searches that each stop where the one before found
// something are several times as fast as one for a set of bytes.
func special(raw []byte) int {
	n := len(raw)
	for _, c := range []byte{'\n', '\r', 0} {
		if i := bytes.IndexByte(raw[:n], c); i >= 0 {
			n = i
		}
	}
	return n
}

// mostCRs is how many CRs a LF may follow. Programs that write CRLF to a file in the text mode of Windows make CR CR LF of it: one line end, or each
// line would be followed by an empty one, and the first of those would end the header.
func (l *lineEnds) mostCRs() int {
	if l.repair {
		return 3
	}
	return 1
}

// flushCR ends CRs that no LF followed: each is a line end.
func (l *lineEnds) flushCR(out []byte) []byte {
	for ; l.crs > 0; l.crs-- {
		out = l.bare(out)
	}
	return out
}

func (l *lineEnds) bare(out []byte) []byte {
	if !l.repair {
		l.err = errBareLineEnd
		return out
	}
	return append(out, '\r', '\n')
}

// completeLastLine completes the last line: BDAT can leave it open.
func (l *lineEnds) completeLastLine() {
	out := l.flushCR(l.out)
	if len(out) > 0 {
		l.last = out[len(out)-1]
	}
	if l.err == io.EOF && l.last != '\n' && l.last != 0 {
		out = append(out, '\r', '\n')
	}
	l.out = out
}

// RepairLineEnds returns a message with the repairs that submission makes: lines end with CRLF, and
// NUL bytes are dropped.
func RepairLineEnds(message io.Reader) io.Reader { return newLineEnds(message, true) }
