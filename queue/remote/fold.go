package remote

import (
	"bytes"
	"strings"

	"github.com/quorumail/quorumail/internal/compose"
	"github.com/quorumail/quorumail/protocol/mime"
)

// foldField breaks the long lines of a field where its meaning stays the same. Unlike package
// compose, it keeps all other bytes, because the author may have signed them.
func foldField(f mime.Field, repair bool) []byte {
	if len(f.Raw) <= maxLine {
		return f.Raw
	}
	folded, fits := foldLines(f.Raw, "")
	switch {
	case fits:
	case !strings.EqualFold(f.Name, "Subject"):
		// RFC 5322 §3.4, §3.6.4: white space may surround addresses, identifiers and parameters.
		folded, _ = foldLines(f.Raw, ",;>")
	case repair:
		return []byte(compose.Text(f.Name, mime.DecodeHeader(f.Value())))
	}
	return folded
}

// foldLines breaks long lines before white space, which relaxed DKIM signatures survive, or after
// one of separators outside quotes and angle brackets.
func foldLines(field []byte, separators string) (out []byte, fits bool) {
	var quoted, angled, escaped bool
	fits = true
	for line := range bytes.Lines(field) {
		text := bytes.TrimRight(line, "\r\n")
		last := len(bytes.TrimRight(text, " \t")) - 1 // no line may consist of white space
		start, at, room := 0, 0, maxLine
		for i, c := range text {
			if i > 0 && i <= last && !isBlank(text[i-1]) && !escaped &&
				(isBlank(c) || !quoted && !angled && c != ',' && strings.IndexByte(separators, text[i-1]) >= 0) {
				at = i
			}
			if i-start >= room && at > start {
				out = append(append(out, text[start:at]...), "\r\n"...)
				if start, room = at, maxLine; !isBlank(text[at]) {
					out, room = append(out, ' '), maxLine-1
				}
			}
			fits = fits && i-start < room
			quoted = quoted != (c == '"' && !escaped)
			angled = !quoted && c == '<' || angled && c != '>'
			escaped = quoted && !escaped && c == '\\'
		}
		out = append(out, line[start:]...)
	}
	return out, fits
}

func isBlank(c byte) bool { return c == ' ' || c == '\t' }
