package textindex

import (
	"context"
	"io"
	"log/slog"
	"slices"
	"sync"

	"golang.org/x/time/rate"

	"github.com/quorumail/quorumail/internal/doctext"
	"github.com/quorumail/quorumail/internal/lru"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/store"
)

// Extractor returns the texts of documents; see doctext.Extractor.
type Extractor interface {
	Extract(ctx context.Context, documents []io.Reader) ([]string, error)
}

// attachments extracts the text of attached documents, for one message at a time.
type attachments struct {
	extractor Extractor
	logger    *slog.Logger
	warning   rate.Sometimes
	turn      chan struct{} // holds a value during an extraction

	mu sync.Mutex
	// recent spares a message the extraction for each further recipient, and after a move. Guarded by mu.
	recent *lru.Cache[store.BodyID, []string]
}

const recentTextBytes = 4 << 20

func newAttachments(cfg Config) *attachments {
	return &attachments{extractor: cfg.Extractor, logger: cfg.Logger, warning: rate.Sometimes{Interval: outageLogEvery},
		turn: make(chan struct{}, 1), recent: lru.New[store.BodyID, []string](recentTextBytes)}
}

// Documents returns the parts of a message whose text the index extracts.
func (x *Index) Documents(st *mime.Structure) []*mime.Part { return x.attachments.documents(st) }

// AttachmentTexts extracts the texts of a message's Documents, folded by mime.FoldCase, for a search
// that cannot wait for the index. st and content are the results of mime.Unwrap.
func (x *Index) AttachmentTexts(ctx context.Context, id store.BodyID, st *mime.Structure, content io.ReaderAt) ([]string, error) {
	return x.attachments.texts(ctx, id, st, content)
}

func (a *attachments) documents(st *mime.Structure) (parts []*mime.Part) {
	st.Walk(func(p *mime.Part) {
		if a.extractor != nil && len(p.Parts) == 0 && p.Message == nil && doctext.IsDocument(p.Subtype, p.FileName()) {
			parts = append(parts, p)
		}
	})
	return parts
}

// texts returns a slice that is not nil, and must not be changed, or an error.
func (a *attachments) texts(ctx context.Context, id store.BodyID, st *mime.Structure, content io.ReaderAt) ([]string, error) {
	parts := a.documents(st)
	if len(parts) == 0 {
		return []string{}, nil
	}
	if texts, ok := a.cached(id); ok {
		return texts, nil
	}
	select {
	case a.turn <- struct{}{}:
		defer func() { <-a.turn }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	if texts, ok := a.cached(id); ok { // a search and the index often want the same new message
		return texts, nil
	}
	var documents []io.Reader
	for _, p := range parts[:min(len(parts), doctext.MaxDocuments)] {
		documents = append(documents, mime.DecodeTransfer(p.Encoding, io.NewSectionReader(content, p.BodyStart, p.Size())))
	}
	extracted, err := a.extractor.Extract(ctx, documents)
	if err != nil {
		if ctx.Err() == nil {
			a.warning.Do(func() {
				a.logger.Warn("failed to read an attachment for the search index", "pkg", "textindex", "err", err)
			})
		}
		return nil, err
	}
	texts := foldTexts(extracted)
	a.mu.Lock()
	defer a.mu.Unlock()
	a.recent.AddSized(id, texts, int64(textBytes(texts))+256)
	return texts, nil
}

func (a *attachments) cached(id store.BodyID) ([]string, bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.recent.Get(id)
}

// foldTexts applies the limit again, because folding expands some characters many times.
func foldTexts(extracted []string) []string {
	texts, left := []string{}, doctext.MaxTextBytes
	for _, text := range extracted {
		folded := mime.FoldCase(text)
		if len(folded) > left {
			folded = string([]byte(folded[:left])) // a copy, which lets go of the rest
		}
		texts, left = append(texts, folded), left-len(folded)
	}
	return texts
}

func textBytes(texts []string) (n int) {
	for _, text := range texts {
		n += len(text)
	}
	return n
}

// unlistedWords stands in the vocabulary for the words that a message has beyond maxMessageBytes.
// It is a separator, so no text has it as a word.
var unlistedWords = []byte{'*'}

// readAttachments keeps the texts of a message's documents, and lists their words.
func (r *reader) readAttachments(ctx context.Context, b *block, id store.BodyID, st *mime.Structure, content io.ReaderAt) error {
	texts, err := r.attachments.texts(ctx, id, st, content)
	if err != nil {
		return store.Errorf(store.ErrUnavailable, "%v", err) // the message gets another attempt
	}
	b.setValues(r.place, attachmentField, texts)
	r.words = &b.attachments
	for _, text := range texts {
		_, _ = r.splitter.Write([]byte(text)) // never fails
		r.splitter.End()
	}
	if r.open {
		r.words.add(unlistedWords, r.place)
	}
	r.open, r.bytes = false, 0 // the texts answer for these words, so searches need not read the message
	return nil
}

// lookInAttachments finds the messages of a block with the pattern in an attached document. It
// reads the texts only where their words do not decide.
func (l *lookup) lookInAttachments(n int, read func(section) ([]byte, error)) (match places, err error) {
	plain, accented, err := readVocabularies(read, sectionAttachments)
	if err != nil {
		return match, err
	}
	match, unsure := l.inWords(n, &plain, &accented), plain.find(unlistedWords, mime.Anywhere)
	if !l.exact {
		unsure.union(match)
		match = places{}
	}
	if unsure == (places{}) {
		return match, nil
	}
	raw, err := read(sectionFields + section(attachmentField))
	for i := 0; i < n && err == nil; i++ {
		var texts []string
		if texts, _, raw, err = cutValues(raw); unsure.has(i) && slices.ContainsFunc(texts, l.Pattern.InFolded) {
			match.add(i)
		}
	}
	return match, err
}
