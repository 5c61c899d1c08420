package footer

import "strings"

// readPlain divides plain text into lines.
func readPlain(s string) (doc document) {
	offset := 0
	for raw := range strings.Lines(s) {
		offset += len(raw)
		// RFC 3676 §4.5: a line is quoted only if ">" is its first character.
		if !doc.add(line{text: raw, quoted: raw[0] == '>', after: offset}) {
			break
		}
	}
	return doc
}

// plainInsertion returns the footers as they go into plain text, set off by empty lines.
func plainInsertion(footers []Footer, t *text, at int) string {
	var b strings.Builder
	if at == atEnd || at > 0 && t.window[at-1] != '\n' {
		b.WriteString(crlf)
	}
	flowed := strings.EqualFold(t.part.Param("format"), "flowed")
	for i, f := range footers {
		if at != 0 || i > 0 {
			b.WriteString(crlf) // in flowed text this also ends a paragraph that was left open
		}
		for s := range strings.SplitSeq(f.Text, "\n") {
			if flowed {
				s = fixedLine(s)
			}
			b.WriteString(s + crlf)
		}
	}
	if at != atEnd && at < len(t.window) && t.window[at] != '\r' && t.window[at] != '\n' {
		b.WriteString(crlf)
	}
	return b.String()
}

// fixedLine returns a line of format=flowed that readers neither join with the next one nor take
// for a quotation.
func fixedLine(s string) string {
	if s != "-- " { // RFC 3676 §4.3
		s = strings.TrimRight(s, " ") // §4.2
	}
	if strings.HasPrefix(s, " ") || strings.HasPrefix(s, ">") || strings.HasPrefix(s, "From ") {
		return " " + s // §4.4
	}
	return s
}
