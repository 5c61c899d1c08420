package imapd

import (
	"context"
	"io"

	"github.com/quorumail/quorumail/protocol/imap"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/store"
)

// writeItem writes one data item of a FETCH response. Whatever may fail was done before, but for the reading of the body. Where it is nil, showEntry
// writes the item.
type writeItem = func(*imap.FetchWriter) error

// prepare finds what the items need, so that a message that cannot be read is noticed before its response begins.
func (s *session) prepare(ctx context.Context, m *message, plan *fetchPlan, out []writeItem) ([]writeItem, error) {
	for i := range plan.items {
		w, err := s.prepareItem(ctx, m, &plan.items[i])
		if err != nil {
			return out, err
		}
		out = append(out, w)
	}
	return out, nil
}

// simply makes a writeItem of a method that cannot fail.
func simply(f func(*imap.FetchWriter)) writeItem {
	return func(w *imap.FetchWriter) error { f(w); return nil }
}

// ofEntry tells whether an item says no more than the message's entry.
func ofEntry(kind imap.FetchKind) bool {
	switch kind {
	case imap.FetchUID, imap.FetchFlags, imap.FetchInternalDate, imap.FetchRFC822Size, imap.FetchModSeq, imap.FetchEmailID, imap.FetchSaveDate:
		return true
	}
	return false
}

// showEntry writes an item of which ofEntry is true. Clients ask for them of whole mailboxes.
func (s *session) showEntry(f *imap.FetchWriter, it *item, kind imap.FetchKind) {
	switch kind {
	case imap.FetchUID:
		f.UID(it.uid)
	case imap.FetchFlags:
		s.flags = s.sel.appendFlags(s.flags[:0], it.uid, it.entry)
		f.Flags(s.flags)
	case imap.FetchInternalDate:
		f.InternalDate(it.internalDate())
	case imap.FetchRFC822Size:
		f.RFC822Size(it.entry.GetRawBytes())
	case imap.FetchModSeq:
		f.ModSeq(s.sel.modSeq(it.entry))
	case imap.FetchEmailID:
		f.EmailID(store.EmailID(it.entry.GetEmail()).String())
	case imap.FetchSaveDate:
		f.SaveDate(it.saveDate())
	}
}

func (s *session) prepareItem(ctx context.Context, m *message, it *imap.FetchItem) (writeItem, error) {
	switch it.Kind {
	case imap.FetchEnvelope:
		env, err := m.envelope(ctx)
		return simply(func(f *imap.FetchWriter) { f.Envelope(env) }), err
	case imap.FetchThreadID:
		id, err := m.threadID()
		return simply(func(f *imap.FetchWriter) { f.ThreadID(id) }), err
	case imap.FetchPreview:
		preview, err := m.preview(ctx)
		return simply(func(f *imap.FetchWriter) { f.Preview(preview, true) }), err
	case imap.FetchBody, imap.FetchBodyStructure:
		st, err := m.structure(ctx)
		return simply(func(f *imap.FetchWriter) {
			if it.Kind == imap.FetchBody {
				f.Body(st.Root)
			} else {
				f.BodyStructure(st.Root)
			}
		}), err
	case imap.FetchSection:
		return m.section(ctx, it.Section)
	case imap.FetchBinary, imap.FetchBinarySize:
		return m.binary(ctx, it)
	}
	if ofEntry(it.Kind) {
		return nil, nil
	}
	return nil, no(imap.CodeCannot, "Item not supported")
}

