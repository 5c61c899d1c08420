package space

import (
	"cmp"
	"context"
	"errors"
	"io"
	"os"
	"strings"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/blob"
	"github.com/quorumail/quorumail/store/broken"
	"github.com/quorumail/quorumail/store/durable"
)

const (
	// spaceWait is how long a write waits for space. The node then fails, and its next start has the
	// second half of the reserve, and is rid of unfinished compactions. The Raft log gives up
	// sooner by itself, because a leader that cannot write it stops the whole cluster.
	spaceWait = time.Minute
	spacePoll = 100 * time.Millisecond
)

// dispensable reports whether a node survives a failed write of a file, which then must not wait or take
// the space that the log needs: a snapshot can be sent again, and the body store refuses a body.
func dispensable(base string) bool { return base == "incoming" || strings.HasPrefix(base, "seg-") }

// Guard returns a file system on which a change that finds the disk full releases the reserve, and is
// repeated until it fits. The stores treat any failed write as fatal, and a disk can fill up between two
// measurements. A failed fsync is never repeated, because the kernel may have dropped the data. Nothing
// waits before Run has begun, so that a start or a join without space fails at once.
func (r *Reserve) Guard(fs vfs.FS) vfs.FS { return retryingFS{cmp.Or(fs, vfs.Default), r} }

func (r *Reserve) retry(path string, change func() error) error {
	err := change()
	if !isNoSpace(err) || !r.running.Load() || broken.On(broken.WriteRetry) {
		return err
	}
	r.adjust() // releases the reserve, unless it is another disk that is full
	for began, logged := time.Now(), false; ; time.Sleep(spacePoll) {
		if err = change(); !isNoSpace(err) || time.Since(began) >= spaceWait {
			return err
		}
		if !logged {
			logged = true
			r.cfg.Logger.Error("the disk is full; waiting for space", "file", path, "limit", spaceWait)
		}
	}
}

func isNoSpace(err error) bool { return durable.IsNoSpace(err) || errors.Is(err, blob.ErrNoSpace) }

// GuardBodies is Guard for the bodies that Apply stores, which cannot be refused.
func (r *Reserve) GuardBodies(bodies blob.Store) blob.Store { return retryingBodies{bodies, r} }

type retryingBodies struct {
	blob.Store
	reserve *Reserve
}

func (b retryingBodies) Put(ctx context.Context, id store.BodyID, epoch uint64, encoded io.Reader, size int64, sync bool) error {
	again, seeks := encoded.(io.Seeker)
	if !seeks {
		return b.Store.Put(ctx, id, epoch, encoded, size, sync)
	}
	return b.reserve.retry("a message body", func() error {
		if _, err := again.Seek(0, io.SeekStart); err != nil {
			return err
		}
		return b.Store.Put(ctx, id, epoch, encoded, size, sync)
	})
}

type retryingFS struct {
	vfs.FS
	reserve *Reserve
}

func (s retryingFS) open(name string, open func() (vfs.File, error)) (f vfs.File, err error) {
	if dispensable(s.PathBase(name)) {
		return open()
	}
	if err := s.reserve.retry(name, func() (err error) { f, err = open(); return err }); err != nil {
		return nil, err
	}
	return retryingFile{f, name, s.reserve}, nil
}

func (s retryingFS) Create(name string, c vfs.DiskWriteCategory) (vfs.File, error) {
	return s.open(name, func() (vfs.File, error) { return s.FS.Create(name, c) })
}

func (s retryingFS) OpenReadWrite(name string, c vfs.DiskWriteCategory, opts ...vfs.OpenOption) (vfs.File, error) {
	return s.open(name, func() (vfs.File, error) { return s.FS.OpenReadWrite(name, c, opts...) })
}

func (s retryingFS) ReuseForWrite(from, name string, c vfs.DiskWriteCategory) (vfs.File, error) {
	return s.open(name, func() (vfs.File, error) { return s.FS.ReuseForWrite(from, name, c) })
}

func (s retryingFS) MkdirAll(dir string, perm os.FileMode) error {
	return s.reserve.retry(dir, func() error { return s.FS.MkdirAll(dir, perm) })
}

func (s retryingFS) Unwrap() vfs.FS { return s.FS }

type retryingFile struct {
	vfs.File
	path    string
	reserve *Reserve
}

func (f retryingFile) Write(p []byte) (written int, err error) {
	err = f.reserve.retry(f.path, func() error {
		n, err := f.File.Write(p[written:])
		written += n
		return err
	})
	return written, err
}

func (f retryingFile) WriteAt(p []byte, offset int64) (written int, err error) {
	err = f.reserve.retry(f.path, func() error {
		n, err := f.File.WriteAt(p[written:], offset+int64(written))
		written += n
		return err
	})
	return written, err
}
