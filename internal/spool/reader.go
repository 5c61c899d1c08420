package spool

import (
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"sync"
)

// ErrCorrupt means that the file did not return what was written.
var ErrCorrupt = errors.New("spool file is corrupt: the data read differs from the data written")

// Reader reads a Buffer. Read, Seek and WriteTo share a position and are for one goroutine. ReadAt
// may be called concurrently.
type Reader struct {
	*io.SectionReader
	blocks *blockReader
}

// NewReader returns a Reader at the start of the content. Nothing may be written afterwards.
func (b *Buffer) NewReader() *Reader {
	r := &blockReader{b: b, cached: -1}
	return &Reader{io.NewSectionReader(r, 0, b.size), r}
}

// WriteTo implements io.WriterTo without copying.
func (r *Reader) WriteTo(w io.Writer) (total int64, err error) {
	off, _ := r.Seek(0, io.SeekCurrent) // cannot fail
	for off < r.Size() && err == nil {
		var n int
		n, err = r.blocks.use(off, w.Write)
		total += int64(n)
		off, _ = r.Seek(int64(n), io.SeekCurrent)
	}
	return total, err
}

// Close implements io.Closer. It does nothing, because the Buffer owns the content.
func (r *Reader) Close() error { return nil }

// blockReader keeps the block that it last read from the file, because most reads are short and
// sequential.
type blockReader struct {
	b *Buffer

	mu     sync.Mutex
	cache  *block
	cached int // the index of the block in cache, or -1
}

// ReadAt implements io.ReaderAt for a SectionReader, which keeps reads within the content.
func (r *blockReader) ReadAt(p []byte, off int64) (n int, err error) {
	for n < len(p) && err == nil {
		var copied int
		copied, err = r.use(off+int64(n), func(b []byte) (int, error) { return copy(p[n:], b), nil })
		n += copied
	}
	return n, err
}

// use calls f with the content from off to the end of its block.
func (r *blockReader) use(off int64, f func([]byte) (int, error)) (int, error) {
	b := r.b
	if err := b.beginRead(); err != nil {
		return 0, err
	}
	defer b.endRead()
	i, from := int(off/blockBytes), off%blockBytes
	if i >= len(b.sums) {
		return f(b.memory[i-len(b.sums)][from:min(blockBytes, b.size-off+from)])
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if err := r.load(i); err != nil {
		return 0, err
	}
	return f(r.cache[from:])
}

// load reads a block of the file into the cache. r.mu is held.
func (r *blockReader) load(i int) error {
	if r.cached == i {
		return nil
	}
	if r.cache == nil {
		r.cache = new(block)
	}
	r.cached = -1
	_, err := r.b.file.ReadAt(r.cache[:], int64(i)*blockBytes)
	if err == io.EOF || err == nil && crc32.Checksum(r.cache[:], castagnoli) != r.b.sums[i] {
		err = ErrCorrupt
	}
	if err != nil {
		return r.b.fail(fmt.Errorf("read a message from its spool %s: %w", r.b.file.Name(), err))
	}
	r.cached = i
	return nil
}

// fail records the first error for Err, and returns err.
func (b *Buffer) fail(err error) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.failure == nil && !errors.Is(err, os.ErrClosed) {
		b.failure = err
	}
	return err
}
