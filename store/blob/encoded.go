package blob

import (
	"crypto/sha256"
	"fmt"
	"io"
	"os"

	"github.com/quorumail/quorumail/internal/spool"
	"github.com/quorumail/quorumail/store"
)

// Encoded is a finished container, in memory or in an unnamed file.
type Encoded struct {
	// Digest is the SHA-256 of the raw bytes.
	Digest [sha256.Size]byte
	// RawBytes is the length of the body.
	RawBytes int64
	// CompressedBytes is the length of the container.
	CompressedBytes int64

	// A small container is all in head. Of a large one, head is the header.
	head   []byte
	frames *spool.Buffer
	shared io.ReaderAt // for ReadAt
}

// ID names the body under a nonce.
func (e *Encoded) ID(nonce [store.NonceBytes]byte) store.BodyID {
	return store.NewBodyID(e.Digest, nonce)
}

// Bytes returns the whole container if its frames take at most 256 KiB, or else nil. It must not be
// changed, and stays valid after Close.
func (e *Encoded) Bytes() []byte {
	if e.frames != nil {
		return nil
	}
	return e.head
}

// Open reads the container from its beginning. Any number of readers may be open; Close ends them all.
func (e *Encoded) Open() *io.SectionReader {
	return io.NewSectionReader(e.reader(), 0, e.CompressedBytes)
}

// OpenRaw reads the body itself. It needs no Close, and Close of the Encoded ends it.
func (e *Encoded) OpenRaw() (Reader, error) { return NewReader(e.reader(), e.CompressedBytes) }

// ReadAt reads from the container.
func (e *Encoded) ReadAt(p []byte, off int64) (int, error) { return e.shared.ReadAt(p, off) }

// Close lets the container go.
func (e *Encoded) Close() error {
	if e.frames == nil {
		return nil
	}
	return e.frames.Close()
}

// reader returns a reader with a cache of its own, so that concurrent copies do not evict each
// other's block of the spool file.
func (e *Encoded) reader() io.ReaderAt {
	if e.frames == nil {
		return containerReader{head: e.head}
	}
	return containerReader{e.head, e.frames.NewReader()}
}

type containerReader struct {
	head   []byte
	frames io.ReaderAt // may be nil
}

func (c containerReader) ReadAt(p []byte, off int64) (int, error) {
	if off < 0 {
		return 0, fmt.Errorf("read container at %d: %w", off, os.ErrInvalid)
	}
	head := int64(len(c.head))
	n := copy(p, c.head[min(off, head):])
	if n == len(p) || c.frames == nil {
		return copied(n, len(p))
	}
	m, err := c.frames.ReadAt(p[n:], off+int64(n)-head)
	return n + m, err
}

// copied is the answer of a ReadAt that copied n of want bytes.
func copied(n, want int) (int, error) {
	if n < want {
		return n, io.EOF
	}
	return n, nil
}
