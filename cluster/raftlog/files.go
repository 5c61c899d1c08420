package raftlog

import (
	"errors"
	"fmt"
	"io/fs"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/raft-wal/types"

	"github.com/quorumail/quorumail/store/durable"
)

// segmentFiles gives raft-wal the node's file system.
type segmentFiles struct{ fs vfs.FS }

// ListDir lists names.
func (s segmentFiles) ListDir(dir string) ([]string, error) { return s.fs.List(dir) }

// Create makes a file. The size is a hint.
func (s segmentFiles) Create(dir, name string, _ uint64) (types.WritableFile, error) {
	path := s.fs.PathJoin(dir, name)
	if _, err := s.fs.Stat(path); err == nil {
		return nil, fmt.Errorf("create %s: %w", path, fs.ErrExist)
	}
	f, err := s.fs.OpenReadWrite(path, vfs.WriteCategoryUnspecified)
	if err != nil {
		return nil, err
	}
	return &segmentFile{File: f, disk: durable.Disk{FS: s.fs}, dir: dir}, nil
}

// Delete removes a file durably.
func (s segmentFiles) Delete(dir, name string) error {
	return durable.Disk{FS: s.fs}.Remove(s.fs.PathJoin(dir, name))
}

// OpenReader opens a file for reading.
func (s segmentFiles) OpenReader(dir, name string) (types.ReadableFile, error) {
	return s.fs.Open(s.fs.PathJoin(dir, name))
}

// OpenWriter opens a file that must exist.
func (s segmentFiles) OpenWriter(dir, name string) (types.WritableFile, error) {
	path := s.fs.PathJoin(dir, name)
	info, err := s.fs.Stat(path)
	if err != nil {
		return nil, err
	}
	f, err := s.fs.OpenReadWrite(path, vfs.WriteCategoryUnspecified)
	if err != nil {
		return nil, err
	}
	return &segmentFile{File: f, disk: durable.Disk{FS: s.fs}, dir: dir, size: info.Size()}, nil
}

// segmentFile makes its own name durable with its first bytes.
type segmentFile struct {
	vfs.File
	disk  durable.Disk
	dir   string
	named atomic.Bool

	// raft-wal has one writer.
	size    int64
	average int // bytes of the recent batches
}

// To sync a file that has grown, the file system must write its new size as well, most of them through their journal. So a small batch that makes the file grow
// takes zeros along, which the next ones only overwrite. To raft-wal zeros are the segment's end. Large batches would use them up at once.
// Under load small and large batches alternate, so the recent average decides.
const (
	smallBatchBytes = 32 << 10
	// The file grows by growBatches average batches, and by growBytes at least.
	growBatches = 16
	growBytes   = 32 << 10
	// zeroWriteBytes bounds one write of zeros. Linux caches a large write in large folios, and each
	// later batch would make a whole folio dirty.
	zeroWriteBytes = 16 << 10
)

// WriteAt implements io.WriterAt.
func (f *segmentFile) WriteAt(p []byte, at int64) (int, error) {
	f.average += (len(p) - f.average) / 8
	grows := at+int64(len(p)) > f.size
	n, err := f.File.WriteAt(p, at)
	f.size = max(f.size, at+int64(n))
	if err == nil && grows && max(len(p), f.average) <= smallBatchBytes {
		err = f.extend(at + int64(max(growBytes, growBatches*f.average)))
	}
	return n, err
}

// extend appends zeros until the file has the given size.
func (f *segmentFile) extend(size int64) error {
	zeros := make([]byte, zeroWriteBytes)
	for f.size < size {
		n, err := f.File.WriteAt(zeros[:min(size-f.size, zeroWriteBytes-f.size%zeroWriteBytes)], f.size)
		if f.size += int64(n); err != nil {
			return err
		}
	}
	return nil
}

// Sync makes the bytes durable.
func (f *segmentFile) Sync() error {
	err := durable.SyncData(f.File)
	if !f.named.Swap(true) {
		err = errors.Join(err, f.disk.SyncDir(f.dir))
	}
	return err
}
