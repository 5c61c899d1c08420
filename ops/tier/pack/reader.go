package pack

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"sync/atomic"

	"github.com/quorumail/quorumail/internal/spool"
	"github.com/quorumail/quorumail/store"
)

const (
	// smallBytes is the size up to which a body is decrypted into memory.
	smallBytes = 1 << 20
	// maxDownloads bounds the requests at a time, and with them the memory for ranges.
	maxDownloads = 32
	// spareDiskBytes is the free space that downloads leave on the disk.
	spareDiskBytes = 64 << 20
)

// Container is a decrypted body.
type Container struct {
	*io.SectionReader
	release func()
}

// Close lets the cache drop the body.
func (c *Container) Close() error {
	if c.release != nil {
		c.release()
		c.release = nil
	}
	return nil
}

// Reader reads single bodies through a bounded cache (T3). It may be used concurrently.
type Reader struct {
	spoolDir  string
	freeBytes func() (int64, error)
	downloads chan struct{} // holds a token for each request in progress
	arriving  atomic.Int64  // bytes of large bodies on their way to the disk
	memory    spool.Budget
	ranges    rangeCache
	large     largeCache
}

// NewReader returns a Reader that keeps large bodies in unnamed files in spoolDir. freeBytes returns
// the free space there.
func NewReader(spoolDir string, freeBytes func() (int64, error)) *Reader {
	return &Reader{spoolDir: spoolDir, freeBytes: freeBytes, downloads: make(chan struct{}, maxDownloads)}
}

// Close empties the cache. Containers that are open stay readable.
func (r *Reader) Close() { r.large.trim(0) }

// Open returns a whole, authenticated body. It fails with ErrDamaged only if two downloads show
// damage, because the first may have been damaged in transit.
func (r *Reader) Open(ctx context.Context, src Source, o Object, b Body) (*Container, error) {
	open := r.openSmall
	if b.Length > smallBytes {
		open = r.openLarge
	}
	c, err := open(ctx, src, o, b)
	if errors.Is(err, ErrDamaged) {
		r.ranges.forget(o.Name) // without neighbours, the next request is for this body alone
		c, err = open(ctx, src, o, b)
	}
	if errors.Is(err, ErrDamaged) {
		r.ranges.forget(o.Name)
	}
	return c, err
}

func (r *Reader) openSmall(ctx context.Context, src Source, o Object, b Body) (*Container, error) {
	aead, err := o.cipher()
	if err != nil {
		return nil, err
	}
	encrypted, err := r.ranges.get(ctx, o, b, func(offset int64, data []byte) error {
		return r.download(ctx, src, o, offset, int64(len(data)), func(in io.Reader) error {
			_, err := io.ReadFull(in, data)
			return err
		})
	})
	if err != nil {
		return nil, err
	}
	plain := bytes.NewBuffer(make([]byte, 0, b.Length))
	if err := decrypt(aead, b, bytes.NewReader(encrypted), plain); err != nil {
		return nil, err
	}
	return &Container{SectionReader: io.NewSectionReader(bytes.NewReader(plain.Bytes()), 0, int64(plain.Len()))}, nil
}

// openLarge keeps the decrypted body, because clients fetch a large message in many small parts.
func (r *Reader) openLarge(ctx context.Context, src Source, o Object, b Body) (*Container, error) {
	if c := r.large.open(b.ID); c != nil {
		return c, nil
	}
	aead, err := o.cipher()
	if err != nil {
		return nil, err
	}
	capacity, release, err := r.reserve(b.Length)
	if err != nil {
		return nil, err
	}
	defer release()
	buffer := spool.New(r.spoolDir, &r.memory)
	err = r.download(ctx, src, o, b.Offset, b.Length, func(in io.Reader) error { return decrypt(aead, b, in, buffer) })
	if err != nil {
		return nil, errors.Join(err, buffer.Close())
	}
	r.ranges.passed(o.Name, b)
	return r.large.add(b.ID, buffer, capacity), nil
}

// reserve finds room for a download until release, and returns how much the cache may hold now.
func (r *Reader) reserve(sizeBytes int64) (capacity int64, release func(), err error) {
	free, err := r.freeBytes()
	if err != nil {
		return 0, nil, fmt.Errorf("determine the free disk space: %w", err)
	}
	capacity = min(maxLargeBytes, max(0, free/10))
	r.large.trim(capacity)
	release = func() { r.arriving.Add(-sizeBytes) }
	if free < r.arriving.Add(sizeBytes)+spareDiskBytes {
		release()
		return 0, nil, store.Errorf(store.ErrNoSpace, "this node has no room for a message of %d MiB", sizeBytes>>20)
	}
	return capacity, release, nil
}

func (r *Reader) download(ctx context.Context, src Source, o Object, offset, length int64, read func(io.Reader) error) error {
	select {
	case r.downloads <- struct{}{}:
		defer func() { <-r.downloads }()
	case <-ctx.Done():
		return ctx.Err()
	}
	in, err := src.GetRange(ctx, o.Name, offset, length)
	if err != nil {
		return classify(err)
	}
	defer in.Close()
	return classify(read(in))
}
