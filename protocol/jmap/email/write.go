package email

import (
	"bufio"
	"cmp"
	"crypto/rand"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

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
			h[key] = givenField{text: fold(name, []string{value})}
		}
	}
	w := &writer{out: bufio.NewWriterSize(to, 32<<10), draft: d, open: from.Open}
	w.header(h)
	if err := w.part(d.root); err != nil {
		return err
	}
	return w.out.Flush()
}

// writer writes one message.
type writer struct {
	out        *bufio.Writer
	draft      *Draft
	open       func(blobID string) (io.ReadCloser, error)
	multiparts int
}

func (w *writer) print(texts ...string) {
	for _, s := range texts {
		_, _ = w.out.WriteString(s) // the error stays, and Flush returns it
	}
}

// firstFields stand on top in this order. The others follow by name.
var firstFields = []string{"date", "from", "sender", "reply-to", "to", "cc", "bcc", "subject", "message-id", "in-reply-to", "references"}

func (w *writer) header(h header) {
	for _, name := range firstFields {
		w.print(h[name].text)
	}
	for _, name := range slices.Sorted(maps.Keys(h)) {
		if !slices.Contains(firstFields, name) {
			w.print(h[name].text)
		}
	}
}

func (w *writer) part(p *draftPart) error {
	w.header(p.header)
	if len(p.children) == 0 {
		w.print(p.contentType(""))
		return w.leaf(p)
	}
	w.multiparts++
	boundary := fmt.Sprintf("%s_%03d", w.draft.boundary, w.multiparts)
	w.print(p.contentType(boundary))
	for _, child := range p.children {
		w.print("\r\n--", boundary, "\r\n")
		if err := w.part(child); err != nil {
			return err
		}
	}
	w.print("\r\n--", boundary, "--\r\n")
	return nil
}

func (p *draftPart) contentType(boundary string) string {
	params := append([]mime.Param{{Name: "boundary", Value: boundary}, {Name: "charset", Value: p.charset}}, p.params...)
	if p.mediaType == "multipart/related" && !slices.ContainsFunc(params, func(q mime.Param) bool { return q.Name == "type" }) {
		params = append(params, mime.Param{Name: "type", Value: p.children[0].mediaType}) // RFC 2387 §3.1
	}
	words := []string{p.mediaType}
	for _, q := range params {
		if q.Value != "" {
			words = append(words, parameter(q.Name, q.Value)...)
		}
	}
	switch {
	case needsEncoding(p.name):
		// RFC 2047 §5 forbids encoded-words here, but Outlook writes names so, and its older versions read no others. Content-Disposition has the
		// standard form.
		words = append(words, `name="`+strings.Join(encodedWords(p.name), "\r\n ")+`"`)
	case p.name != "":
		words = append(words, parameter("name", p.name)...)
	}
	return fold("Content-Type", separated(words, ";"))
}
