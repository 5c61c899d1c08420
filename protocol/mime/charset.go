package mime

import (
	"encoding/binary"
	"io"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/transform"
)

// KnownCharset tells whether text in the named charset can be decoded.
func KnownCharset(name string) bool {
	_, ok := charsetOf(name)
	return ok && name != ""
}

// DecodeCharset returns text in the named charset as UTF-8. In an unknown charset, or where it is not what it says, bytes
// that are no UTF-8 are taken for Windows-1252.
func DecodeCharset(name string, text []byte) string {
	enc, ok := charsetOf(name)
	if !ok || enc == nil {
		return cleanUTF8(string(text))
	}
	out, err := enc.NewDecoder().Bytes(text)
	if err != nil {
		return cleanUTF8(string(text))
	}
	return string(out)
}

// cleanUTF8 returns valid UTF-8 as it is and takes anything else for Windows-1252.
func cleanUTF8(s string) string {
	if utf8.ValidString(s) {
		return s
	}
	out, err := charmap.Windows1252.NewDecoder().String(s)
	if err != nil {
		return strings.ToValidUTF8(s, "\uFFFD")
	}
	return out
}

// charsetReader is DecodeCharset for a stream.
func charsetReader(name string, r io.Reader) io.Reader {
	enc, ok := charsetOf(name)
	if !ok || enc == nil {
		return transform.NewReader(r, &lenientUTF8{})
	}
	return transform.NewReader(r, enc.NewDecoder())
}

// lenientUTF8 passes UTF-8 and decodes each byte that is none as Windows-1252.
type lenientUTF8 struct{ transform.NopResetter }

// Transform implements transform.Transformer.
func (*lenientUTF8) Transform(dst, src []byte, atEOF bool) (nDst, nSrc int, err error) {
	if whole := wholeRunes(src[:min(len(src), len(dst))]); utf8.Valid(whole) {
		nSrc = copy(dst, whole)
		nDst = nSrc
	}
	for nSrc < len(src) {
		if n := asciiRun(src[nSrc:min(len(src), nSrc+len(dst)-nDst)]); n > 0 {
			copy(dst[nDst:], src[nSrc:nSrc+n])
			nDst, nSrc = nDst+n, nSrc+n
			continue
		}
		r, n := rune(src[nSrc]), 1
		if r >= utf8.RuneSelf {
			if !atEOF && !utf8.FullRune(src[nSrc:]) {
				return nDst, nSrc, transform.ErrShortSrc
			}
			if r, n = utf8.DecodeRune(src[nSrc:]); r == utf8.RuneError && n == 1 {
				r = charmap.Windows1252.DecodeByte(src[nSrc])
			}
		}
		if nDst+utf8.RuneLen(r) > len(dst) {
			return nDst, nSrc, transform.ErrShortDst
		}
		nDst += utf8.EncodeRune(dst[nDst:], r)
		nSrc += n
	}
	return nDst, nSrc, nil
}

// wholeRunes returns b without its last character if that is not ASCII, because it may be cut off.
func wholeRunes(b []byte) []byte {
	for i := len(b) - 1; i >= max(0, len(b)-utf8.UTFMax) && b[i] >= utf8.RuneSelf; i-- {
		if utf8.RuneStart(b[i]) {
			return b[:i]
		}
	}
	return b
}

// asciiRun is how many bytes at the beginning are ASCII.
func asciiRun(b []byte) int {
	i := 0
	for i+8 <= len(b) && binary.LittleEndian.Uint64(b[i:])&highBits == 0 {
		i += 8
	}
	for i < len(b) && b[i] < utf8.RuneSelf {
		i++
	}
	return i
}
