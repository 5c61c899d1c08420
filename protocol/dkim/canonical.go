package dkim

import (
	"bytes"
	"crypto/sha256"
	"hash"
	"strings"

	"github.com/quorumail/quorumail/protocol/mime"
)

const lineEnd = "\r\n"

// appendCanonical adds a field in the form that is signed, without its line end (RFC 6376 §3.4.1, §3.4.2).
func appendCanonical(out []byte, f mime.Field, relaxed bool) []byte {
	if !relaxed {
		return append(out, bytes.TrimSuffix(f.Raw, []byte(lineEnd))...)
	}
	out = append(append(out, strings.ToLower(f.Name)...), ':')
	start, blank := len(out), false
	for _, c := range rawValue(f) {
		if isSpace(rune(c)) {
			blank = true
			continue
		}
		if blank && len(out) > start {
			out = append(out, ' ')
		}
		out, blank = append(out, c), false
	}
	return out
}

func rawValue(f mime.Field) []byte { return f.Raw[bytes.IndexByte(f.Raw, ':')+1:] }

func isSpace(c rune) bool { return c == ' ' || c == '\t' || c == '\r' || c == '\n' }

// bodyHash hashes a body in one canonical form (RFC 6376 §3.4.3, §3.4.4). Line ends and blanks count only if text follows them. Until then they are
// counted and not kept, so a body of blank lines needs no memory.
type bodyHash struct {
	relaxed  bool
	hash     hash.Hash
	buffer   []byte // not hashed yet: long pieces are hashed much faster than words
	length   int64  // of what was hashed
	lineEnds int
	blank    bool
	cr       bool // the last byte was a CR, which may begin a line end
	sum      []byte
}

func newBodyHash(relaxed bool) *bodyHash {
	return &bodyHash{relaxed: relaxed, hash: sha256.New(), buffer: make([]byte, 0, 2048)}
}

// Write implements io.Writer. Runs of lines that are canonical already are hashed in place.
func (b *bodyHash) Write(p []byte) (int, error) {
	tab, pair := -1, -1 // offsets of the next tab and of the next two spaces
	run := 0            // offset of the canonical lines that are not hashed yet
	for start, end := 0, 0; start < len(p); start = end {
		end = len(p)
		if i := bytes.IndexByte(p[start:], '\n'); i >= 0 {
			end = start + i + 1
		}
		// The first line may continue one from the previous call.
		canonical := start > 0 && end-start >= 2 && p[end-2] == '\r' && p[end-1] == '\n'
		if canonical && b.relaxed {
			if tab < start {
				tab = indexFrom(p, start, "\t")
			}
			if pair < start {
				pair = indexFrom(p, start, "  ")
			}
			canonical = min(tab, pair) >= end && p[end-3] != ' '
		}
		if !canonical {
			b.canonicalLines(p[run:start])
			b.line(p[start:end])
			run = end
		}
	}
	b.canonicalLines(p[run:])
	return len(p), nil
}

// indexFrom returns the offset of the first sep in p at or after start, or len(p).
func indexFrom(p []byte, start int, sep string) int {
	if i := bytes.Index(p[start:], []byte(sep)); i >= 0 {
		return start + i
	}
	return len(p)
}

// canonicalLines takes whole lines that need no change.
func (b *bodyHash) canonicalLines(p []byte) {
	ends := 0
	for ; bytes.HasSuffix(p, []byte(lineEnd)); ends++ {
		p = p[:len(p)-len(lineEnd)]
	}
	b.text(p)
	b.lineEnds += ends
}

// line takes a line, or a piece of one.
func (b *bodyHash) line(p []byte) {
	if b.cr && p[0] != '\n' {
		b.text([]byte{'\r'})
	}
	p, ended := bytes.CutSuffix(p, []byte{'\n'})
	p, b.cr = bytes.CutSuffix(p, []byte{'\r'})
	if b.relaxed {
		b.words(p)
	} else {
		b.text(p)
	}
	if ended {
		b.lineEnds, b.blank, b.cr = b.lineEnds+1, false, false
	}
}

// words takes a piece of a line, with one space in the place of each run of spaces and tabs.
func (b *bodyHash) words(p []byte) {
	start := 0
	for i, c := range p {
		// A single space between two words stays where it is.
		if c <= ' ' && (c == '\t' || c == ' ' && (i == start || i+1 == len(p) || p[i+1] <= ' ')) {
			b.text(p[start:i])
			b.blank, start = true, i+1
		}
	}
	b.text(p[start:])
}

// text takes bytes that count, and with them what was held back.
func (b *bodyHash) text(p []byte) {
	if len(p) == 0 {
		return
	}
	for ; b.lineEnds > 0; b.lineEnds-- {
		b.add([]byte(lineEnd))
	}
	if b.blank {
		b.add([]byte{' '})
		b.blank = false
	}
	b.add(p)
}

func (b *bodyHash) add(p []byte) {
	if len(b.buffer)+len(p) > cap(b.buffer) {
		b.hash.Write(b.buffer)
		b.buffer = b.buffer[:0]
	}
	if len(p) > cap(b.buffer) {
		b.hash.Write(p)
	} else {
		b.buffer = append(b.buffer, p...)
	}
	b.length += int64(len(p))
}

// finish sets sum.
func (b *bodyHash) finish() {
	if b.cr {
		b.text([]byte{'\r'})
	}
	if b.length > 0 || !b.relaxed {
		b.add([]byte(lineEnd))
	}
	b.hash.Write(b.buffer)
	b.sum = b.hash.Sum(nil)
}
