package jmapd

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/membudget"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/bodywait"
	"github.com/quorumail/quorumail/store/storepb"
)

// OpenBlob reads a blob of Call.Account: an upload, a message or a decoded part. The id may be a creation id. store.ErrNotFound: there is none, or the
// user may not read it. What is whole, and no part, is also an io.ReaderAt and an io.Seeker.
func (c *Call) OpenBlob(ctx context.Context, id string) (io.ReadCloser, error) {
	if err := ctx.Err(); err != nil { // one call may name thousands
		return nil, err
	}
	id = c.Resolve(id)
	blobID, ok := jmap.ParseBlobID(id)
	if !ok {
		return c.openModuleBlob(ctx, id)
	}
	email, err := c.readable(ctx, store.EmailID(blobID.Email))
	if err != nil {
		return nil, err
	}
	body, err := bodywait.Open(ctx, nil, c.Store.OpenBody, store.BodyID(email.BodyId))
	if err != nil || len(blobID.Part) == 0 {
		return body, err
	}
	part := &partBlob{body: body, memory: c.memory.Scratch()}
	part.source, err = findPart(c.memory, &part.memory, io.NewSectionReader(body, 0, body.Size()), email.Summary, blobID.Part)
	if err != nil {
		return nil, errors.Join(err, part.Close())
	}
	part.Reader = part.source.open()
	return part, nil
}

// partBlob is an open blob that is a part of a message.
type partBlob struct {
	io.Reader
	body   io.Closer
	source source
	memory membudget.Scratch
}

func (b *partBlob) Close() error {
	b.memory.Release()
	return b.body.Close()
}

// WithBlob calls f with random access to a blob. Only a part with a transfer encoding is read into
// memory for that. store.ErrTooLarge: the blob has more than maxBytes.
func (c *Call) WithBlob(ctx context.Context, id string, maxBytes int64, f func(*io.SectionReader) error) error {
	blob, err := c.OpenBlob(ctx, id)
	if err != nil {
		return err
	}
	defer blob.Close()
	scratch := c.memory.Scratch()
	defer scratch.Release()
	content, err := randomAccess(&scratch, blob, maxBytes)
	if err != nil {
		return err
	}
	if content.Size() > maxBytes {
		return blobTooLarge(maxBytes)
	}
	return f(content)
}

func randomAccess(scratch *membudget.Scratch, blob io.Reader, maxBytes int64) (*io.SectionReader, error) {
	part, isPart := blob.(*partBlob)
	if !isPart {
		whole := blob.(interface {
			io.ReaderAt
			Size() int64
		})
		return io.NewSectionReader(whole, 0, whole.Size()), nil
	}
	if !part.source.encoded() {
		return part.source.raw(), nil
	}
	room := min(part.source.part.Size(), maxBytes) + bytes.MinRead // so that the buffer never grows
	if err := scratch.Need(room); err != nil {
		return nil, err
	}
	decoded := bytes.NewBuffer(make([]byte, 0, room+1))
	size, err := decoded.ReadFrom(io.LimitReader(part, maxBytes+1))
	return io.NewSectionReader(bytes.NewReader(decoded.Bytes()), 0, size), err
}

// parsedFactor is how much memory a Sieve script or a calendar takes once it is parsed, for each
// of its bytes.
const parsedFactor = 100

// ReadBlob is OpenBlob for what must be in memory. store.ErrTooLarge: it has more than maxBytes.
// Until the call ends, it reserves the memory for the blob, and for parsing one blob at a time.
func (c *Call) ReadBlob(ctx context.Context, id string, maxBytes int64) ([]byte, error) {
	content, err := c.LoadBlob(ctx, id, maxBytes)
	if err != nil {
		return nil, err
	}
	return content, c.parsing.Need(parsedFactor * int64(len(content)))
}

// LoadBlob is ReadBlob for a caller that reserves the memory for parsing.
func (c *Call) LoadBlob(ctx context.Context, id string, maxBytes int64) ([]byte, error) {
	r, err := c.OpenBlob(ctx, id)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	content, err := c.memory.ReadAll(io.LimitReader(r, maxBytes+1))
	if err != nil {
		return nil, err
	}
	if int64(len(content)) > maxBytes {
		c.memory.Shrink(int64(len(content)))
		return nil, blobTooLarge(maxBytes)
	}
	return content, nil
}

func blobTooLarge(maxBytes int64) error {
	return store.Errorf(store.ErrTooLarge, "the blob exceeds %d bytes", maxBytes)
}

// readable is the record of an email that the user has uploaded, or is shown.
func (c *Call) readable(ctx context.Context, id store.EmailID) (*storepb.Email, error) {
	v := c.Store.View()
	defer v.Close()
	may, err := v.Uploaded(c.User.Account, id)
	for _, m := range c.Modules() {
		if !may && err == nil && m.Shows != nil {
			may, err = m.Shows(ctx, c, id)
		}
	}
	if err != nil || !may {
		return nil, cmp.Or(err, store.ErrNotFound)
	}
	return v.Email(id)
}

type memoryBlob struct{ *bytes.Reader }

func (memoryBlob) Close() error { return nil }

func (c *Call) openModuleBlob(ctx context.Context, id string) (io.ReadCloser, error) {
	for _, m := range c.Modules() {
		if m.Blob == nil {
			continue
		}
		if content, err := m.Blob(ctx, c, id); err == nil {
			return memoryBlob{bytes.NewReader(content)}, nil
		} else if !errors.Is(err, store.ErrNotFound) {
			return nil, err
		}
	}
	return nil, store.ErrNotFound
}
