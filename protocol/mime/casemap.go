package mime

import (
	"strings"
	"sync"
	"unicode"

	"golang.org/x/text/unicode/norm"
)

// CaseMap returns the bytes by which IMAP sorts a text (RFC 5051, i;unicode-casemap): letters in title case, taken apart into base letters and marks. So
// all spellings of a word stand together, and those with marks behind those without.
func CaseMap(s string) string {
	if isASCII(s) {
		return strings.ToUpper(s)
	}
	table := caseMapTable()
	out := make([]byte, 0, 256)
	lastRune, lastMapped := 0, 0 // where the previous character begins in s and in out
	for i, r := range s {
		if int(r) >= len(table) || table[r] == "" {
			// A combining mark may have to move in front of the previous character's marks.
			return string(out[:lastMapped]) + caseMapAny(s[lastRune:])
		}
		lastRune, lastMapped = i, len(out)
		if mapped := table[r]; len(mapped) == 1 {
			out = append(out, mapped[0])
		} else {
			out = append(out, mapped...)
		}
	}
	return string(out)
}

func caseMapAny(s string) string {
	return norm.NFKD.String(strings.Map(unicode.ToTitle, strings.ToValidUTF8(s, "\uFFFD")))
}

// caseMapTable maps the characters of alphabetic scripts and the common punctuation. It has "" for
// those whose normalisation depends on the text before them.
var caseMapTable = sync.OnceValue(func() []string {
	table := make([]string, 0x2100)
	for r := range table {
		title := string(unicode.ToTitle(rune(r)))
		if mapped := norm.NFKD.String(title); norm.NFKD.PropertiesString(mapped).BoundaryBefore() && norm.NFKD.PropertiesString(title).BoundaryBefore() {
			table[r] = mapped
		}
	}
	return table
})
