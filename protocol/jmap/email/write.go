package email

import (
	"cmp"
	"crypto/rand"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/internal/compose"
	"github.com/quorumail/quorumail/protocol/mime"
)

// Source is what a draft needs besides its properties to become a message.
type Source struct {
	Now    time.Time // the Date of a draft without one
	Domain string    // the right side of the Message-ID of a draft without one
	// Open reads a blob. An attached message is read twice.
	Open func(blobID string) (io.ReadCloser, error)
}

// Write writes the message. With a messageId and a sentAt, the same properties give the same bytes. Its errors are those of to and of the blobs.
func (d *Draft) Write(to io.Writer, from Source) error {
	h := maps.Clone(d.header)
	id := addrSpec(rand.Text() + "@" + cmp.Or(from.Domain, "localhost"))
	for name, value := range map[string]string{"Date": from.Now.Format(time.RFC1123Z), "Message-ID": "<" + id + ">", "MIME-Version": "1.0"} {
		if key := strings.ToLower(name); h[key].text == "" && d.root.header[key].text == "" {
			h[key] = givenField{text: compose.Field(name, value)}
		}
	}
	root := d.root.part(from)
	root.Header = h.text() + root.Header
	return root.Write(to)
}

// firstFields stand on top in this order. The others follow by name.
var firstFields = []string{"date", "from", "sender", "reply-to", "to", "cc", "bcc", "subject", "message-id", "in-reply-to", "references"}

func (h header) text() string {
	var b strings.Builder
	for _, name := range firstFields {
		b.WriteString(h[name].text)
	}
	for _, name := range slices.Sorted(maps.Keys(h)) {
		if !slices.Contains(firstFields, name) {
			b.WriteString(h[name].text)
		}
	}
	return b.String()
}

// part keeps a file byte for byte, and a text readable.
func (p *draftPart) part(from Source) compose.Part {
	out := compose.Part{Header: p.header.text(), Type: p.contentType()}
	for _, child := range p.children {
		out.Parts = append(out.Parts, child.part(from))
	}
	if p.blobID != "" {
		out.Open = func() (io.ReadCloser, error) { return from.Open(p.blobID) }
		if !strings.HasPrefix(p.mediaType, "message/") {
			out.Encoding = compose.Base64
		}
	} else if len(p.children) == 0 {
		out.Open = compose.Lines(p.text)
	}
	return out
}

func (p *draftPart) contentType() string {
	value := p.mediaType + compose.Param("charset", p.charset)
	for _, q := range p.params {
		value += compose.Param(q.Name, q.Value)
	}
	if p.mediaType == "multipart/related" && !slices.ContainsFunc(p.params, func(q mime.Param) bool { return q.Name == "type" }) {
		value += compose.Param("type", p.children[0].mediaType) // RFC 2387 §3.1
	}
	return value + compose.Param("name", p.name)
}
