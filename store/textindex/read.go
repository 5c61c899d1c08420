package textindex

import (
	"bytes"
	"context"
	"errors"
	"io"
	"slices"

	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// reader adds the words of messages to a block, one message at a time.
type reader struct {
	*Index
	splitter *splitter
	buf      []byte
	excerpts *excerpts

	account store.AccountID // of the present block

	// Of the present message:
	place int
	words *collected // where its words go now
	bytes int        // charged for its new words
	open  bool       // it has more words than the index keeps
}

// readBytes is how much text is read at once.
const readBytes = 16 << 10

// message is a message that is being read.
type message struct {
	id   store.BodyID
	body Body // nil: an extraction in the background closes it
	// The results of mime.Unwrap.
	structure *mime.Structure
	content   io.ReaderAt
}

func (m *message) close() {
	if m.body != nil {
		m.body.Close()
	}
}

// messageWords spares a message the reading for each further recipient, and after a copy or move.
type messageWords struct {
	fields [numFields][]string
	words  [3][]byte // for block.vocabularies, as eachWord reads them
}

func newReader(x *Index) *reader {
	r := &reader{Index: x, buf: make([]byte, readBytes), excerpts: new(excerpts)}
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
// temporary, the message is also marked for another attempt. After errExtracting, the block is unchanged.
func (r *reader) add(ctx context.Context, b *block, msg newEntry, email *storepb.Email) error {
	r.place, r.words, r.bytes, r.open = b.addMessage(msg.uid, msg.bytes), &b.body, 0, false
	err := r.read(ctx, b, email)
	if errors.Is(err, errExtracting) {
		b.uids, b.bytes, b.fields = b.uids[:r.place], b.bytes[:r.place], b.fields[:r.place*numFields]
		return err
	}
	r.splitter.End() // an error may have left text behind
	if err != nil {
		b.setValues(r.place, attachmentField, nil) // tells other nodes not to copy the block
	}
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
	if known, ok := r.byBody.get(bodyID); ok {
		r.repeat(b, known)
		return nil
	}
	for _, c := range b.vocabularies() {
		c.recording, c.recorded = true, append(c.recorded[:0], 0)
		defer func() { c.recording = false }()
	}
	if err = r.readBody(ctx, b, bodyID, email); err == nil && !r.open {
		r.remember(b, bodyID)
	}
	return err
}

// remember caches what was just read from a message, unless it would displace many others.
func (r *reader) remember(b *block, id store.BodyID) {
	m, size := &messageWords{fields: [numFields][]string(b.fields[r.place*numFields:])}, 0
	for _, values := range m.fields {
		size += textBytes(values)
	}
	for i, c := range b.vocabularies() {
		if size += len(c.recorded); size > recentBytes/4 {
			return
		}
		m.words[i] = bytes.Clone(c.recorded)
	}
	r.byBody.add(id, m, size)
}

// repeat adds what remember has cached.
func (r *reader) repeat(b *block, m *messageWords) {
	for field, values := range m.fields {
		b.setValues(r.place, field, values)
	}
	for i, c := range b.vocabularies() {
		r.words = c
		if eachWord(m.words[i], r.addWord); c == &b.attachments {
			r.endAttachments()
		}
	}
}

func (r *reader) readBody(ctx context.Context, b *block, id store.BodyID, email *storepb.Email) error {
	body, err := r.outage.openBody(ctx, id)
	if err != nil {
		return err
	}
	m := &message{id: id, body: body, content: body}
	defer m.close()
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
	if sum.Structure.MayHaveWrapper() { // it has files
		r.excerpts.load(body, sum.Structure)
		m.content = r.excerpts
	}
	if m.structure, m.content, err = mime.Unwrap(sum.Structure, m.content, mime.UnwrapOptions{}); err != nil {
		return err
	}
	if err := r.readAttachments(ctx, b, m); err != nil {
		return err
	}
	return r.texts(ctx, b, m.structure, m.content)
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
