package sieve

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/lazy"
)

// Quote writes a text as a string of Sieve (RFC 5228 §2.4.2). In a script that requires "variables" or "encoded-character", "${" keeps its meaning.
func Quote(s string) string {
	return `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\x00", "", "\r\n", "\r\n", "\r", "\r\n", "\n", "\r\n").Replace(s) + `"`
}

var encodedCharacters = lazy.Regexp(`(?i)\$\{(hex|unicode):\s*[0-9a-f][0-9a-f\s]*\}`)

// decodeCharacters replaces "${hex:40}" and "${unicode:1EA1}" (RFC 5228 §2.4.2.4).
func decodeCharacters(s string) (decoded string, err error) {
	decoded = encodedCharacters().ReplaceAllStringFunc(s, func(sequence string) string {
		kind, numbers, _ := strings.Cut(sequence[2:len(sequence)-1], ":")
		var out []byte
		for digits := range strings.FieldsSeq(numbers) {
			n, _ := strconv.ParseInt(digits, 16, 32) // too large a number gives the largest, which is no character
			switch octets := strings.EqualFold(kind, "hex"); {
			case octets && len(digits) > 2:
				return sequence
			case octets:
				out = append(out, byte(n))
			case utf8.ValidRune(rune(n)):
				out = utf8.AppendRune(out, rune(n))
			default:
				err = i18n.Errorf(nil, "sieve.invalid-character", "invalid Unicode character U+%s", digits)
			}
		}
		return string(out)
	})
	return decoded, err
}

// clip cuts a text short, between two characters.
func clip(s string, maxBytes int) string {
	if len(s) <= maxBytes {
		return s
	}
	end := maxBytes
	for end > max(0, maxBytes-utf8.UTFMax) && !utf8.RuneStart(s[end]) {
		end--
	}
	return s[:end]
}

// oneLine makes a text safe for a header field: a variable may hold anything that a sender has encoded.
func oneLine(s string) string {
	return strings.TrimSpace(strings.Join(strings.FieldsFunc(strings.ToValidUTF8(s, "\uFFFD"), unicode.IsControl), " "))
}

// plainText is a text as valid UTF-8 with CRLF and without NUL.
func plainText(s string) string {
	return strings.ReplaceAll(lineFeeds.Replace(strings.ToValidUTF8(strings.ReplaceAll(s, "\x00", ""), "\uFFFD")), "\n", "\r\n")
}

// digest names a list of texts. Digests are stored, so their form must not change.
func digest(texts ...string) string {
	h := sha256.New()
	for _, s := range texts {
		fmt.Fprintf(h, "%d:%s", len(s), s)
	}
	return hex.EncodeToString(h.Sum(nil)[:16])
}
