package ldap

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math"

	ber "github.com/go-asn1-ber/asn1-ber"
)

// ErrMalformed is wrapped by the errors for what is no LDAP or is over a limit. Their text is meant for the client.
var ErrMalformed = errors.New("malformed request")

// The limits of package ber are variables of the whole process, whose client of other directories needs them wide. So ours are checked first.
const (
	maxDepth    = 32
	maxElements = 4096
)

// Identifier octets and their parts (X.690 §8.1.2). LDAP has no tag that needs a second one.
const (
	tagBoolean    = 0x01
	tagInteger    = 0x02
	tagString     = 0x04
	tagEnumerated = 0x0a
	tagSequence   = 0x30
	tagSet        = 0x31

	tagNumber   = 0x1f
	constructed = 0x20
	application = 0x40
	contextual  = 0x80
)

func malformed(format string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrMalformed, fmt.Sprintf(format, args...))
}

// readLength reads a definite length (RFC 4511 §5.1). It need not be in its shortest form: Windows always uses four bytes.
func readLength(r io.Reader, limit int) (int, error) {
	var buf [4]byte
	if _, err := io.ReadFull(r, buf[:1]); err != nil {
		return 0, err
	}
	length := int64(buf[0])
	if length >= 0x80 {
		n := int(length - 0x80)
		if n == 0 || n > len(buf) {
			return 0, malformed("length must be definite and at most four bytes long")
		}
		if _, err := io.ReadFull(r, buf[:n]); err != nil {
			return 0, err
		}
		length = 0
		for _, b := range buf[:n] {
			length = length<<8 | int64(b)
		}
	}
	if length > int64(limit) {
		return 0, malformed("%d bytes exceed the limit of %d", length, limit)
	}
	return int(length), nil
}

// readFrame reads the bytes of one message. Memory is taken as they arrive, not as they are announced.
func readFrame(r io.Reader, maxBytes int) ([]byte, error) {
	var frame bytes.Buffer
	if _, err := io.CopyN(&frame, r, 1); err != nil {
		return nil, err
	}
	if frame.Bytes()[0] != tagSequence {
		return nil, malformed("not an LDAP message")
	}
	length, err := readLength(io.TeeReader(r, &frame), maxBytes)
	if err == nil {
		_, err = io.CopyN(&frame, r, int64(length))
	}
	return frame.Bytes(), err
}

// checkShape walks over elements without keeping any, and counts them.
func checkShape(raw []byte, depth int, elements *int) error {
	for rest := bytes.NewBuffer(raw); rest.Len() > 0; {
		tag := rest.Next(1)[0]
		length, err := readLength(rest, len(raw))
		*elements++
		switch {
		case err != nil || length > rest.Len():
			return malformed("invalid element length")
		case !usedByLDAP(tag):
			return malformed("unknown tag %#x", tag)
		case depth > maxDepth:
			return malformed("nested more than %d deep", maxDepth)
		case *elements > maxElements:
			return malformed("more than %d elements", maxElements)
		}
		if content := rest.Next(length); tag&constructed != 0 {
			if err := checkShape(content, depth+1, elements); err != nil {
				return err
			}
		}
	}
	return nil
}

func usedByLDAP(tag byte) bool {
	switch tag {
	case tagBoolean, tagInteger, tagString, tagEnumerated, tagSequence, tagSet:
		return true
	}
	return tag >= application && tag&tagNumber != tagNumber
}

// fields reads the elements of a sequence in their order. After the first error, which it shares with the sequences around it, all reads give zero.
// Elements that are left over are ignored (RFC 4511 §4).
type fields struct {
	rest []*ber.Packet
	err  *error
}

// decode opens the sequence that raw holds.
func decode(raw []byte) *fields {
	err := checkShape(raw, 1, new(int))
	f := &fields{err: &err}
	if err == nil {
		p, bad := ber.DecodePacketErr(raw)
		if f.rest = append(f.rest, p); bad != nil {
			f.fail("%v", bad)
		}
	}
	return f.open(tagSequence)
}

func (f *fields) fail(format string, args ...any) {
	if *f.err == nil {
		*f.err = malformed(format, args...)
	}
}

func (f *fields) more() bool { return *f.err == nil && len(f.rest) > 0 }

// peek is the next element's tag; 0 where there is none.
func (f *fields) peek() byte {
	if !f.more() {
		return 0
	}
	p := f.rest[0]
	return byte(p.ClassType) | byte(p.TagType) | byte(p.Tag)
}

func (f *fields) take(tag byte) *ber.Packet {
	if !f.more() || f.peek() != tag {
		f.fail("an element with tag %#x is missing", tag)
		return &ber.Packet{Data: new(bytes.Buffer)}
	}
	p := f.rest[0]
	f.rest = f.rest[1:]
	return p
}

func (f *fields) open(tag byte) *fields { return &fields{f.take(tag).Children, f.err} }

func (f *fields) text(tag byte) string { return f.take(tag).Data.String() }

func (f *fields) optionalText(tag byte) string {
	if f.peek() != tag {
		return ""
	}
	return f.text(tag)
}

// flag reads a boolean that is false where it is left out.
func (f *fields) flag(tag byte) bool {
	value := f.optionalText(tag)
	return value != "" && value != "\x00"
}

// number reads an integer from 0 to maxInt (RFC 4511 §4.1.1).
func (f *fields) number(tag byte) int {
	n, err := ber.ParseInt64(f.take(tag).Data.Bytes())
	if err != nil || n < 0 || n > math.MaxInt32 {
		f.fail("a number is out of range")
		return 0
	}
	return int(n)
}
