package compose

import (
	"encoding/base64"
	"fmt"
	"mime"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/quorumail/quorumail/internal/plaintext"
)

const (
	// MaxLineBytes is the longest line, without its CRLF (RFC 5322 §2.1.1).
	MaxLineBytes = 998
	// Version is the field that declares a message as MIME (RFC 2045 §4).
	Version = "MIME-Version: 1.0\r\n"

	crlf   = "\r\n"
	foldAt = 76 // RFC 2047 §2, RFC 2045 §6.8
	// wordBytes of text make an encoded word of 64 columns.
	wordBytes = 39
	// maxQuotedBytes of text fit on a line, even if every character is escaped.
	maxQuotedBytes = 450
)

// Field returns a field whose value already has the right syntax, or "" if the value is empty. It
// folds at spaces outside quoted strings.
func Field(name, value string) string {
	if value = strings.Trim(oneLine(value), " "); value == "" {
		return ""
	}
	var words []string
	start, quoted := 0, false
	for i := 0; i < len(value); i++ {
		switch c := value[i]; {
		case c == '\\':
			i++
		case c == '"':
			quoted = !quoted
		case c == ' ' && !quoted:
			words, start = append(words, value[start:i]), i+1
		}
	}
	return fold(name, append(words, value[start:]))
}

// Line is Field for reports that programs read line by line. It folds only if it must.
func Line(name, value string) string {
	if value = strings.Trim(oneLine(value), " "); value == "" {
		return ""
	}
	return fold(name, []string{value})
}

// Text returns an unstructured field such as Subject. Readers decode it to the same text, except
// that control characters become spaces.
func Text(name, text string) string {
	text = oneLine(text)
	words := strings.Split(text, " ")
	unfoldable := func(word string) bool { return word == "" || len(name+": ")+len(word) > MaxLineBytes }
	if text != "" && (NeedsEncoding(text) || slices.ContainsFunc(words, unfoldable)) {
		words = encodeWords(text, max(12, (foldAt-len(name+": =?utf-8?b??="))/4*3))
	}
	return fold(name, words)
}

// Date returns a field with a time, or "" for the zero time.
func Date(name string, t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return Field(name, t.Format(time.RFC1123Z))
}

// fold keeps the first word beside the name if it may: some readers would add a space to the value.
func fold(name string, words []string) string {
	out, lineStart := []byte(name+":"), 0
	for i, word := range words {
		if width := len(out) - lineStart + 1 + len(word); width > foldAt {
			if word == "" {
				continue // a line must not consist of spaces
			}
			if i > 0 || width > MaxLineBytes || strings.HasPrefix(word, "=?") {
				out = append(out, crlf...)
				lineStart = len(out)
			}
		}
		for len(word) >= MaxLineBytes {
			piece := cut(word, MaxLineBytes-1, " ,")
			out, word = append(out, " "+strings.TrimRight(piece, " ")...), strings.TrimLeft(word[len(piece):], " ")
			if word != "" {
				out = append(out, crlf...)
				lineStart = len(out)
			}
		}
		out = append(append(out, ' '), word...)
	}
	return string(out) + crlf
}

// cut returns a prefix of at most maxBytes. If possible, it ends after one of the separators.
func cut(s string, maxBytes int, separators string) string {
	piece := plaintext.Truncate(s, maxBytes)
	if i := strings.LastIndexAny(piece, separators); i > 0 && len(piece) < len(s) {
		return piece[:i+1]
	}
	return piece
}

// oneLine replaces control characters and invalid UTF-8.
func oneLine(s string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsControl(r) {
			return ' '
		}
		return r
	}, s)
}

// NeedsEncoding reports whether text would be invalid or misread in a header.
func NeedsEncoding(text string) bool {
	return !plaintext.IsPrintableASCII(text) || strings.Contains(text, "=?")
}

// Encode returns text as encoded words that are valid in a phrase or a comment too (RFC 2047 §5).
func Encode(text string) string { return strings.Join(encodeWords(oneLine(text), wordBytes), " ") }

func encodeWords(text string, maxBytes int) (words []string) {
	// The Q encoding keeps a short name legible, but package mime does not encode punctuation.
	punctuation := func(r rune) bool { return r != ' ' && !unicode.IsLetter(r) && !unicode.IsDigit(r) }
	if q := mime.QEncoding.Encode("utf-8", text); q != text && len(q) <= maxBytes && !strings.ContainsFunc(text, punctuation) {
		return []string{q}
	}
	for text != "" {
		piece := cut(text, maxBytes, " ") // some readers show a space between encoded words
		words, text = append(words, "=?utf-8?b?"+base64.StdEncoding.EncodeToString([]byte(piece))+"?="), text[len(piece):]
	}
	return words
}

// Param returns a parameter of Content-Type or Content-Disposition with its leading semicolon, or
// "" if the value is empty or the name is invalid. It encodes and splits values by RFC 2231.
func Param(name, value string) string {
	switch value = oneLine(value); {
	case value == "" || !isAttribute(name):
		return ""
	case isAttribute(value) && !strings.HasSuffix(name, "name"): // scripts expect file names in quotes
		return "; " + name + "=" + value
	case !NeedsEncoding(value) && len(name)+len(value) <= maxQuotedBytes:
		return "; " + name + "=" + plaintext.Quote(value)
	}
	pieces := []string{"UTF-8''"}
	for _, r := range value {
		encoded := string(r)
		if !isAttribute(encoded) {
			encoded = "%" + strings.ReplaceAll(fmt.Sprintf("% X", encoded), " ", "%")
		}
		if len(pieces[len(pieces)-1])+len(encoded) > max(foldAt-len(name+" *99*=;"), foldAt/2) {
			pieces = append(pieces, "")
		}
		pieces[len(pieces)-1] += encoded
	}
	if len(pieces) == 1 {
		return "; " + name + "*=" + pieces[0]
	}
	for i, piece := range pieces {
		pieces[i] = fmt.Sprintf("; %s*%d*=%s", name, i, piece)
	}
	return strings.Join(pieces, "")
}

// IsToken reports whether s is a token of RFC 2045 §5.1, within the length of RFC 6838 §4.2.
func IsToken(s string) bool {
	return s != "" && len(s) <= 127 && plaintext.IsPrintableASCII(s) && !strings.ContainsAny(s, ` ()<>@,;:\"/[]?=`)
}

func isAttribute(s string) bool { return IsToken(s) && !strings.ContainsAny(s, "*'%") }
