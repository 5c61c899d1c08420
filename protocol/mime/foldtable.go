package mime

import (
	"encoding/binary"
	"math/bits"
	"slices"
	"sync/atomic"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"
)

// appendFolded appends foldAny(s) to dst. Most characters fold independently of their neighbours,
// and come from a table. Only the others, with the character before them, go through foldAny.
func appendFolded(dst, s []byte, a accents) []byte {
	dst = slices.Grow(dst, len(s)+8)
	base, baseOut := 0, len(dst) // the last character that folds alone, in s and in dst
	for i := 0; i < len(s); {
		if s[i] < utf8.RuneSelf {
			before := len(dst)
			dst = appendLowerASCII(dst, s[i:])
			i += len(dst) - before
			base, baseOut = i-1, len(dst)-1
			continue
		}
		r, n := utf8.DecodeRune(s[i:])
		switch f := foldingOf(r, a); f.kind {
		case foldsAlone:
			base, baseOut = i, len(dst)
			dst = append(dst, f.text...)
		case foldsInContext:
			n = contextLen(s[i:], a)
			dst = append(dst[:baseOut], foldAny(string(s[base:i+n]), a)...)
		}
		i += n
	}
	return dst
}

// contextLen returns how much of s to give to foldAny. A call is expensive, so the piece extends to
// the next longer run of characters that fold alone.
func contextLen(s []byte, a accents) int {
	const run = 16
	end, alone := 0, 0
	for i := 0; i < len(s) && alone < run; {
		r, n := utf8.DecodeRune(s[i:])
		i += n
		if alone++; foldingOf(r, a).kind != foldsAlone {
			end, alone = i, 0
		}
	}
	return end
}

// appendLowerASCII appends the ASCII characters at the beginning of s in lower case.
func appendLowerASCII(dst, s []byte) []byte {
	for ; len(s) >= 8; s = s[8:] {
		w := binary.LittleEndian.Uint64(s)
		dst = binary.LittleEndian.AppendUint64(dst, lower8(w&^highBits))
		if high := w & highBits; high != 0 {
			return dst[:len(dst)-8+bits.TrailingZeros64(high)/8]
		}
	}
	for ; len(s) > 0 && s[0] < utf8.RuneSelf; s = s[1:] {
		dst = append(dst, byte(lower8(uint64(s[0]))))
	}
	return dst
}

// The lowest and the highest bit of each of eight bytes.
const (
	lowBits  uint64 = 0x0101010101010101
	highBits uint64 = 0x8080808080808080
)

// lower8 converts eight ASCII characters to lower case.
func lower8(w uint64) uint64 {
	fromA, afterZ := w+(0x80-'A')*lowBits, w+(0x80-'Z'-1)*lowBits
	return w | (fromA&^afterZ&highBits)>>2
}

// folding says how one character is folded.
type folding struct {
	text string // foldAny of the character, if it folds alone
	kind foldingKind
}

type foldingKind byte

const (
	foldsInContext foldingKind = iota // may be reordered or composed with the characters before it
	foldsAlone                        // changes nothing before it
	foldsToNothing
)

const (
	foldPageRunes  = 64
	foldTableRunes = 0x20000 // the first two planes, with the emoji
)

// foldTables has a table for each way to treat accents. A page is computed on its first use. All
// pages together would take 7 MiB.
var foldTables [2][foldTableRunes / foldPageRunes]atomic.Pointer[[foldPageRunes]folding]

func foldingOf(r rune, a accents) folding {
	if uint32(r) >= foldTableRunes {
		return folding{}
	}
	slot := &foldTables[a][r/foldPageRunes]
	page := slot.Load()
	if page == nil {
		page = newFoldPage(r-r%foldPageRunes, a)
		slot.Store(page)
	}
	return page[r%foldPageRunes]
}

func newFoldPage(first rune, a accents) *[foldPageRunes]folding {
	page := new([foldPageRunes]folding)
	for i := range page {
		s := string(first + rune(i))
		decomposed := decompose(s)
		switch simple := simplify(decomposed, a); {
		case s == "\uFFFD": // also stands for invalid bytes, a run of which is one character
		case simple == "":
			page[i].kind = foldsToNothing
		case startsSegment(decomposed) && startsSegment(simple):
			page[i] = folding{foldAny(s, a), foldsAlone}
		}
	}
	return page
}

// startsSegment reports whether normalization leaves the text before s as it is.
func startsSegment(s string) bool { return norm.NFKC.PropertiesString(s).BoundaryBefore() }
