package email

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/protocol/membudget"
	"github.com/quorumail/quorumail/protocol/mime"
)

// Message is a message to be read.
type Message struct {
	Summary *mime.Summary
	// Open gives the raw bytes. It is called at most once, and only for what the summary does not tell.
	Open func() (io.ReaderAt, error)
	// BlobID names the decoded body of the part that mime.Structure.Find finds by this path.
	BlobID func(path []int) string
	// Memory is charged for the properties and for encoding them as JSON; nil: no bound. The
	// caller gives that memory back.
	Memory *membudget.Lease
}

// Read puts the selected properties of a message into an object. Its errors are those of opening and reading the message,
// and those of Message.Memory.
func (s *Selection) Read(m Message, into map[string]any) error {
	r := &reader{Selection: s, Message: m, headers: m.Memory.Scratch(), wrappers: m.Memory.Scratch()}
	defer r.wrappers.Release()
	defer r.headers.Release()
	for _, p := range s.properties {
		value := r.property(p)
		if r.err != nil {
			return fmt.Errorf("read %s: %w", p.name, r.err)
		}
		into[p.name] = value
	}
	return nil
}

// reader reads one message, and keeps what several properties need.
type reader struct {
	*Selection
	Message

	err          error // the first one; after it the message reads as empty
	raw          io.ReaderAt
	cached, full mime.Header
	parsed       *mime.Structure
	unwrapped    io.ReaderAt // raw, and what is inside its wrappers; set with laidOut
	laidOut      *layout

	headers  membudget.Scratch // for parsing one header at a time
	wrappers membudget.Scratch

	ownFields, partFields allowance // apart, so that no part can hide who wrote the message
}

func (r *reader) property(p property) any {
	switch p.name {
	case "headers":
		return r.charged(rawFields(r.header(), &r.ownFields))
	case "preview":
		return cleanText(r.preview())
	case "hasAttachment":
		return r.hasAttachment()
	case "bodyStructure":
		return r.bodyPart(r.layout().root)
	case "textBody":
		return r.bodyParts(r.layout().text)
	case "htmlBody":
		return r.bodyParts(r.layout().html)
	case "attachments":
		return r.bodyParts(r.layout().attachments)
	case "bodyValues":
		return r.bodyValues()
	}
	return r.charged(p.header.read(r.headerWith(p.header.field), &r.ownFields))
}

// headerWith is a header that has all fields of a name: the summary's, if it can be.
func (r *reader) headerWith(field string) mime.Header {
	if len(r.Summary.OmittedFields) > 0 || !slices.ContainsFunc(mime.CachedFields, func(name string) bool { return strings.EqualFold(name, field) }) {
		return r.header()
	}
	if r.cached == nil {
		r.cached = mime.ParseHeader(r.Summary.Fields)
	}
	return r.cached
}

func (r *reader) header() mime.Header {
	if r.full == nil {
		r.full = r.headerAt(0, r.Summary.HeaderBytes)
	}
	return r.full
}

func (r *reader) headerAt(start, end int64) mime.Header {
	r.fail(r.headers.Need(mime.HeaderMemory(end - start)))
	return mime.ParseHeader(r.readAll(r.section(start, min(end, start+mime.MaxSearchedHeaderBytes))))
}

func (r *reader) layout() *layout {
	if r.laidOut == nil {
		r.laidOut = layOut(r.unwrap())
	}
	return r.laidOut
}

// structure is that of the stored bytes. It parses the message if the summary had no room for it.
func (r *reader) structure() *mime.Structure {
	if r.parsed = cmp.Or(r.parsed, r.Summary.Structure); r.parsed != nil {
		return r.parsed
	}
	r.parsed = &mime.Structure{Root: &mime.Part{}}
	r.fail(r.Memory.Grow(mime.SummarizeMemory(r.Summary.RawBytes)))
	whole, err := mime.Summarize(r.section(0, r.Summary.RawBytes))
	if r.fail(err); err == nil {
		r.parsed = whole.Structure
	}
	return r.parsed
}

// content is a part's body with its transfer encoding undone.
func (r *reader) content(p *mime.Part) io.Reader {
	return mime.DecodeTransfer(p.Encoding, r.section(p.BodyStart, p.End))
}

func (r *reader) readAll(from io.Reader) []byte {
	b, err := io.ReadAll(from)
	r.fail(err)
	return b
}

func (r *reader) fail(err error) {
	if r.err == nil {
		r.err = err
	}
}
