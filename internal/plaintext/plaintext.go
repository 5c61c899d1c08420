package plaintext

import (
	"strings"
	"unicode/utf8"
)

// IsASCII reports whether s has only 7-bit bytes.
func IsASCII[S string | []byte](s S) bool {
	for i := range len(s) {
		if s[i] >= utf8.RuneSelf {
			return false
		}
	}
	return true
}

// IsPrintableASCII reports whether s has only spaces and visible ASCII characters.
func IsPrintableASCII(s string) bool {
	return !strings.ContainsFunc(s, func(r rune) bool { return r < ' ' || r > '~' })
}

// ReplaceControls replaces each ASCII control character, including CR, LF and tab. If with is
// negative, they are dropped.
func ReplaceControls(s string, with rune) string {
	return strings.Map(func(r rune) rune {
		if r < ' ' || r == 0x7f {
			return with
		}
		return r
	}, s)
}

// ToPrintableASCII replaces each character that IsPrintableASCII rejects with a question mark.
func ToPrintableASCII(s string) string {
	return strings.Map(func(r rune) rune {
		if r < ' ' || r > '~' {
			return '?'
		}
		return r
	}, s)
}

// Quote returns s as a quoted string of RFC 5322 §3.2.4.
func Quote(s string) string {
	return `"` + strings.ReplaceAll(strings.ReplaceAll(s, `\`, `\\`), `"`, `\"`) + `"`
}

// Truncate shortens s to at most maxBytes without splitting a character.
func Truncate(s string, maxBytes int) string {
	if len(s) <= maxBytes {
		return s
	}
	for maxBytes > 0 && !utf8.RuneStart(s[maxBytes]) {
		maxBytes--
	}
	return s[:max(maxBytes, 0)]
}

// UpperFirst capitalizes the first byte of s if it is an ASCII letter.
func UpperFirst(s string) string {
	if s != "" && 'a' <= s[0] && s[0] <= 'z' {
		return string(s[0]-'a'+'A') + s[1:]
	}
	return s
}
