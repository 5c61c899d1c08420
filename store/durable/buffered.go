package durable

import (
	"bufio"
	"errors"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// Buffered collects calls of Write in a buffer, which every sync and Close flush first. It is for a
// file that is only appended to, and not read before then.
func Buffered(f vfs.File, bufferBytes int) vfs.File {
	return bufferedFile{f, bufio.NewWriterSize(f, bufferBytes)}
}

type bufferedFile struct {
	vfs.File
	buffer *bufio.Writer
}

func (f bufferedFile) Write(p []byte) (int, error) { return f.buffer.Write(p) }
func (f bufferedFile) Sync() error                 { return f.flushAnd(f.File.Sync) }
func (f bufferedFile) SyncData() error             { return f.flushAnd(f.File.SyncData) }
func (f bufferedFile) Close() error                { return errors.Join(f.buffer.Flush(), f.File.Close()) }

// SyncTo flushes too, because a file system may answer that it has synced the whole file.
func (f bufferedFile) SyncTo(length int64) (fullSync bool, err error) {
	if err := f.buffer.Flush(); err != nil {
		return false, err
	}
	return f.File.SyncTo(length)
}

func (f bufferedFile) flushAnd(sync func() error) error {
	if err := f.buffer.Flush(); err != nil {
		return err
	}
	return sync()
}
