package jmapd

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/store"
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
	body, err := c.Store.OpenBody(ctx, store.BodyID(email.BodyId))
	if err != nil || len(blobID.Part) == 0 {
		return body, err
	}
	content, err := openPart(io.NewSectionReader(body, 0, body.Size()), email.Summary, blobID.Part, maxNesting)
	if err != nil {
		return nil, errors.Join(err, body.Close())
	}
	return struct {
		io.Reader
		io.Closer
	}{content, body}, nil
}

// ReadBlob is OpenBlob for what must be in memory. store.ErrTooLarge: it has more than maxBytes.
func (c *Call) ReadBlob(ctx context.Context, id string, maxBytes int64) ([]byte, error) {
	r, err := c.OpenBlob(ctx, id)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	return readAtMost(r, maxBytes)
}

func readAtMost(r io.Reader, maxBytes int64) ([]byte, error) {
	content, err := io.ReadAll(io.LimitReader(r, maxBytes+1))
	if int64(len(content)) > maxBytes {
		return nil, fmt.Errorf("a blob of more than %d bytes: %w", maxBytes, store.ErrTooLarge)
	}
	return content, err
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

// An attached message is decoded into memory to get at its parts.
const (
	maxNesting     = 5
	maxNestedBytes = 64 << 20
)

// openPart decodes a part of a message, whose stored summary spares reading all of it.
func openPart(message *io.SectionReader, stored []byte, path []int, nesting int) (io.Reader, error) {
	summary, err := mime.UnmarshalSummary(stored)
	if err != nil || summary.Structure == nil {
		if summary, err = mime.Summarize(message); err != nil {
			return nil, err
		}
	}
	end := slices.Index(path, 0)
	if end < 0 {
		end = len(path)
	}
	part := summary.Structure.Find(path[:end])
	if part == nil || end == 0 || nesting == 0 {
		return nil, store.ErrNotFound
	}
	content := mime.DecodeTransfer(part.Encoding, io.NewSectionReader(message, part.BodyStart, part.Size()))
	if end == len(path) {
		return content, nil
	}
	inner, err := readAtMost(content, maxNestedBytes)
	if err != nil {
		return nil, err
	}
	return openPart(io.NewSectionReader(bytes.NewReader(inner), 0, int64(len(inner))), nil, path[end+1:], nesting-1)
}