// section finds the bytes of BODY[...] (RFC 9051 §6.4.5.1).
func (m *message) section(ctx context.Context, sec *imap.Section) (writeItem, error) {
	if sec.Spec == mime.SpecHeaderFields && len(sec.Path) == 0 {
		sum, err := m.stored(ctx)
		if err != nil {
			return nil, err
		}
		if raw, known := sum.HeaderFields(sec.Fields); known {
			return sectionBytes(sec, raw), nil
		}
	}
	span, ok, err := m.span(ctx, sec)
	switch {
	case err != nil:
		return nil, err
	case !ok:
		return simply(func(f *imap.FetchWriter) { f.SectionNil(sec) }), nil
	case sec.Spec == mime.SpecHeaderFields || sec.Spec == mime.SpecHeaderFieldsNot:
		_, err := m.read(ctx, span)
		return func(f *imap.FetchWriter) error { // of many such items one at a time is in memory
			header, err := m.read(ctx, span)
			if err != nil {
				return err
			}
			return sectionBytes(sec, mime.FilterFields(header, sec.Fields, sec.Spec == mime.SpecHeaderFieldsNot))(f)
		}, err
	}
	cut := sec.Cut(span)
	r, err := m.open(ctx, cut.Start, cut.End)
	if err != nil {
		return nil, err
	}
	if whole, ok := m.body.(*memoryBody); ok {
		return func(f *imap.FetchWriter) error {
			f.SectionBytes(sec, whole.raw[cut.Start:cut.Start+r.Size()])
			return f.Err()
		}, nil
	}
	return func(f *imap.FetchWriter) error { return f.Section(sec, r.Size(), r) }, nil
}

// span is where a section lies in the message. The simple ones need no structure.
func (m *message) span(ctx context.Context, sec *imap.Section) (mime.Span, bool, error) {
	if len(sec.Path) == 0 {
		if sec.Spec == mime.SpecAll {
			return mime.Span{End: m.size()}, true, nil
		}
		sum, err := m.stored(ctx)
		if err != nil {
			return mime.Span{}, false, err
		}
		if sec.Spec == mime.SpecText {
			return mime.Span{Start: sum.HeaderBytes, End: m.size()}, true, nil
		}
		return mime.Span{End: sum.HeaderBytes}, true, nil
	}
	st, err := m.structure(ctx)
	if err != nil {
		return mime.Span{}, false, err
	}
	span, ok := st.Section(sec.Path, sec.Spec)
	return span, ok, nil
}

func sectionBytes(sec *imap.Section, raw []byte) writeItem {
	cut := sec.Cut(mime.Span{End: int64(len(raw))})
	return func(f *imap.FetchWriter) error {
		f.SectionBytes(sec, raw[cut.Start:cut.End])
		return f.Err()
	}
}

// binary is BINARY[...] and BINARY.SIZE[...] (RFC 3516 §4.2): the part without its transfer encoding. Its size must be known before
// it is sent, so it is decoded twice.
func (m *message) binary(ctx context.Context, it *imap.FetchItem) (writeItem, error) {
	sec := it.Section
	r, encoding, err := m.encodedPart(ctx, sec)
	if err != nil {
		return nil, err
	}
	size, err := io.Copy(io.Discard, mime.DecodeTransfer(encoding, r))
	if err != nil {
		return nil, err
	}
	if it.Kind == imap.FetchBinarySize {
		return simply(func(f *imap.FetchWriter) { f.BinarySize(sec, size) }), nil
	}
	cut := sec.Cut(mime.Span{End: size})
	return func(f *imap.FetchWriter) error {
		if _, err := r.Seek(0, io.SeekStart); err != nil {
			return err
		}
		decoded := mime.DecodeTransfer(encoding, r)
		if _, err := io.CopyN(io.Discard, decoded, cut.Start); err != nil {
			return err
		}
		return f.Binary(sec, cut.Len(), decoded)
	}, nil
}

// encodedPart opens a section that can be decoded, and returns its transfer encoding.
func (m *message) encodedPart(ctx context.Context, sec *imap.Section) (r *io.SectionReader, encoding string, err error) {
	span, ok, err := m.span(ctx, sec)
	if err != nil {
		return nil, "", err
	}
	if len(sec.Path) > 0 {
		st, err := m.structure(ctx)
		if err != nil {
			return nil, "", err
		}
		if p := st.Find(sec.Path); p != nil {
			encoding = p.Encoding
			ok = ok && !p.IsMultipart()
		}
	}
	if !ok {
		return nil, "", no(imap.CodeUnknownCTE, "No such part, or the part is a multipart")
	}
	if !knownEncodings[encoding] {
		return nil, "", no(imap.CodeUnknownCTE, "Unknown transfer encoding")
	}
	r, err = m.open(ctx, span.Start, span.End)
	return r, encoding, err
}

// knownEncodings are those of RFC 2045 §6.1; "" is the message as a whole.
var knownEncodings = map[string]bool{"": true, "7bit": true, "8bit": true, "binary": true, "base64": true, "quoted-printable": true}
