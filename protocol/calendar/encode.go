package calendar

import (
	"strings"
	"unicode/utf8"
)

// maxLineBytes is from RFC 5545 §3.1.
const maxLineBytes = 75

// caretEncoder follows RFC 6868 §3.
var caretEncoder = strings.NewReplacer("^", "^^", "\n", "^n", `"`, "^'")

// Encode returns the component as iCalendar text, folded and with CRLF.
func (c *Component) Encode() []byte { return c.Append(nil) }

// Append appends what Encode returns to b.
func (c *Component) Append(b []byte) []byte {
	b = appendFolded(b, "BEGIN:"+c.Name)
	for _, p := range c.Props {
		b = p.Append(b)
	}
	for _, child := range c.Children {
		b = child.Append(b)
	}
	return appendFolded(b, "END:"+c.Name)
}

// Append appends the property to b, folded and with CRLF.
func (p *Property) Append(b []byte) []byte { return appendFolded(b, p.String()) }

// String returns the content line, not folded and without a line ending.
func (p *Property) String() string {
	var line strings.Builder
	line.WriteString(p.Name)
	for _, param := range p.Params {
		line.WriteString(";" + param.Name + "=")
		for i, value := range param.Values {
			if i > 0 {
				line.WriteByte(',')
			}
			if value = caretEncoder.Replace(value); strings.ContainsAny(value, ",;:") {
				value = `"` + value + `"`
			}
			line.WriteString(value)
		}
	}
	line.WriteString(":" + p.Value)
	return line.String()
}

// appendFolded drops control characters, with which a value could begin a line of its own.
func appendFolded(b []byte, line string) []byte {
	line = withoutControls(line)
	for room := maxLineBytes; len(line) > room; room = maxLineBytes - 1 {
		for !utf8.RuneStart(line[room]) {
			room--
		}
		b, line = append(append(b, line[:room]...), "\r\n "...), line[room:]
	}
	return append(append(b, line...), "\r\n"...)
}
