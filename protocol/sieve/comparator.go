package sieve

import (
	"cmp"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"

	"github.com/quorumail/quorumail/protocol/mime"
)

// comparator says which texts are the same, and which comes first (RFC 4790, RFC 5051).
type comparator string

const (
	octet          comparator = "i;octet"
	asciiCasemap   comparator = "i;ascii-casemap"
	asciiNumeric   comparator = "i;ascii-numeric"
	unicodeCasemap comparator = "i;unicode-casemap"
)

func comparatorOf(n *node) comparator {
	return cmp.Or(comparator(strings.ToLower(n.text(":comparator"))), asciiCasemap)
}

// value is a text made ready for a comparator. Invariant: text and folded have as many characters.
type value struct{ text, folded string }

// value composes letters with their marks, which goes beyond the RFCs: Vietnamese keyboards send "ế" in three ways that nobody can tell apart on a screen.
// It also keeps "ba" from being found in "bá", as it would be in the decomposed form of RFC 5051.
func (c comparator) value(s string) *value {
	switch c {
	case asciiCasemap:
		s = norm.NFC.String(s)
		folded := []byte(s)
		for i, b := range folded {
			if 'a' <= b && b <= 'z' {
				folded[i] = b - 'a' + 'A'
			}
		}
		return &value{s, string(folded)}
	case unicodeCasemap:
		s = norm.NFC.String(s)
		return &value{s, strings.ToTitle(s)}
	}
	return &value{s, s}
}

// characterBytes is the length of the first character of s: an octet for all comparators but one (RFC 5228 §2.7.1).
func (c comparator) characterBytes(s string) int {
	if c == unicodeCasemap {
		_, size := utf8.DecodeRuneInString(s)
		return size
	}
	return min(1, len(s))
}

// unfolded returns the pieces of a value's text that stand where the given ones, which are in order, do in its folded form.
func (c comparator) unfolded(v *value, pieces []span) (texts []string) {
	inFolded, inText := 0, 0
	advance := func(to int) int {
		for inFolded < to {
			inFolded += c.characterBytes(v.folded[inFolded:])
			inText += c.characterBytes(v.text[inText:])
		}
		return inText
	}
	for _, p := range pieces {
		texts = append(texts, v.text[advance(p.start):advance(p.end)])
	}
	return texts
}

func (c comparator) compare(a, b *value) int {
	switch c {
	case asciiNumeric:
		return compareNumbers(a.text, b.text)
	case unicodeCasemap:
		return strings.Compare(mime.CaseMap(clip(a.text, maxFieldBytes)), mime.CaseMap(clip(b.text, maxFieldBytes)))
	}
	return strings.Compare(a.folded, b.folded)
}

// compareNumbers looks at the digits with which texts begin, however many. A text without any is greater than all numbers (RFC 4790 §9.1.1).
func compareNumbers(a, b string) int {
	digits := func(s string) string { return s[:len(s)-len(strings.TrimLeft(s, "0123456789"))] }
	if a, b = digits(a), digits(b); a == "" || b == "" {
		return cmp.Compare(len(b), len(a))
	}
	a, b = strings.TrimLeft(a, "0"), strings.TrimLeft(b, "0")
	return cmp.Or(cmp.Compare(len(a), len(b)), strings.Compare(a, b))
}
