package mime

import (
	"bytes"
	"unicode"
	"unicode/utf8"
)

// Anchor says where in a word a Pattern may match.
type Anchor int

// The anchors. IMAP SEARCH requires Anywhere (RFC 9051 §6.4.4).
const (
	Anywhere   Anchor = iota // also within a word
	WordStart                // a match begins where a word begins
	WholeWords               // a match also ends where a word ends
)

// NewAnchoredPattern is NewPattern for a pattern that matches only at word boundaries.
func NewAnchoredPattern(text string, anchor Anchor) *Pattern {
	p := NewPattern(text)
	if !p.Empty() {
		p.anchor = anchor
	}
	return p
}

// Anchor returns where in a word the pattern may match.
func (p *Pattern) Anchor() Anchor { return p.anchor }

// Allows reports whether text[start:end] lies at the word boundaries that the anchor requires.
func (a Anchor) Allows(text []byte, start, end int) bool {
	return a == Anywhere || boundaryAt(text, start) && (a == WordStart || boundaryAt(text, end))
}

func boundaryAt(text []byte, i int) bool {
	before, _ := utf8.DecodeLastRune(text[:i])
	after, _ := utf8.DecodeRune(text[i:])
	return IsWordBoundary(before, after)
}

// IsWordBoundary reports whether a word can begin or end between two characters. A word is a run of
// letters or a run of digits, so "HD2026_final" has three. In scripts that join their words without
// spaces, a word can begin anywhere.
func IsWordBoundary(before, after rune) bool {
	if IsDiacritic(after) {
		return false
	}
	kind := wordKindOf(before)
	return kind == notInWord || kind != wordKindOf(after)
}

type wordKind int

const (
	notInWord wordKind = iota
	letters
	digits
)

var unspacedScripts = []*unicode.RangeTable{unicode.Han, unicode.Hiragana, unicode.Katakana, unicode.Hangul,
	unicode.Thai, unicode.Lao, unicode.Khmer, unicode.Myanmar, unicode.Tibetan}

// firstUnspaced is the first character of these scripts.
const firstUnspaced = 0x0E00

func wordKindOf(r rune) wordKind {
	switch {
	case unicode.IsDigit(r):
		return digits
	case r >= firstUnspaced && unicode.In(r, unspacedScripts...):
		return notInWord
	case unicode.IsLetter(r) || unicode.IsMark(r):
		return letters
	}
	return notInWord
}

// window says which ends of a text are cuts in a longer one. A word boundary next to a cut is unknown.
type window struct{ cutBefore, cutAfter bool }

// anchoredIn is inFolded for a pattern with an anchor.
func (p *Pattern) anchoredIn(text []byte, w window) bool {
	if !p.mayBeIn(text) {
		return false
	}
	start := 0
	if w.cutBefore {
		start = utf8.UTFMax
	}
	for ; start < len(text); start++ {
		n := len(p.plain)
		if p.pieces == nil {
			skipped := bytes.Index(text[start:], []byte(p.plain))
			if skipped < 0 {
				return false
			}
			start += skipped
		} else if n = matchPieces(text[start:], p.pieces); n < 0 || !utf8.RuneStart(text[start]) {
			continue
		}
		if undecided := w.cutAfter && p.anchor == WholeWords && start+n == len(text); !undecided && p.anchor.Allows(text, start, start+n) {
			return true
		}
	}
	return false
}
