package bench

import (
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"hash"
	"slices"
)

// Series is an endless supply of the realistic mix, for a load that shares its CPUs with the server.
// It composes some messages once, and then stamps a serial number into the Message-ID, the body and
// every attachment of each copy. So no message and no file occurs twice, but their words do.
// A Series may be used by several goroutines.
type Series struct{ originals []original }

// original is a message of a Series with blank stamps.
type original struct {
	from         string
	server       Server
	header, body []byte
	stamps       []int       // offsets in body
	hashed       hash.Cloner // SHA-256 of the body before the first stamp
}

const (
	anyRecipient = "recipient@series.invalid"
	// A stamp is twelve decimal digits in base64.
	blankStamp = "MDAwMDAwMDAwMDAw"
	stampBytes = 12
)

// NewSeries composes the first count messages of [Mix], and keeps them in memory.
func NewSeries(seed uint64, count int) *Series {
	s := &Series{originals: make([]original, count)}
	inParallel(count, func(n int) { s.originals[n] = newOriginal(seed, n) })
	return s
}

func newOriginal(seed uint64, n int) original {
	c := newComposer(seed, n)
	c.stamped = true
	c.writeMix(mixSize(seed, n), anyRecipient)
	c.writeStamp() // the last line of the text, or the epilogue
	data := c.out.Bytes()
	start := bytes.Index(data, []byte("\r\n\r\n")) + 4
	o := original{from: c.from, server: c.server, header: bytes.Clone(data[:start]), hashed: sha256.New().(hash.Cloner)}
	// Tabs are all that DKIM's relaxed canonicalization would change.
	o.body = bytes.ReplaceAll(data[start:], []byte("\t"), []byte(" "))
	for _, at := range c.stamps {
		o.stamps = append(o.stamps, at-start)
	}
	o.hashed.Write(o.body[:o.stamps[0]])
	return o
}

func (c *composer) writeStamp() {
	c.stamps = append(c.stamps, c.out.Len())
	c.printf("%s\r\n", blankStamp)
}

// padForStamp fills a file's last line of base64, so that a stamp can follow. In a ZIP archive, the
// padding and the stamp are its comment. The other formats ignore what follows their end.
func padForStamp(file []byte) []byte {
	padding := base64LineBytes - len(file)%base64LineBytes
	if bytes.HasPrefix(file, []byte("PK\x03\x04")) {
		binary.LittleEndian.PutUint16(file[len(file)-2:], uint16(padding+stampBytes))
	}
	return append(file, bytes.Repeat([]byte(" "), padding)...)
}

// Mail returns message n, a copy of original n modulo their count. It starts with the header fields
// that sign returns for the header and the SHA-256 of the body, which is in DKIM's canonical form.
func (s *Series) Mail(n int, to string, sign func(from string, header, bodySum []byte) []byte) Mail {
	o := s.originals[n%len(s.originals)]
	header := bytes.ReplaceAll(o.header, []byte(anyRecipient), []byte(to))
	header = bytes.Replace(header, []byte("\nMessage-ID: <"), fmt.Appendf(nil, "\nMessage-ID: <%d.", n), 1)
	first := o.stamps[0]
	rest := slices.Clone(o.body[first:])
	for _, at := range o.stamps {
		base64.StdEncoding.Encode(rest[at-first:], fmt.Appendf(nil, "%0*d", stampBytes, n))
	}
	sum, _ := o.hashed.Clone() // SHA-256 can always be cloned
	sum.Write(rest)
	data := bytes.Join([][]byte{sign(o.from, header, sum.Sum(nil)), header, o.body[:first], rest}, nil)
	return Mail{From: o.from, To: to, Server: o.server, Data: data}
}
