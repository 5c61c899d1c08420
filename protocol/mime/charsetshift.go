package mime

import (
	"bytes"
	"unicode/utf16"
	"unicode/utf8"

	"golang.org/x/text/encoding/korean"
	"golang.org/x/text/transform"
)

// utf7Decoder decodes UTF-7 (RFC 2152), in which Exchange writes bounces.
type utf7Decoder struct {
	shifted   bool // inside base64
	empty     bool // nothing has followed the "+" yet
	acc       uint32
	bits      uint
	surrogate rune
}

func (d *utf7Decoder) Reset() { *d = utf7Decoder{} }

func (d *utf7Decoder) Transform(dst, src []byte, _ bool) (nDst, nSrc int, err error) {
	for ; nSrc < len(src); nSrc++ {
		if len(dst)-nDst < 2*utf8.UTFMax {
			return nDst, nSrc, transform.ErrShortDst
		}
		nDst = len(d.appendByte(dst[:nDst], src[nSrc]))
	}
	return nDst, nSrc, nil
}

func (d *utf7Decoder) appendByte(out []byte, c byte) []byte {
	if d.shifted {
		if v := base64Value[c]; v >= 0 {
			return d.appendBits(out, uint32(v))
		}
		if d.empty {
			out = append(out, '+')
		}
		if d.Reset(); c == '-' {
			return out
		}
	}
	if c == '+' {
		d.shifted, d.empty = true, true
		return out
	}
	return append(out, c) // bytes above ASCII are left to the caller's fallback
}

func (d *utf7Decoder) appendBits(out []byte, six uint32) []byte {
	d.acc, d.bits, d.empty = d.acc<<6|six, d.bits+6, false
	if d.bits < 16 {
		return out
	}
	d.bits -= 16
	r, high := rune(uint16(d.acc>>d.bits)), d.surrogate
	d.surrogate = 0
	switch {
	case r >= 0xd800 && r < 0xdc00:
		d.surrogate = r
		return out
	case utf16.IsSurrogate(r):
		r = utf16.DecodeRune(high, r)
	}
	return utf8.AppendRune(out, r)
}

func newUTF7Decoder() transform.Transformer { return transform.Chain(&utf7Decoder{}, &lenientUTF8{}) }

// iso2022KR converts ISO-2022-KR (RFC 1557) to EUC-KR.
type iso2022KR struct{ shifted bool }

func newISO2022KRDecoder() transform.Transformer {
	return transform.Chain(&iso2022KR{}, korean.EUCKR.NewDecoder())
}

func (d *iso2022KR) Reset() { d.shifted = false }

func (d *iso2022KR) Transform(dst, src []byte, atEOF bool) (nDst, nSrc int, err error) {
	const designator, shiftOut, shiftIn = "\x1b$)C", 0x0e, 0x0f
	for ; nSrc < len(src); nSrc++ {
		switch c := src[nSrc]; {
		case c == designator[0] && !atEOF && len(src)-nSrc < len(designator):
			return nDst, nSrc, transform.ErrShortSrc
		case bytes.HasPrefix(src[nSrc:], []byte(designator)):
			nSrc += len(designator) - 1
		case c == shiftOut || c == shiftIn:
			d.shifted = c == shiftOut
		case nDst == len(dst):
			return nDst, nSrc, transform.ErrShortDst
		default:
			if d.shifted = d.shifted && c != '\n'; d.shifted && c > ' ' {
				c |= 0x80
			}
			dst[nDst] = c
			nDst++
		}
	}
	return nDst, nSrc, nil
}
