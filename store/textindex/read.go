package textindex

import (
	"context"
	"errors"
	"io"
	"slices"

	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/bodywait"
	"github.com/quorumail/quorumail/store/storepb"
)

// reader adds the words of messages to a block, one message at a time.
type reader struct {
	openBody    bodywait.Opener[Body]
	attachments *attachments
	pace        *pace
	splitter    *splitter
	buf         []byte

	// Of the present message:
	place int
	words *collected // where its words go now
	bytes int        // charged for its new words
	open  bool       // it has more words than the index keeps
}

// readBytes is how much text is read at once.
const readBytes = 16 << 10

func newReader(openBody bodywait.Opener[Body], a *attachments, p *pace) *reader {
	r := &reader{openBody: openBody, attachments: a, pace: p, buf: make([]byte, readBytes)}
	r.splitter = newSplitter(r.addWord, func() { r.open = true })
	r.splitter.upcoming = func(words [][]byte) { r.words.prefetch(words) }
	return r
}

func (r *reader) addWord(word []byte) {
	if !r.open {
		r.bytes += r.words.add(word, r.place)
		r.open = r.bytes > maxMessageBytes
	}
}

// add appends a message to a block. email is nil if the message is gone. After an error the
// message is in the block too, as one that each search has to read. If the error is
// temporary, the message is also marked for another attempt.
func (r *reader) add(ctx context.Context, b *block, msg newEntry, email *storepb.Email) error {
	r.place, r.words, r.bytes, r.open = b.addMessage(msg.uid, msg.bytes), &b.body, 0, false
	err := r.read(ctx, b, email)
	r.splitter.End() // an error may have left text behind
	if err != nil || r.open {
		b.open.add(r.place)
	}
	if errors.Is(err, store.ErrUnavailable) {
		b.deferred.add(r.place)
	}
	return err
}

func (r *reader) read(ctx context.Context, b *block, email *storepb.Email) error {
	if email == nil {
		return store.ErrNotFound
	}
	bodyID, err := store.BodyIDFromBytes(email.BodyId)
	if err != nil {
		return err
	}
	body, err := r.openBody(ctx, bodyID)
	if err != nil {
		return err
	}
	defer body.Close()
	sum, err := mime.UnmarshalSummary(email.Summary)
	if err != nil || sum.RawBytes != body.Size() || sum.Structure == nil || sum.Structure.Truncated {
		if sum, err = mime.Summarize(io.NewSectionReader(body, 0, body.Size())); err != nil {
			return err
		}
	}
	for i, name := range indexedFields {
		if values, known := sum.FieldValues(name); known {
			b.setValues(r.place, i, fieldValues(name, values))
		}
	}
	st, content, err := mime.Unwrap(sum.Structure, body, mime.UnwrapOptions{})
	if err != nil {
		return err
	}
	if err := r.readAttachments(ctx, b, bodyID, st, content); err != nil {
		return err
	}
	return r.texts(ctx, b, st, content)
}

// texts takes the words of everything that a search looks at.
func (r *reader) texts(ctx context.Context, b *block, st *mime.Structure, content io.ReaderAt) error {
	for _, h := range st.SearchedHeaders() {
		if r.words = &b.header; h.InBody {
			r.words = &b.body
		}
		if err := r.header(content, h.Span); err != nil {
			return err
		}
	}
	r.words = &b.body
	for _, p := range st.TextParts() {
		if err := r.part(ctx, mime.DecodePart(p, io.NewSectionReader(content, p.BodyStart, p.Size()))); err != nil {
			return err
		}
	}
	return nil
}

func (r *reader) header(content io.ReaderAt, span mime.Span) error {
	raw := slices.Grow(r.buf[:0], int(span.Len()))[:span.Len()]
	n, err := content.ReadAt(raw, span.Start)
	if err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	mime.HeaderTexts(raw[:n], func(s string) bool {
		_, _ = r.splitter.Write([]byte(s)) // never fails
		r.splitter.End()
		return !r.open
	})
	return nil
}

func (r *reader) part(ctx context.Context, text io.Reader) error {
	for !r.open {
		n, err := text.Read(r.buf)
		_, _ = r.splitter.Write(r.buf[:n]) // never fails
		if err == io.EOF {
			break
		}
		if err = errors.Join(err, r.pace.step(ctx)); err != nil {
			return err
		}
	}
	r.splitter.End()
	return nil
}
