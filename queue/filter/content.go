package filter

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/queue/filter/archive"
)

// Limits on what is looked at of one message.
const (
	// MaxTextBytes bounds the decoded text of all text parts together.
	MaxTextBytes = 1 << 20
	// MaxTextParts bounds the text parts.
	MaxTextParts = 50
	// MaxHeaderBytes bounds the message's header.
	MaxHeaderBytes = mime.MaxHeaderBytes
)

// content reads a message for the rules: its header, its structure, its texts.
type content struct {
	m *Message
	// cut tells that there was more than is looked at.
	cut bool

	raw       *randomAccess
	unwrapped io.ReaderAt
	calendars calendars
}

// cancellable is a reader that ends with its context.
type cancellable struct {
	io.ReadCloser
	stopped func() error
}

func (r *cancellable) Read(p []byte) (int, error) {
	if err := r.stopped(); err != nil {
		return 0, err
	}
	return r.ReadCloser.Read(p)
}

// WriteTo implements io.WriterTo, so that a message in memory is not copied.
func (r *cancellable) WriteTo(w io.Writer) (int64, error) {
	return io.Copy(cancellableWriter{w, r.stopped}, r.ReadCloser)
}

type cancellableWriter struct {
	w       io.Writer
	stopped func() error
}

func (w cancellableWriter) Write(p []byte) (int, error) {
	if err := w.stopped(); err != nil {
		return 0, err
	}
	return w.w.Write(p)
}

// OpenContext is Open with a reader that fails once ctx has ended. The error is ErrNoContent if
// Open is nil.
func (m *Message) OpenContext(ctx context.Context) (io.ReadCloser, error) {
	if m.Open == nil {
		return nil, ErrNoContent
	}
	r, err := m.Open()
	if err != nil {
		return nil, fmt.Errorf("open content: %w", err)
	}
	return &cancellable{ReadCloser: r, stopped: ctx.Err}, nil
}

// header returns the message's own header fields.
func (c *content) header(ctx context.Context) (mime.Header, error) {
	r, err := c.m.OpenContext(ctx)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	raw, err := io.ReadAll(io.LimitReader(r, MaxHeaderBytes))
	if err != nil {
		return nil, fmt.Errorf("read header: %w", err)
	}
	h := mime.ParseHeader(raw)
	used := 0
	for _, f := range h {
		used += len(f.Raw)
	}
	c.cut = c.cut || used == MaxHeaderBytes
	return h, nil
}

// structure finds the parts of the message, including those inside calendars, winmail.dat and opaque-signed
// S/MIME. They can be read until close is called.
func (c *content) structure(ctx context.Context) (*mime.Structure, error) {
	r, err := c.m.OpenContext(ctx)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	st, wrapped, err := mime.ScanStructure(r)
	if err != nil {
		return nil, err
	}
	c.raw = newRandomAccess(ctx, c.m)
	var unwrapped io.ReaderAt = c.raw
	if wrapped {
		if st, unwrapped, err = mime.Unwrap(st, c.raw, mime.UnwrapOptions{Everything: true}); err != nil {
			return nil, err
		}
	}
	c.calendars = calendars{message: unwrapped}
	err = c.calendars.open(st)
	c.unwrapped, c.cut = &c.calendars, c.cut || st.Truncated || c.calendars.cut
	return st, err
}

func (c *content) close() {
	if c.raw != nil {
		c.raw.close()
	}
}

// body reads the raw body of one of the parts that structure found.
func (c *content) body(p *mime.Part) io.Reader {
	return io.NewSectionReader(c.unwrapped, p.BodyStart, p.Size())
}

// errEnough ends a walk through parts.
var errEnough = errors.New("enough")

// bodies calls look with the raw body of each of the parts, until it returns errEnough.
func (c *content) bodies(parts []*mime.Part, look func(p *mime.Part, body io.Reader) error) error {
	for _, p := range parts {
		if err := look(p, c.body(p)); errors.Is(err, errEnough) {
			return nil
		} else if err != nil {
			return err
		}
	}
	return nil
}

// texts calls look for each text part with its decoded text.
func (c *content) texts(st *mime.Structure, look func(p *mime.Part, text io.Reader) error) error {
	parts := st.TextParts()
	if len(parts) > MaxTextParts {
		parts, c.cut = parts[:MaxTextParts], true
	}
	budget, seen := &io.LimitedReader{N: MaxTextBytes}, 0
	return c.bodies(parts, func(p *mime.Part, body io.Reader) error {
		seen++
		budget.R = mime.DecodePart(p, body)
		if err := look(p, budget); err != nil {
			return err
		}
		if budget.N > 0 {
			return nil
		}
		c.cut = c.cut || seen < len(parts) || more(budget.R)
		return errEnough
	})
}

// archived calls look for each name of a file in an archive that the message has with it, until it wants no more.
func (c *content) archived(ctx context.Context, st *mime.Structure, look func(p *mime.Part, name string) (more bool, err error)) error {
	files := files(st)
	if len(files) == 0 {
		return nil
	}
	var part *mime.Part
	names := &archive.Lister{Found: func(name string) error {
		if err := ctx.Err(); err != nil {
			return err
		}
		if more, err := look(part, name); err != nil || !more {
			return cmp.Or(err, errEnough)
		}
		return nil
	}}
	err := c.bodies(files, func(p *mime.Part, body io.Reader) error {
		part = p
		return names.List(p.FileName(), mime.DecodeTransfer(p.Encoding, body))
	})
	c.cut = c.cut || names.Cut
	return err
}

// more tells whether there is anything left.
func more(r io.Reader) bool {
	n, err := io.ReadFull(r, make([]byte, 1))
	return n > 0 || err != io.EOF
}

// OpenPart reads a part's own bytes, as who opens it sees them.
func (m *Message) OpenPart(p *mime.Part) (io.ReadCloser, error) {
	r, err := m.Open()
	if err != nil {
		return nil, fmt.Errorf("open the message: %w", err)
	}
	if _, err := io.CopyN(io.Discard, r, p.BodyStart); err != nil {
		_ = r.Close() // the first error says more
		return nil, fmt.Errorf("seek to a MIME part: %w", err)
	}
	return struct {
		io.Reader
		io.Closer
	}{mime.DecodeTransfer(p.Encoding, io.LimitReader(r, p.Size())), r}, nil
}
