package imapd

import (
	"context"
	"fmt"
	"io"
	"time"

	"github.com/quorumail/quorumail/protocol/membudget"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/store"
)

// maxFilterBytes bounds the header that HEADER.FIELDS is cut from when the summary does not have the fields. Fields beyond are not found.
const maxFilterBytes = 1 << 20

// message opens what a command needs of one message, no sooner than it needs it. Close it.
type message struct {
	*item
	store     Store
	summary   *mime.Summary
	body      BodyReader
	bodyErr   error         // why body could not be opened; a second attempt would take as long
	localOnly bool          // open fails with bodywait.ErrNotLocal instead of fetching the body
	parsed    *mime.Summary // of the whole body, where the stored summary does not suffice
	shape     *mime.Structure
	env       *mime.Envelope

	// The header that was read last: a command can ask for many pieces of one.
	head       []byte
	headAt     mime.Span
	parsedHead mime.Header // the message's own; nil until a field is asked for

	parsedMemory, headMemory, unwrapMemory membudget.Scratch
}

func newMessage(st Store, it *item) *message { return &message{item: it, store: st} }

func (m *message) close() {
	m.parsedMemory.Release()
	m.headMemory.Release()
	m.unwrapMemory.Release()
	if m.body != nil {
		_ = m.body.Close() // it was only read
	}
}

// stored is the summary made when the message came, without its structure; one that cannot be read is made anew from the body.
func (m *message) stored(ctx context.Context) (*mime.Summary, error) {
	if m.summary != nil {
		return m.summary, nil
	}
	sum, err := mime.UnmarshalHead(m.email.GetSummary())
	if err != nil || sum.RawBytes != m.email.GetRawBytes() {
		return m.parse(ctx)
	}
	m.summary = sum
	return sum, nil
}

// parse reads the whole body once.
func (m *message) parse(ctx context.Context) (*mime.Summary, error) {
	if m.parsed != nil {
		return m.parsed, nil
	}
	if err := m.reserve(ctx, &m.parsedMemory, mime.SummarizeMemory(m.size())); err != nil {
		return nil, err
	}
	r, err := m.open(ctx, 0, m.size())
	if err != nil {
		return nil, err
	}
	if m.parsed, err = mime.Summarize(r); err != nil {
		return nil, fmt.Errorf("parse %s: %w", m.id(), err)
	}
	if m.summary == nil {
		m.summary = m.parsed
	}
	return m.parsed, nil
}

func (m *message) id() store.EmailID { return store.EmailID(m.entry.GetEmail()) }

func (m *message) size() int64 { return m.email.GetRawBytes() }

// structure is the message's MIME structure.
func (m *message) structure(ctx context.Context) (*mime.Structure, error) {
	if m.shape != nil {
		return m.shape, nil
	}
	if sum, err := mime.UnmarshalSummary(m.email.GetSummary()); err == nil && sum.RawBytes == m.email.GetRawBytes() && sum.Structure != nil && !sum.Structure.Truncated {
		m.shape = sum.Structure
		return m.shape, nil
	}
	sum, err := m.parse(ctx)
	if err != nil {
		return nil, err
	}
	if m.shape = sum.Structure; m.shape == nil {
		return nil, fmt.Errorf("no MIME structure found for %s", m.id())
	}
	return m.shape, nil
}

// open reads a range of the body; what lies beyond its end is cut.
func (m *message) open(ctx context.Context, start, end int64) (*io.SectionReader, error) {
	if m.body == nil && m.bodyErr == nil {
		body, err := openBody(ctx, m.store, m.email, m.localOnly)
		if err != nil && m.localOnly {
			return nil, err
		}
		m.body, m.bodyErr = body, err
	}
	if m.bodyErr != nil {
		return nil, fmt.Errorf("open the body of %s: %w", m.id(), m.bodyErr)
	}
	end = min(end, m.body.Size())
	start = min(start, end)
	return io.NewSectionReader(m.body, start, end-start), nil
}

// header is the beginning of the message's header.
func (m *message) header(ctx context.Context) ([]byte, error) {
	sum, err := m.stored(ctx)
	if err != nil {
		return nil, err
	}
	return m.read(ctx, mime.Span{End: sum.HeaderBytes})
}

// read reads a header into memory, as much as is looked at of one. It is good until the next one is read, and must not be changed.
func (m *message) read(ctx context.Context, span mime.Span) ([]byte, error) {
	if m.head != nil && m.headAt == span {
		return m.head, nil
	}
	if span.Len() > ordinaryHeaderBytes {
		if err := m.reserve(ctx, &m.headMemory, mime.HeaderMemory(span.Len())); err != nil {
			return nil, err
		}
	}
	r, err := m.open(ctx, span.Start, min(span.End, span.Start+maxFilterBytes))
	if err != nil {
		return nil, err
	}
	b := make([]byte, r.Size())
	if _, err := io.ReadFull(r, b); err != nil {
		return nil, fmt.Errorf("read the header of %s: %w", m.id(), err)
	}
	m.head, m.headAt = b, span
	return b, nil
}

// envelope: from the summary, or from the header where a field was too large for that.
func (m *message) envelope(ctx context.Context) (*mime.Envelope, error) {
	if m.env != nil {
		return m.env, nil
	}
	sum, err := m.stored(ctx)
	if err != nil {
		return nil, err
	}
	env, known := sum.Envelope()
	if !known {
		header, err := m.header(ctx)
		if err != nil {
			return nil, err
		}
		parsed := mime.ParseEnvelope(header)
		env = &parsed
	}
	m.env = env
	return env, nil
}

// preview returns the stored preview, or one of the text inside winmail.dat or opaque-signed S/MIME.
func (m *message) preview(ctx context.Context) (string, error) {
	sum, err := m.stored(ctx)
	if err != nil {
		return "", err
	}
	if sum.Preview != "" {
		return sum.Preview, nil
	}
	st, err := m.structure(ctx)
	if err != nil || !st.DeclaresWrapper() {
		return "", err
	}
	if err := m.reserve(ctx, &m.unwrapMemory, mime.UnwrapMemory(m.size())); err != nil {
		return "", err
	}
	raw, err := m.open(ctx, 0, m.size())
	if err != nil {
		return "", err
	}
	return mime.WrappedPreview(st, raw)
}

// fieldValues are the unfolded values of a header field.
func (m *message) fieldValues(ctx context.Context, name string) ([]string, error) {
	sum, err := m.stored(ctx)
	if err != nil {
		return nil, err
	}
	if values, known := sum.FieldValues(name); known {
		return values, nil
	}
	if m.parsedHead == nil {
		header, err := m.header(ctx)
		if err != nil {
			return nil, err
		}
		m.parsedHead = mime.ParseHeader(header)
	}
	return m.parsedHead.Values(name), nil
}

// internalDate is the entry's date in the zone that it was given in.
func (it *item) internalDate() time.Time {
	zone := time.FixedZone("", int(it.entry.GetInternalDateZone())*60)
	return time.Unix(it.entry.GetInternalDateUnix(), 0).In(zone)
}

// saveDate is when the message came into its mailbox (RFC 8514); zero: not known.
func (it *item) saveDate() time.Time {
	if it.entry.GetSaveDateUnixMs() == 0 {
		return time.Time{}
	}
	return time.UnixMilli(it.entry.GetSaveDateUnixMs()).UTC()
}
