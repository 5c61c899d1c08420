package dav

import (
	"net/url"
	"strings"
	"unicode/utf8"
)

// Name is the name of an XML element, and so of a property, a report or a precondition.
type Name struct{ Space, Local string }

// Namespace is an XML namespace.
type Namespace string

// The namespaces that a response declares at its root.
const (
	WebDAV         Namespace = "DAV:"
	CalDAV         Namespace = "urn:ietf:params:xml:ns:caldav"
	CardDAV        Namespace = "urn:ietf:params:xml:ns:carddav"
	CalendarServer Namespace = "http://calendarserver.org/ns/"
	AppleCalendar  Namespace = "http://apple.com/ns/ical/"
)

const declarations = ` xmlns:D="` + string(WebDAV) + `" xmlns:C="` + string(CalDAV) + `" xmlns:CR="` + string(CardDAV) +
	`" xmlns:CS="` + string(CalendarServer) + `" xmlns:A="` + string(AppleCalendar) + `"`

// Name returns a name in the namespace.
func (ns Namespace) Name(local string) Name { return Name{string(ns), local} }

// String returns the name as "{namespace}local".
func (n Name) String() string { return "{" + n.Space + "}" + n.Local }

// ParseName is the inverse of Name.String.
func ParseName(text string) (n Name, ok bool) {
	end := strings.LastIndexByte(text, '}')
	if end < 0 || text[0] != '{' {
		return n, false
	}
	return Name{text[1:end], text[end+1:]}, true
}

func (n Name) prefix() string {
	switch Namespace(n.Space) {
	case WebDAV:
		return "D:"
	case CalDAV:
		return "C:"
	case CardDAV:
		return "CR:"
	case CalendarServer:
		return "CS:"
	case AppleCalendar:
		return "A:"
	}
	return ""
}

// XML is well-formed content of an element. It may use the prefixes that Document declares.
type XML string

// Text returns character data.
func Text[T ~string | ~[]byte](text T) XML {
	return XML(appendEscaped(make([]byte, 0, len(text)+len(text)/4), string(text), false))
}

// Href returns a DAV:href with a URI.
func Href(uri string) XML { return WebDAV.Name("href").With(Text(uri)) }

// With returns an element that has the name and some content.
func (n Name) With(content ...XML) XML { return XML(n.appendElement(nil, nil, content...)) }

// WithAttributes returns an empty element. Names and values of its attributes alternate.
func (n Name) WithAttributes(attributes ...string) XML { return XML(n.appendElement(nil, attributes)) }

// Document returns an XML document whose root has the name, which must be in one of this package's
// namespaces.
func (n Name) Document(content ...XML) []byte {
	b := n.appendRoot(nil)
	for _, c := range content {
		b = append(b, c...)
	}
	return append(n.appendEnd(b), '\n')
}

func (n Name) appendRoot(b []byte) []byte {
	return append(b, `<?xml version="1.0" encoding="utf-8"?>`+"\n<"+n.prefix()+n.Local+declarations+">"...)
}

func (n Name) appendEnd(b []byte) []byte {
	return append(append(append(append(b, "</"...), n.prefix()...), n.Local...), '>')
}

func (n Name) appendElement(b []byte, attributes []string, content ...XML) []byte {
	prefix := n.prefix()
	b = append(append(append(b, '<'), prefix...), n.Local...)
	if prefix == "" {
		b = appendAttribute(b, "xmlns", n.Space)
	}
	for i := 0; i+1 < len(attributes); i += 2 {
		b = appendAttribute(b, attributes[i], attributes[i+1])
	}
	b = append(b, '>')
	start := len(b)
	for _, c := range content {
		b = append(b, c...)
	}
	if len(b) == start {
		return append(b[:start-1], "/>"...)
	}
	return n.appendEnd(b)
}

func appendAttribute(b []byte, name, value string) []byte {
	b = append(append(append(b, ' '), name...), `="`...)
	return append(appendEscaped(b, value, true), '"')
}

// appendEscaped escapes CR too, which a parser would otherwise drop from the line endings of an
// event. It replaces characters that XML cannot carry.
func appendEscaped(b []byte, text string, inAttribute bool) []byte {
	done := 0
	for i, r := range text {
		var escaped string
		switch {
		case r > '>' && r < utf8.RuneError:
			continue
		case r == '&':
			escaped = "&amp;"
		case r == '<':
			escaped = "&lt;"
		case r == '>':
			escaped = "&gt;"
		case r == '\r':
			escaped = "&#13;"
		case r == '"' && inAttribute:
			escaped = "&quot;"
		case r == '\n' && inAttribute:
			escaped = "&#10;"
		case r == '\t' && inAttribute:
			escaped = "&#9;"
		case r < ' ' && r != '\n' && r != '\t', r >= utf8.RuneError && r <= 0xFFFF:
			escaped = string(utf8.RuneError)
		default:
			continue
		}
		_, size := utf8.DecodeRuneInString(text[i:])
		b, done = append(append(b, text[done:i]...), escaped...), i+size
	}
	return append(b, text[done:]...)
}

// Segments returns the decoded segments of the path in a URI reference, without empty ones.
func Segments(href string) (segments []string, ok bool) {
	path, _, _ := strings.Cut(href, "?")
	if scheme, rest, found := strings.Cut(path, "://"); found && !strings.Contains(scheme, "/") {
		_, path, _ = strings.Cut(rest, "/")
	}
	for segment := range strings.SplitSeq(path, "/") {
		decoded, err := url.PathUnescape(segment)
		if err != nil {
			return nil, false
		} else if decoded != "" {
			segments = append(segments, decoded)
		}
	}
	return segments, true
}
