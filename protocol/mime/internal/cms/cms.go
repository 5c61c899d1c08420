// Package cms locates the content of a CMS SignedData object (RFC 5652 §5), which is the body of an
// opaque-signed S/MIME message. It does not look at the signature.
//
// It reads BER as a stream, because mail clients write indefinite lengths and a message can be
// large. The ASN.1 libraries need DER, or the whole object in memory.
//
// Goroutines: none.
package cms

import (
	"bufio"
	"io"
)

// Content is where the signed bytes are.
type Content struct {
	Chunks []Chunk // in order
	// Damaged reports that the content is cut off or malformed.
	Damaged bool
	// Truncated reports that the content has too many chunks, or is nested too deeply.
	Truncated bool
}

// Chunk is a range of the object.
type Chunk struct{ Offset, Size int64 }

// BER identifier octets.
const (
	tagEnd         = 0x00
	tagOctetString = 0x04
	tagOID         = 0x06
	tagSequence    = 0x30
	tagExplicit0   = 0xa0
	constructed    = 0x20
)

const (
	oidData       = "\x2a\x86\x48\x86\xf7\x0d\x01\x07\x01"
	oidSignedData = "\x2a\x86\x48\x86\xf7\x0d\x01\x07\x02"

	indefinite = -1
	maxNesting = 16
)

type parser struct {
	in        *bufio.Reader
	at        int64
	maxChunks int
	Content
}

// SignedContent returns the content of the object in r. It has no chunks if the object is of
// another kind, or has only certificates or a detached signature. A read error counts as damage.
func SignedContent(r io.Reader, maxChunks int) Content {
	p := &parser{in: bufio.NewReader(r), maxChunks: maxChunks}
	if !p.enter(tagSequence) || !p.oid(oidSignedData) || !p.enter(tagExplicit0) || !p.enter(tagSequence) {
		return Content{}
	}
	p.element(0, false) // version
	p.element(0, false) // digestAlgorithms
	if p.enter(tagSequence) && p.oid(oidData) && p.enter(tagExplicit0) {
		p.element(0, true)
	}
	return p.Content
}

func (p *parser) ok() bool { return !p.Damaged && !p.Truncated }

func (p *parser) byte() byte {
	c, err := p.in.ReadByte()
	p.at, p.Damaged = p.at+1, p.Damaged || err != nil
	return c
}

func (p *parser) header() (tag byte, length int64) {
	tag, first := p.byte(), p.byte()
	if first < 0x80 {
		return tag, int64(first)
	}
	if first == 0x80 {
		return tag, indefinite
	}
	for range first & 0x7f {
		if length = length<<8 | int64(p.byte()); length >= 1<<31 {
			p.Damaged = true
			return tag, 0
		}
	}
	return tag, length
}

// enter reads the header of an element, and reports whether it has the tag.
func (p *parser) enter(want byte) bool {
	tag, _ := p.header()
	return tag == want && p.ok()
}

func (p *parser) oid(want string) bool {
	tag, length := p.header()
	got, _ := p.in.Peek(len(want)) // too few bytes do not match
	matches := tag == tagOID && length == int64(len(want)) && string(got) == want
	return matches && p.skip(length) == length
}

func (p *parser) skip(length int64) int64 {
	n, err := p.in.Discard(int(length))
	p.at, p.Damaged = p.at+int64(n), p.Damaged || err != nil
	return int64(n)
}

// element reads an element and, if collect is set, records its octet strings. It returns false for
// an end-of-contents marker.
func (p *parser) element(depth int, collect bool) bool {
	tag, length := p.header()
	switch {
	case !p.ok() || tag == tagEnd:
		return false
	case depth > maxNesting || collect && len(p.Chunks) >= p.maxChunks:
		p.Truncated = true
	case tag&constructed != 0:
		for end := p.at + length; p.ok() && (length == indefinite || p.at < end); {
			if !p.element(depth+1, collect) {
				break
			}
		}
	default:
		start := p.at
		if n := p.skip(length); collect && tag == tagOctetString && n > 0 {
			p.Chunks = append(p.Chunks, Chunk{start, n})
		}
	}
	return true
}
