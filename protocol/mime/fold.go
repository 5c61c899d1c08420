package mime

import (
	"encoding/binary"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/cases"
	"golang.org/x/text/unicode/norm"
)

// FoldText returns s in the form in which texts are compared where accents do not matter: compatibility characters replaced, case folded,
// diacritics of the Latin, Greek and Cyrillic scripts removed, and đ as d. So "Đường" and "duong" are equal, as Vietnamese who type without marks
// expect. Marks that make another letter in other scripts (Japanese, Thai, Indic) stay.
func FoldText(s string) string { return fold(s, withoutAccents) }

// FoldCase is FoldText where accents matter: diacritics stay, composed with their letters, and đ is another letter than d. FoldText of its result is that of s.
func FoldCase(s string) string { return fold(s, withAccents) }

// accents says what becomes of diacritics and of letters like đ.
type accents int

const (
	withoutAccents accents = iota
	withAccents
)

func fold(s string, a accents) string {
	if isASCII(s) {
		return strings.ToLower(s)
	}
	var buf [64]byte // most texts are words or names
	return string(appendFolded(buf[:0], []byte(s), a))
}

// foldAny defines how texts are folded. It is slow: appendFolded calls it only where it has to.
func foldAny(s string, a accents) string {
	// Compatibility forms may decompose to capitals; Hangul and kana are joined again.
	return cases.Fold().String(norm.NFKC.String(simplify(decompose(s), a)))
}

func decompose(s string) string {
	return norm.NFKD.String(cases.Fold().String(strings.ToValidUTF8(s, "\uFFFD")))
}

// simplify replaces or drops characters of a decomposed text.
func simplify(s string, a accents) string {
	s = lookalikes.Replace(strings.Map(foldSpace, s))
	if a == withoutAccents {
		s = strings.Map(dropAccent, s)
	}
	return s
}

func isASCII(s string) bool {
	for i := 0; i < len(s); i++ {
		if s[i] >= utf8.RuneSelf {
			return false
		}
	}
	return true
}

// foldSpace drops what nobody sees, and makes all blanks one.
func foldSpace(r rune) rune {
	switch {
	case r < 0x80:
		return r
	case r == 0x00AD, r == 0x200B, r == 0x200C, r == 0x200D, r == 0xFEFF: // soft hyphen, zero widths
		return -1
	case unicode.Is(unicode.Zs, r):
		return ' '
	}
	return r
}

// dropAccent leaves the plain letter.
func dropAccent(r rune) rune {
	switch r {
	case 'đ', 'Đ', 'ð', 'Ð':
		return 'd'
	case 'ø', 'Ø':
		return 'o'
	case 'ł', 'Ł':
		return 'l'
	case 'ı':
		return 'i'
	}
	if IsDiacritic(r) {
		return -1
	}
	return r
}

// IsDiacritic tells the combining diacritical marks, which FoldText drops.
func IsDiacritic(r rune) bool {
	return r >= 0x0300 && r <= 0x036F || r >= 0x1AB0 && r <= 0x1AFF || r >= 0x1DC0 && r <= 0x1DFF ||
		r >= 0x20D0 && r <= 0x20FF || r >= 0xFE20 && r <= 0xFE2F
}

// wholeCharacters is how much of b can be folded by itself, because no character is divided from its marks there.
func wholeCharacters(b []byte) int { return norm.NFKD.LastBoundary(b) }

// lowerASCII folds ASCII in place; false, with b as it was, where there is more in it.
func lowerASCII(b []byte) bool {
	if asciiRun(b) < len(b) {
		return false
	}
	for ; len(b) >= 8; b = b[8:] {
		binary.LittleEndian.PutUint64(b, lower8(binary.LittleEndian.Uint64(b)))
	}
	for i, c := range b {
		b[i] = byte(lower8(uint64(c)))
	}
	return true
}
