package email

import (
	"io"

	"github.com/quorumail/quorumail/protocol/mime"
)

// maxListedWrapperBytes is the size up to which a message is unwrapped only to find out whether it
// has attachments. Message lists ask that of many messages, and a larger one nearly always has some.
const maxListedWrapperBytes = 1 << 20

// HidesAttachments reports whether HasAttachment needs the result of mime.Unwrap to be right.
func HidesAttachments(s *mime.Structure) bool {
	return s != nil && s.Size <= maxListedWrapperBytes && s.DeclaresWrapper()
}

func (r *reader) hasAttachment() bool {
	if s := r.structure(); !HidesAttachments(s) {
		return HasAttachment(s)
	}
	return r.layout().hasAttachment()
}

// unwrap opens winmail.dat and opaque-signed S/MIME, so that clients see what is inside.
func (r *reader) unwrap() *mime.Part {
	s := r.structure()
	reserve := func() error { return r.wrappers.Need(mime.UnwrapMemory(s.Size)) }
	s, content, err := mime.Unwrap(s, lazyMessage{r}, mime.UnwrapOptions{Reserve: reserve})
	if err != nil {
		r.fail(err)
		return &mime.Part{}
	}
	r.unwrapped = content
	return s.Root
}

func (r *reader) preview() string {
	s := r.Summary.Structure
	if r.Summary.Preview != "" || s == nil || !s.DeclaresWrapper() {
		return r.Summary.Preview
	}
	if r.fail(r.wrappers.Need(mime.UnwrapMemory(r.Summary.RawBytes))); r.err != nil {
		return ""
	}
	preview, err := mime.WrappedPreview(s, lazyMessage{r})
	r.fail(err)
	return preview
}

// lazyMessage opens the message when it is first read.
type lazyMessage struct{ *reader }

func (m lazyMessage) ReadAt(p []byte, off int64) (int, error) {
	if m.raw == nil && m.err == nil {
		m.raw, m.err = m.Open()
	}
	if m.err != nil {
		return 0, m.err
	}
	return m.raw.ReadAt(p, off)
}

func (r *reader) section(start, end int64) io.Reader {
	if r.unwrapped != nil {
		return io.NewSectionReader(r.unwrapped, start, end-start)
	}
	return io.NewSectionReader(lazyMessage{r}, start, end-start)
}
