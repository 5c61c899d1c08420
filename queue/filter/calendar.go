package filter

import (
	"bytes"
	"cmp"
	"context"
	"io"
	"net/url"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/protocol/calendar"
	"github.com/quorumail/quorumail/protocol/mime"
)

const (
	// MaxCalendarBytes bounds a calendar part whose inline files are checked. A larger one is an
	// ordinary file: it never changes a calendar.
	MaxCalendarBytes = 1 << 20
	// maxCalendarsBytes and maxInlineFiles bound that work for one message.
	maxCalendarsBytes, maxInlineFiles = 4 * MaxCalendarBytes, 1000
	// inlineOffset is where the contents of calendars are read, beyond the end of any message.
	inlineOffset = 1 << 50
)

// calendars has the files and texts inside the calendar parts of a message (RFC 5545 §3.8.1.1).
type calendars struct {
	message io.ReaderAt
	data    []byte
	files   []*mime.Part
	cut     bool
}

// ReadAt implements io.ReaderAt, for the message and for what its calendars contain.
func (c *calendars) ReadAt(p []byte, off int64) (int, error) {
	if off < inlineOffset {
		return c.message.ReadAt(p, off)
	}
	return bytes.NewReader(c.data).ReadAt(p, off-inlineOffset)
}

// open turns each calendar part into a multipart of its unfolded text, its files and itself.
func (c *calendars) open(st *mime.Structure) error {
	var parts []*mime.Part
	st.Walk(func(p *mime.Part) {
		if !p.IsMultipart() && p.Message == nil && (p.Subtype == "calendar" || p.Subtype == "ics" || hasEnding(p.FileName(), []string{"ics"})) {
			parts = append(parts, p)
		}
	})
	left := maxCalendarsBytes
	for _, p := range parts {
		raw, err := io.ReadAll(io.LimitReader(mime.DecodeTransfer(p.Encoding, io.NewSectionReader(c, p.BodyStart, p.Size())), MaxCalendarBytes+1))
		if err != nil {
			return err
		} else if len(raw) > MaxCalendarBytes {
			continue
		}
		if left -= len(raw); left < 0 {
			c.cut = true
			break
		}
		roots, _ := calendar.ParseAll(CalendarText(p, raw)) // what cannot be read changes no calendar
		var text strings.Builder
		original, first := *p, len(c.files)
		c.collect(roots, &text)
		unfolded := c.add(mime.Part{Type: "text", Subtype: "plain", Params: []mime.Param{{Name: "charset", Value: "utf-8"}}}, text.String())
		*p = mime.Part{Type: "multipart", Subtype: "mixed", Parts: slices.Concat([]*mime.Part{&unfolded, &original}, c.files[first:])}
	}
	return nil
}

// CalendarText converts the decoded body of a calendar part from its charset. UTF-8 stays as it is: a
// character may be whole only after the lines are unfolded.
func CalendarText(p *mime.Part, raw []byte) []byte {
	if charset := strings.ToLower(p.Param("charset")); !slices.Contains([]string{"", "us-ascii", "utf-8"}, charset) {
		return []byte(mime.DecodeCharset(charset, raw))
	}
	return raw
}

func (c *calendars) add(p mime.Part, body string) mime.Part {
	p.BodyStart = inlineOffset + int64(len(c.data))
	p.HeaderStart, p.End, c.data = p.BodyStart, p.BodyStart+int64(len(body)), append(c.data, body...)
	return p
}

func (c *calendars) collect(components []*calendar.Component, text *strings.Builder) {
	for _, component := range components {
		for _, p := range component.Props {
			if body, encoding := inlineData(p); encoding != "" {
				c.addFile(p, c.add(mime.Part{Type: "application", Subtype: "octet-stream", Encoding: encoding}, body))
			} else {
				text.WriteString(p.Text() + "\n")
			}
		}
		c.collect(component.Children, text)
	}
}

// addFile lists a file under each of its names, because clients read different parameters.
func (c *calendars) addFile(p *calendar.Property, file mime.Part) {
	var names []string
	for _, param := range p.Params {
		if strings.HasSuffix(param.Name, "NAME") || strings.HasSuffix(param.Name, "LABEL") {
			names = append(names, param.Values...)
		}
	}
	if len(names) == 0 {
		names = []string{"attachment"}
	}
	const maxNames = 8 // the file is read once for each
	if len(names) > maxNames || len(c.files)+len(names) > maxInlineFiles {
		c.cut = true
		return
	}
	for _, name := range names {
		named := file
		named.Params = []mime.Param{{Name: "name", Value: name}}
		c.files = append(c.files, &named)
	}
}

// inlineData returns the file in a binary value or a data URL, with its transfer encoding.
// That is empty for other properties.
func inlineData(p *calendar.Property) (body, encoding string) {
	if strings.EqualFold(p.Param("ENCODING"), "BASE64") || strings.EqualFold(p.Param("VALUE"), "BINARY") {
		return p.Value, "base64"
	}
	head, body, _ := strings.Cut(p.Value, ",")
	if head = strings.ToLower(strings.TrimSpace(head)); p.Name != "ATTACH" && p.Name != "IMAGE" || !strings.HasPrefix(head, "data:") {
		return "", ""
	}
	decoded, _ := url.PathUnescape(body) // otherwise it is checked as it is
	if strings.HasSuffix(head, "base64") {
		return cmp.Or(decoded, body), "base64"
	}
	return cmp.Or(decoded, body), "binary"
}

// CalendarFiles calls look with each decoded file inside the message's calendar parts, until it fails
// or returns false. cut reports that there are more than the limits allow.
func (m *Message) CalendarFiles(ctx context.Context, look func(io.Reader) (more bool, err error)) (cut bool, err error) {
	c := &content{m: m}
	defer c.close()
	if _, err := c.structure(ctx); err != nil {
		return false, err
	}
	return c.calendars.cut, c.bodies(c.calendars.files, func(p *mime.Part, body io.Reader) error {
		if more, err := look(mime.DecodeTransfer(p.Encoding, body)); err != nil || !more {
			return cmp.Or(err, errEnough)
		}
		return nil
	})
}
