package mailquery

import (
	"context"
	"fmt"
	"io"

	"github.com/quorumail/quorumail/protocol/jmap/email"
	"github.com/quorumail/quorumail/protocol/membudget"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/bodywait"
	"github.com/quorumail/quorumail/store/replica"
	"github.com/quorumail/quorumail/store/storepb"
	"github.com/quorumail/quorumail/store/textindex"
)

// Message reads of a stored email no more than it is asked for. Close it.
type Message struct {
	Store  *replica.Replica
	Record *storepb.Email

	summary   *mime.Summary
	body      textindex.Body
	localOnly bool // Open fails with bodywait.ErrNotLocal instead of fetching the body
	// Memory for parsing the message and its header, from the lease of the first context that needs it.
	structure, header, wrappers *membudget.Scratch
}

// reserve makes one of the message's scratch spaces hold n bytes until Close.
func reserve(ctx context.Context, s **membudget.Scratch, n int64) error {
	if *s == nil {
		*s = new(membudget.From(ctx).Scratch())
	}
	return (*s).Need(n)
}

// Close gives the body back.
func (m *Message) Close() {
	for _, s := range []*membudget.Scratch{m.structure, m.header, m.wrappers} {
		if s != nil {
			s.Release()
		}
	}
	if m.body != nil {
		_ = m.body.Close() // it was only read
	}
}

// Open gives the raw bytes.
func (m *Message) Open(ctx context.Context) (*io.SectionReader, error) {
	if m.body == nil {
		body, err := m.openBody(ctx)
		if err != nil {
			return nil, fmt.Errorf("open a message: %w", err)
		}
		m.body = body
	}
	return io.NewSectionReader(m.body, 0, m.body.Size()), nil
}

func (m *Message) openBody(ctx context.Context) (textindex.Body, error) {
	id := store.BodyID(m.Record.BodyId)
	if m.localOnly {
		return bodywait.Local(ctx, m.Store.OpenBody, id)
	}
	return bodywait.Open(ctx, nil, m.Store.OpenBody, id)
}

// Summary is the stored one, or one made from the body where that cannot be read or lacks a structure that is needed.
func (m *Message) Summary(ctx context.Context, withStructure bool) (_ *mime.Summary, err error) {
	enough := func() bool { return m.summary != nil && (!withStructure || m.summary.Structure != nil) }
	if enough() {
		return m.summary, nil
	}
	decode := mime.UnmarshalHead
	if withStructure {
		decode = mime.UnmarshalSummary
	}
	if m.summary, err = decode(m.Record.Summary); err == nil && enough() {
		return m.summary, nil
	}
	raw, err := m.Open(ctx)
	if err == nil {
		err = reserve(ctx, &m.structure, mime.SummarizeMemory(raw.Size()))
	}
	if err == nil {
		m.summary, err = mime.Summarize(raw)
	}
	return m.summary, err
}

// fieldValues are the unfolded values of all header fields of a name.
func (m *Message) fieldValues(ctx context.Context, name string) ([]string, error) {
	s, err := m.Summary(ctx, false)
	if err != nil {
		return nil, err
	}
	if values, known := s.FieldValues(name); known {
		return values, nil
	}
	raw, err := m.Open(ctx)
	if err != nil {
		return nil, err
	}
	if err := reserve(ctx, &m.header, mime.HeaderMemory(s.HeaderBytes)); err != nil {
		return nil, err
	}
	header, err := io.ReadAll(io.LimitReader(raw, min(s.HeaderBytes, mime.MaxSearchedHeaderBytes)))
	return mime.ParseHeader(header).Values(name), err
}

// field is the value that a property shows: the last one (RFC 8621 §4.1.3).
func (m *Message) field(ctx context.Context, name string) (string, error) {
	values, err := m.fieldValues(ctx, name)
	if len(values) == 0 {
		return "", err
	}
	return values[len(values)-1], err
}

// parts are the structure and the bytes that it speaks of.
func (m *Message) parts(ctx context.Context) (*mime.Structure, *io.SectionReader, error) {
	s, err := m.Summary(ctx, true)
	if err == nil {
		err = reserve(ctx, &m.header, mime.HeaderMemory(s.HeaderBytes))
	}
	if err != nil {
		return nil, nil, err
	}
	raw, err := m.Open(ctx)
	return s.Structure, raw, err
}

// unwrapped is parts with winmail.dat and opaque-signed S/MIME opened.
func (m *Message) unwrapped(ctx context.Context) (*mime.Structure, io.ReaderAt, error) {
	s, raw, err := m.parts(ctx)
	if err != nil {
		return nil, nil, err
	}
	return mime.Unwrap(s, raw, mime.UnwrapOptions{Reserve: func() error { return reserve(ctx, &m.wrappers, mime.UnwrapMemory(s.Size)) }})
}

// hasFileName reports whether the name of a part matches. It reads the body only to look for files
// inside wrappers.
func (m *Message) hasFileName(ctx context.Context, p *mime.Pattern) (bool, error) {
	summary, err := m.Summary(ctx, true)
	if err != nil {
		return false, err
	}
	s := summary.Structure
	matches := func() (found bool) {
		s.Walk(func(part *mime.Part) { found = found || p.In(part.FileName()) })
		return found
	}
	if found := matches(); !s.MayHaveWrapper() || found && !s.DeclaresWrapper() {
		return found, nil
	}
	if s, _, err = m.unwrapped(ctx); err != nil {
		return false, err
	}
	return matches(), nil
}

func (m *Message) hasAttachment(ctx context.Context) (bool, error) {
	summary, err := m.Summary(ctx, true)
	if err != nil {
		return false, err
	}
	s := summary.Structure
	if email.HidesAttachments(s) {
		s, _, err = m.unwrapped(ctx)
	}
	return email.HasAttachment(s), err
}
