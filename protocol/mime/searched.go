package mime

// MaxSearchedHeaderBytes is how much of one header a search looks at.
const MaxSearchedHeaderBytes = 1 << 20

// SearchedHeader is a header that a search in a message's text looks at.
type SearchedHeader struct {
	Span
	// InBody: it is a nested message's, and counts as a part of the body. The others are the message's own and those of its parts.
	InBody bool
}

// SearchedHeaders are the headers that a search for TEXT looks at, the message's own first; one for BODY looks at those that are InBody (RFC 9051 §6.4.4).
func (s *Structure) SearchedHeaders() []SearchedHeader {
	var out []SearchedHeader
	nested := map[*Part]bool{}
	s.Walk(func(p *Part) {
		if p.Message != nil {
			nested[p.Message.Root] = true
		}
		if p.BodyStart > p.HeaderStart {
			out = append(out, SearchedHeader{Span{p.HeaderStart, min(p.BodyStart, p.HeaderStart+MaxSearchedHeaderBytes)}, nested[p]})
		}
		// The header that a bounce returns is also a text part, but there its words stay encoded.
		if (p.Subtype == "rfc822-headers" || p.Subtype == "global-headers") && p.identity() {
			out = append(out, SearchedHeader{Span{p.BodyStart, min(p.End, p.BodyStart+MaxHeaderBytes)}, true})
		}
	})
	return out
}

// HeaderTexts calls f for each text that a search for TEXT looks at in a raw header, until f answers false: the name and the value of each field, as in
// SearchedValues.
func HeaderTexts(raw []byte, f func(text string) (more bool)) {
	for len(raw) > 0 {
		n := fieldLen(raw)
		if isBlankLine(raw[:n]) {
			return
		}
		field := Field{Name: fieldName(raw[:n]), Raw: raw[:n]}
		raw = raw[n:]
		value := field.Value()
		if field.Name == "" { // a broken line
			value = unfold(field.Raw)
		}
		for _, v := range SearchedValues(field.Name, value) {
			if !f(field.Name + ": " + v) {
				return
			}
		}
	}
}
