package durable

import (
	"io/fs"
	"syscall"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// AllocatedBytes returns the disk space that a file takes. Holes and preallocation make that differ
// from its length, which is the answer for a file system that does not tell.
func AllocatedBytes(info fs.FileInfo) int64 {
	if stat, ok := info.Sys().(*syscall.Stat_t); ok {
		return stat.Blocks * 512
	}
	return info.Size()
}

// PunchHole frees a range of a file, which reads as zeros afterwards. The file keeps its length. The
// error is errors.ErrUnsupported if the file system cannot do that.
func PunchHole(f vfs.File, offset, length int64) error {
	return fallocate(f.Fd(), true, offset, length)
}

// Allocate extends a file to a length and reserves the disk space for it. The error is
// errors.ErrUnsupported if the file system cannot do that.
func Allocate(f vfs.File, length int64) error { return fallocate(f.Fd(), false, 0, length) }
