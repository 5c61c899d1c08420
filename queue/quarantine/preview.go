package quarantine

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"strings"

	"github.com/quorumail/quorumail/internal/plaintext"
	"github.com/quorumail/quorumail/protocol/jmap/email"
	"github.com/quorumail/quorumail/protocol/membudget"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/blob"
	"github.com/quorumail/quorumail/store/state"
)

// Preview is what may be shown of a quarantined message. It has no blob IDs, so attachments cannot
// be downloaded. All of it comes from the sender: the reader must sanitize HTML and escape the rest.
type Preview struct {
	Header      []PreviewField `json:"header"`
	Body        []PreviewText  `json:"body"` // HTML where the message has it, else plain text
	Attachments []PreviewFile  `json:"attachments"`
	Truncated   bool           `json:"truncated"`
}

// PreviewField is a header field, unfolded and decoded.
type PreviewField struct {
	Name  string `json:"name"`
	Value string `json:"value"`
}

// PreviewText is a part of the body.
type PreviewText struct {
	Type  string `json:"type"` // text/plain or text/html
	Value string `json:"value"`
}

// PreviewFile describes an attachment.
type PreviewFile struct {
	Name string `json:"name"`
	Type string `json:"type"`
	Size int64  `json:"size"`
}

// BodyOpener reads a stored message, as replica.Replica.OpenBody does.
type BodyOpener func(context.Context, store.BodyID) (blob.Reader, error)

const (
	maxPreviewBytes = 256 << 10 // of all texts together
	maxPreviewItems = 200       // of header fields, of texts, and of attachments
	maxFieldBytes   = 2000
)

// previewSource has the properties of a JMAP Email that a Preview is made of.
type previewSource struct {
	Headers               []PreviewField
	HTMLBody, Attachments []struct {
		PartID string
		PreviewFile
	}
	BodyValues map[string]struct {
		Value       string
		IsTruncated bool
	}
}

// ReadPreview returns the preview of a queued message. The caller decides who may see it.
func ReadPreview(ctx context.Context, v *state.View, open BodyOpener, message uint64, memory *membudget.Lease) (*Preview, error) {
	m, err := v.QueueMessage(message)
	if err != nil {
		return nil, err
	}
	stored, err := v.Email(store.EmailID(m.Email))
	if err != nil {
		return nil, err
	}
	body, err := open(ctx, store.BodyID(stored.BodyId))
	if err != nil {
		return nil, fmt.Errorf("open message %s: %w", m.QueueId, err)
	}
	defer body.Close()
	source, err := readPreviewSource(stored.Summary, body, memory)
	if err != nil {
		return nil, fmt.Errorf("read message %s: %w", m.QueueId, err)
	}
	return source.preview(), nil
}

// readPreviewSource parses a message as webmail does, so that the preview shows what a recipient
// would see.
func readPreviewSource(rawSummary []byte, body io.ReaderAt, memory *membudget.Lease) (source previewSource, err error) {
	summary, err := mime.UnmarshalSummary(rawSummary)
	if err != nil {
		return source, err
	}
	selection, err := email.Select([]string{"headers", "htmlBody", "attachments", "bodyValues"},
		email.Args{BodyProperties: []string{"partId", "name", "type", "size"}, FetchHTMLBodyValues: true, MaxBodyValueBytes: maxPreviewBytes})
	if err != nil {
		return source, err
	}
	object := map[string]any{}
	if err := selection.Read(email.Message{Summary: summary, Open: func() (io.ReaderAt, error) { return body, nil }, Memory: memory}, object); err != nil {
		return source, err
	}
	raw, err := json.Marshal(object) // JSON is the only public form of the properties
	if err == nil {
		err = json.Unmarshal(raw, &source)
	}
	return source, err
}

func (s previewSource) preview() *Preview {
	p := &Preview{Header: []PreviewField{}, Body: []PreviewText{}, Attachments: []PreviewFile{}}
	for _, f := range firstItems(s.Headers, &p.Truncated) {
		value := mime.DecodeHeader(strings.Join(strings.Fields(f.Value), " "))
		p.Header = append(p.Header, PreviewField{Name: visibleText(f.Name), Value: visibleText(value)})
	}
	files, left := s.Attachments, maxPreviewBytes
	for _, part := range firstItems(s.HTMLBody, &p.Truncated) {
		text, isText := s.BodyValues[part.PartID]
		if !isText { // an inline image
			files = append(files, part)
			continue
		}
		value := plaintext.Truncate(text.Value, left)
		left -= len(value)
		p.Truncated = p.Truncated || text.IsTruncated || len(value) < len(text.Value)
		p.Body = append(p.Body, PreviewText{Type: part.Type, Value: value})
	}
	listed := map[string]bool{}
	for _, part := range firstItems(files, &p.Truncated) {
		if !listed[part.PartID] {
			p.Attachments = append(p.Attachments, PreviewFile{Name: visibleText(part.Name), Type: visibleText(part.Type), Size: part.Size})
		}
		listed[part.PartID] = true
	}
	return p
}

func firstItems[T any](list []T, truncated *bool) []T {
	*truncated = *truncated || len(list) > maxPreviewItems
	return list[:min(len(list), maxPreviewItems)]
}

// visibleText replaces invisible characters. One of them could make "fdp.exe" look like "exe.pdf".
func visibleText(text string) string {
	return plaintext.ReplaceInvisible(plaintext.Truncate(text, maxFieldBytes))
}
