package mailsearch

import (
	"context"
	"io"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/blob"
	"github.com/quorumail/quorumail/store/bodywait"
	"github.com/quorumail/quorumail/store/storepb"
)

// The bounds of a message as plain text.
const (
	maxHeaderBytes = 64 << 10
	maxTextBytes   = 512 << 10
	maxAttachments = 200
)

// ErrLost is returned for a message whose body the cluster no longer has.
var ErrLost = i18n.Errorf(store.ErrNotFound, "archive.body-lost", "the body of this message is lost (see: quorumail archive verify)")

// message reads as little of a stored message as its callers need.
type message struct {
	store   Store
	email   *storepb.Email // nil: lost
	summary *mime.Summary
	body    blob.Reader
	err     error // why something could not be read
}

func (s *scan) load(id store.EmailID) (m *message, err error) {
	m = &message{store: s.store}
	if id == 0 {
		m.err = ErrLost
		return m, nil
	}
	m.email, err = s.v.Email(id)
	return m, err
}

func (m *message) close() {
	if m.body != nil {
		_ = m.body.Close() // it was only read
	}
}

// open reports whether m.body can be read.
func (m *message) open(ctx context.Context) bool {
	if m.body == nil && m.err == nil {
		m.body, m.err = bodywait.Open(ctx, nil, m.store.OpenBody, store.BodyID(m.email.BodyId))
	}
	return m.err == nil
}

// fields returns the values of the header fields of a name.
func (m *message) fields(ctx context.Context, name string) []string {
	if m.summary == nil && m.email != nil {
		m.summary, _ = mime.UnmarshalHead(m.email.Summary) // without one, the body is read
	}
	if m.summary != nil {
		if values, known := m.summary.FieldValues(name); known {
			return values
		}
	}
	if !m.open(ctx) {
		return nil
	}
	var header mime.Header
	header, m.err = mime.ReadHeader(io.NewSectionReader(m.body, 0, min(m.body.Size(), mime.MaxSearchedHeaderBytes)))
	return header.Values(name)
}

// parse reports whether m.body can be read, and m.summary has its structure.
func (m *message) parse(ctx context.Context) bool {
	if !m.open(ctx) {
		return false
	}
	summary, err := mime.UnmarshalSummary(m.email.Summary)
	if err != nil || summary.Structure == nil {
		summary, m.err = mime.Summarize(io.NewSectionReader(m.body, 0, m.body.Size()))
	}
	m.summary = summary
	return m.err == nil
}

func (m *message) contains(ctx context.Context, s *mime.Searcher) (found bool) {
	if m.parse(ctx) {
		found, m.err = s.Find(m.summary.Structure, m.body)
	}
	return found
}

// Open returns the bytes of a hit's message, or ErrLost.
func (s *Searcher) Open(ctx context.Context, hit *Hit) (blob.Reader, error) {
	if hit.Email == nil {
		return nil, ErrLost
	}
	return s.store.OpenBody(ctx, store.BodyID(hit.Email.BodyId))
}

// Text returns a hit's message as plain text. It has all text parts, since alternatives can differ.
func (s *Searcher) Text(ctx context.Context, hit *Hit) (out admin.MailText, err error) {
	if hit.Email == nil {
		return out, ErrLost
	}
	release, err := s.acquire(ctx)
	if err != nil {
		return out, err
	}
	defer release()
	m := &message{store: s.store, email: hit.Email}
	defer m.close()
	if !m.parse(ctx) {
		return out, m.err
	}
	header, err := io.ReadAll(io.NewSectionReader(m.body, 0, min(m.summary.HeaderBytes, maxHeaderBytes)))
	if err != nil {
		return out, err
	}
	text, err := m.text()
	return admin.MailText{FoundMail: hit.FoundMail, Header: readable(string(header)), Text: readable(text),
		Truncated: len(text) >= maxTextBytes || m.summary.HeaderBytes > maxHeaderBytes, Attachments: m.attachments()}, err
}

func (m *message) text() (string, error) {
	var text strings.Builder
	for i, p := range m.summary.Structure.TextParts() {
		if text.Len() >= maxTextBytes {
			break
		}
		if i > 0 {
			text.WriteString("\n----- " + p.Type + "/" + p.Subtype + " -----\n")
		}
		part := mime.DecodePart(p, io.NewSectionReader(m.body, p.BodyStart, p.Size()))
		if _, err := io.Copy(&text, io.LimitReader(part, int64(maxTextBytes-text.Len()))); err != nil {
			return "", err
		}
	}
	return text.String(), nil
}

func (m *message) attachments() (names []string) {
	m.summary.Structure.Walk(func(p *mime.Part) {
		name := p.FileName()
		if name == "" && p.Type != "text" && !p.IsMultipart() {
			name = p.Type + "/" + p.Subtype
		}
		if name != "" && len(names) < maxAttachments {
			names = append(names, name)
		}
	})
	return names
}

func readable(text string) string {
	return strings.ToValidUTF8(strings.ReplaceAll(text, "\r\n", "\n"), "\uFFFD")
}
