package mailquery

import (
	"context"
	"slices"
	"time"

	"github.com/quorumail/quorumail/protocol/jmap/mailindex"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/textindex"
)

// maxExtractionTime is how long one query spends on the documents of messages that are not indexed
// yet. It is enough for new mail, but not for an index that is being rebuilt.
const maxExtractionTime = 3 * time.Second

// inAttachments looks at the text of attached PDF and office documents.
func (q *Query) inAttachments(ctx context.Context, p *mime.Pattern) test {
	if q.searcher.Texts == nil {
		return func(mailindex.Email) bool { return false }
	}
	extracting := q.onMessage(ctx, func(ctx context.Context, m *Message) (bool, error) {
		texts, err := q.attachmentTexts(ctx, m)
		return slices.ContainsFunc(texts, p.InFolded), err
	})
	return q.askingIndex(ctx, textindex.Query{Pattern: p, Attachments: true}, all(), extracting)
}

// attachmentTexts returns no texts, and makes the verdict provisional, if they cannot be had in time.
func (q *Query) attachmentTexts(ctx context.Context, m *Message) ([]string, error) {
	summary, err := m.Summary(ctx, true)
	if err != nil || len(q.searcher.Texts.Documents(summary.Structure)) == 0 && !summary.Structure.MayHaveWrapper() {
		return nil, err
	}
	if q.extractionTime >= maxExtractionTime {
		q.provisional = true
		return nil, nil
	}
	structure, content, err := m.unwrapped(ctx)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, maxExtractionTime-q.extractionTime)
	defer cancel()
	start := time.Now()
	texts, err := q.searcher.Texts.AttachmentTexts(ctx, store.BodyID(m.Record.BodyId), structure, content)
	q.extractionTime += time.Since(start)
	q.provisional = q.provisional || err != nil
	return texts, nil
}
