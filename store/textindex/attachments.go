package textindex

import (
	"context"
	"crypto/cipher"
	"errors"
	"io"
	"log/slog"
	"slices"

	"golang.org/x/time/rate"

	"github.com/quorumail/quorumail/internal/doctext"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/store"
)

// Extractor returns the texts of documents; see doctext.Extractor. It is called concurrently.
type Extractor interface {
	Extract(ctx context.Context, documents []io.Reader) ([]string, error)
}

// attachments extracts the text of attached documents.
type attachments struct {
	extractor Extractor
	logger    *slog.Logger
	warning   rate.Sometimes
	searching chan struct{} // holds a value during the extraction for a search; Run has its own limit
	mac       cipher.AEAD   // for contentKey

	byMessage recent[store.BodyID, []string] // folded
	byContent recent[contentKey, string]     // as extracted
}

func newAttachments(cfg Config) (*attachments, error) {
	mac, err := newMAC()
	return &attachments{extractor: cfg.Extractor, logger: cfg.Logger, warning: rate.Sometimes{Interval: outageLogEvery},
		searching: make(chan struct{}, 1), mac: mac}, err
}

// Documents returns the parts of a message whose text the index extracts.
func (x *Index) Documents(st *mime.Structure) []*mime.Part { return x.attachments.documents(st) }

// AttachmentTexts extracts the texts of a message's Documents, folded by mime.FoldCase, for a search
// that cannot wait for the index. st and content are the results of mime.Unwrap.
func (x *Index) AttachmentTexts(ctx context.Context, id store.BodyID, st *mime.Structure, content io.ReaderAt) ([]string, error) {
	a := x.attachments
	if texts, ok := a.known(id, st); ok {
		return texts, nil
	}
	select {
	case a.searching <- struct{}{}:
		defer func() { <-a.searching }()
		return a.texts(ctx, id, st, content)
	case <-ctx.Done():
		return nil, ctx.Err()
	}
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
	if texts, ok := a.byMessage.get(id); ok { // a search and the index often want the same new message
		return texts, nil
	}
	parts := a.documents(st)
	extracted, err := a.extract(ctx, parts[:min(len(parts), doctext.MaxDocuments)], content)
	if err != nil {
		if ctx.Err() == nil {
			a.warning.Do(func() {
				a.logger.Warn("failed to read an attachment for the search index", "pkg", "textindex", "err", err)
			})
		}
		return nil, err
	}
	texts := foldTexts(extracted)
	a.byMessage.add(id, texts, textBytes(texts))
	return texts, nil
}

// known returns the texts of a message if they need no extraction.
func (a *attachments) known(id store.BodyID, st *mime.Structure) ([]string, bool) {
	if len(a.documents(st)) == 0 {
		return []string{}, true
	}
	return a.byMessage.get(id)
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
func (r *reader) readAttachments(ctx context.Context, b *block, m *message) error {
	texts, err := r.awaitTexts(ctx, m)
	if errors.Is(err, errExtracting) {
		return err
	}
	if err != nil {
		return store.Errorf(store.ErrUnavailable, "%v", err) // the message gets another attempt
	}
	b.setValues(r.place, attachmentField, texts)
	r.words = &b.attachments
	for _, text := range texts {
		_, _ = r.splitter.Write([]byte(text)) // never fails
		r.splitter.End()
	}
	r.endAttachments()
	return nil
}

func (r *reader) endAttachments() {
	if r.open {
		r.words.add(unlistedWords, r.place)
	}
	r.open, r.bytes = false, 0 // the texts answer for these words, so searches need not read the message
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
