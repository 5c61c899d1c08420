package mime

import (
	"io"
	"strings"
)

// DecodePart returns the text of a part in UTF-8 for search, given its raw body: the transfer encoding undone, the charset
// converted, HTML reduced to its text. For parts that are no text only the transfer encoding is undone.
func DecodePart(p *Part, r io.Reader) io.Reader {
	r = DecodeTransfer(p.Encoding, r)
	if !p.hasText() {
		return r
	}
	r, _ = DecodeText(p, r)
	if p.Subtype == "html" {
		r = newHTMLText(r)
	}
	return r
}

// hasText reports whether a part is text, or a report such as message/delivery-status. A search
// may skip only other types (RFC 3501 §6.4.4).
func (p *Part) hasText() bool { return p.Type == "text" || p.Type == "message" && p.Message == nil }

// TextParts returns the leaves whose text a search in the body looks at, in order, those of nested messages
// included.
func (s *Structure) TextParts() []*Part {
	var out []*Part
	s.Walk(func(p *Part) {
		if p.hasText() {
			out = append(out, p)
		}
	})
	return out
}

// Walk calls f for all parts, each before its children. The root of a nested message counts as a child of its part.
func (s *Structure) Walk(f func(*Part)) {
	if s.Root != nil {
		s.Root.walk(f)
	}
}

func (p *Part) walk(f func(*Part)) {
	f(p)
	for _, c := range p.Parts {
		c.walk(f)
	}
	if p.Message != nil {
		p.Message.Root.walk(f)
	}
}

// fileNameFields are those that name an attachment.
var fileNameFields = []string{"content-disposition", "content-type"}

func params(value string) []Param {
	_, list := ParseValue(value)
	return list
}

// addressFields are those whose values are lists of addresses.
var addressFields = []string{"from", "to", "cc", "bcc", "sender", "reply-to"}

// SearchedValues are the texts that a search in a header field looks at, given its unfolded value: the value with its encoded-words decoded; where
// comments, quotes or blanks may stand within addresses, each address without them; and names of files that are encoded in another way (RFC 2231).
func SearchedValues(name, value string) []string {
	texts := []string{DecodeHeader(value)}
	if strings.Contains(value, "*") && containsName(fileNameFields, name) {
		for _, p := range params(value) {
			if p.Name == "filename" || p.Name == "name" {
				texts = append(texts, DecodeHeader(p.Value))
			}
		}
		return texts
	}
	if !strings.ContainsAny(value, `("\\`) && !strings.Contains(value, " @") && !strings.Contains(value, "@ ") || !containsName(addressFields, name) {
		return texts
	}
	for _, a := range ParseAddressList(value) {
		if a.Kind == Mailbox && a.Host != "" {
			texts = append(texts, DecodeHeader(a.Name)+" <"+a.Mailbox+"@"+a.Host+">")
		}
	}
	return texts
}
