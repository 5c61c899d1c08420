package plaintext

import (
	"strings"
	"unicode"
)

// ReplaceInvisible replaces control characters, formatting characters and invalid UTF-8 with a
// question mark. Such characters could control a terminal, or reorder a line on a screen.
func ReplaceInvisible(s string) string {
	return strings.Map(func(r rune) rune {
		if r == unicode.ReplacementChar || unicode.In(r, unicode.Cc, unicode.Cf, unicode.Zl, unicode.Zp) {
			return '?'
		}
		return r
	}, s)
}
