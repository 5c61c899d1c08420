package mailquery

import (
	"strings"

	"github.com/quorumail/quorumail/internal/lazy"
	"github.com/quorumail/quorumail/protocol/mime"
)

var (
	// term is a phrase in quotes that match, or a word. A quote within a word, as in O'Brien, is a letter.
	term     = lazy.Regexp(`"((?:\\.|[^"\\])*)"|'((?:\\.|[^'\\])*)'|([^\s\p{Z}]+)`)
	unescape = strings.NewReplacer(`\"`, `"`, `\'`, `'`, `\\`, `\`)
)

// terms are the words and phrases of a text, all of which must be found (RFC 8621 §4.4.1).
// A word also finds the longer words that begin with it, unless it is in quotes.
func terms(text string) (patterns []*mime.Pattern) {
	for _, m := range term().FindAllStringSubmatch(text, -1) {
		anchor := mime.WordStart
		if m[3] == "" {
			anchor = mime.WholeWords
		}
		if p := mime.NewAnchoredPattern(unescape.Replace(m[1]+m[2])+m[3], anchor); !p.Empty() {
			patterns = append(patterns, p)
		}
	}
	return patterns
}
