package filter

import (
	"context"
	"fmt"
	"io"
)

// randomAccess reads a message at any offset, until its context ends. If the message's reader has no
// ReadAt, it skips forwards and reopens the message to go back. It is for one goroutine.
type randomAccess struct {
	stopped func() error
	open    func() (io.ReadCloser, error)
	r       io.ReadCloser // nil until the first read
	at      int64
}

func newRandomAccess(ctx context.Context, m *Message) *randomAccess {
	return &randomAccess{stopped: ctx.Err, open: m.Open}
}

// ReadAt implements io.ReaderAt.
func (a *randomAccess) ReadAt(p []byte, off int64) (n int, err error) {
	if err := a.stopped(); err != nil {
		return 0, err
	}
	if a.r == nil || off < a.at {
		a.close()
		r, err := a.open()
		if err != nil {
			return 0, fmt.Errorf("open content: %w", err)
		}
		a.r = r
	}
	if direct, ok := a.r.(io.ReaderAt); ok {
		return direct.ReadAt(p, off)
	}
	var skipped int64
	if off > a.at { // even an empty copy takes a buffer
		skipped, err = io.CopyN(io.Discard, &cancellable{a.r, a.stopped}, off-a.at)
	}
	for n < len(p) && err == nil {
		var got int
		got, err = a.r.Read(p[n:])
		n += got
	}
	a.at += skipped + int64(n)
	return n, err
}

func (a *randomAccess) close() {
	if a.r != nil {
		_ = a.r.Close() // it was only read
	}
	a.r, a.at = nil, 0
}

// openSection is io.NopCloser that keeps ReadAt.
type openSection struct{ *io.SectionReader }

func (openSection) Close() error { return nil }
