package mime

import (
	"bufio"
	"bytes"
	"encoding/base64"
	"fmt"
	"io"
	"sort"
	"strings"
)

// OpenBody returns random access to the body of a part, with its transfer encoding undone. raw is
// the message. An encoded body is read once to index it, but is not kept in memory. The result is
// for one goroutine.
func OpenBody(p *Part, raw io.ReaderAt) (*io.SectionReader, error) {
	body := io.NewSectionReader(raw, p.BodyStart, p.Size())
	if p.identity() {
		return body, nil
	}
	d := &decodedBody{raw: body, base64: p.Encoding == "base64", blocks: []blockStart{{}}}
	for i := 0; d.blocks[i].raw < body.Size(); i++ {
		next, err := d.load(i)
		if err != nil {
			return nil, err
		}
		d.blocks = append(d.blocks, next)
	}
	return io.NewSectionReader(d, 0, d.blocks[len(d.blocks)-1].decoded), nil
}

// decodedBody decodes one block of a body at a time.
type decodedBody struct {
	raw    *io.SectionReader
	base64 bool
	blocks []blockStart // followed by the end of the last block

	loaded  int // the block in decoded
	decoded bytes.Buffer
	source  []byte
	reader  bufio.Reader
}

// blockStart is a place at which decoding can resume.
type blockStart struct {
	raw, decoded int64
	acc          uint32 // the state of base64Reader
	bits         uint
}

const rawBlockBytes = 16 << 10

// load decodes a block, and returns the start of the next.
func (d *decodedBody) load(i int) (blockStart, error) {
	start := d.blocks[i]
	if d.source == nil {
		d.source = make([]byte, min(rawBlockBytes, d.raw.Size()))
	}
	source := d.source[:min(rawBlockBytes, d.raw.Size()-start.raw)]
	if n, err := d.raw.ReadAt(source, start.raw); n < len(source) {
		return blockStart{}, fmt.Errorf("read a part: %w", err)
	}
	b64 := &base64Reader{br: &d.reader, acc: start.acc, bits: start.bits}
	var decoder io.Reader = b64
	if !d.base64 {
		decoder = &qpReader{br: &d.reader}
		if len(source) == rawBlockBytes {
			source = source[:qpBlockEnd(source)]
		}
	}
	d.reader.Reset(bytes.NewReader(source))
	d.decoded.Reset()
	n, err := d.decoded.ReadFrom(decoder)
	d.loaded = i
	return blockStart{start.raw + int64(len(source)), start.decoded + n, b64.acc, b64.bits}, err
}

// qpBlockEnd returns where to end a block so that the rest can be decoded by itself: after a line,
// or else outside an escape and not after a space, which the decoder would drop.
func qpBlockEnd(b []byte) int {
	if i := bytes.LastIndexByte(b, '\n'); i >= 0 {
		return i + 1
	}
	for i := len(b); i >= 2; i-- {
		if b[i-1] > ' ' && b[i-1] != '=' && b[i-2] != '=' {
			return i
		}
	}
	return len(b)
}

func (d *decodedBody) ReadAt(p []byte, off int64) (n int, err error) {
	for n < len(p) {
		at := off + int64(n)
		i := sort.Search(len(d.blocks)-1, func(i int) bool { return d.blocks[i+1].decoded > at })
		if i == len(d.blocks)-1 {
			return n, io.EOF
		}
		if i != d.loaded {
			if _, err := d.load(i); err != nil {
				return n, err
			}
		}
		n += copy(p[n:], d.decoded.Bytes()[at-d.blocks[i].decoded:])
	}
	return n, nil
}

// concatenation reads ranges of other readers as one.
type concatenation struct {
	ranges []sourceRange
	size   int64
}

type sourceRange struct {
	source io.ReaderAt
	offset int64 // in source
	end    int64 // in the concatenation
}

// add appends a range, and returns its offset.
func (c *concatenation) add(source io.ReaderAt, offset, size int64) int64 {
	c.size += size
	c.ranges = append(c.ranges, sourceRange{source, offset, c.size})
	return c.size - size
}

func (c *concatenation) addSection(r *io.SectionReader) int64 { return c.add(r, 0, r.Size()) }

func (c *concatenation) addString(s string) { c.add(strings.NewReader(s), 0, int64(len(s))) }

func (c *concatenation) section() *io.SectionReader { return io.NewSectionReader(c, 0, c.size) }

func (c *concatenation) ReadAt(p []byte, off int64) (n int, err error) {
	for n < len(p) {
		at := off + int64(n)
		i := sort.Search(len(c.ranges), func(i int) bool { return c.ranges[i].end > at })
		if i == len(c.ranges) {
			return n, io.EOF
		}
		r, start := c.ranges[i], int64(0)
		if i > 0 {
			start = c.ranges[i-1].end
		}
		want := int(min(int64(len(p)-n), r.end-at))
		got, err := r.source.ReadAt(p[n:n+want], r.offset+at-start)
		if n += got; got < want {
			return n, err
		}
	}
	return n, nil
}

const (
	base64LineSource = 57
	base64LineBytes  = 76 + 2
)

// base64Lines presents data in base64, with CRLF after each line.
type base64Lines struct{ data *io.SectionReader }

func encodeBase64(data *io.SectionReader) *io.SectionReader {
	size := data.Size() / base64LineSource * base64LineBytes
	if rest := int(data.Size() % base64LineSource); rest > 0 {
		size += int64(base64.StdEncoding.EncodedLen(rest)) + 2
	}
	return io.NewSectionReader(base64Lines{data}, 0, size)
}

func (b base64Lines) ReadAt(p []byte, off int64) (n int, err error) {
	var source [base64LineSource]byte
	var buf [base64LineBytes]byte
	for n < len(p) {
		at := off + int64(n)
		got, err := b.data.ReadAt(source[:], at/base64LineBytes*base64LineSource)
		if err != nil && (err != io.EOF || got == 0) {
			return n, err
		}
		line := append(base64.StdEncoding.AppendEncode(buf[:0], source[:got]), '\r', '\n')
		if int(at%base64LineBytes) >= len(line) {
			return n, io.EOF
		}
		n += copy(p[n:], line[at%base64LineBytes:])
	}
	return n, nil
}
