package bodymove

import (
	"bytes"
	"errors"
	"hash/crc32"
	"io"
	"os"
	"time"

	"github.com/quorumail/quorumail/store/durable"
)

const (
	chunkBytes = 1 << 20
	// blockBytes is the unit in which the holes of a segment stay holes.
	blockBytes = 4096
)

var errMismatch = errors.New("the copy differs from what was written: the target disk is faulty")

// copier copies files and verifies the copies.
type copier struct {
	buffer []byte
	table  *crc32.Table
	wrote  func(bytes int) error // an error ends the copy
}

func newCopier(wrote func(bytes int) error) *copier {
	return &copier{make([]byte, chunkBytes), crc32.MakeTable(crc32.Castagnoli), wrote}
}

// copyFile creates target only if the copy is durable and reads back correctly. modified is the
// source's time from before the copy, so a source that changes meanwhile is copied again later.
func (c *copier) copyFile(source, target string, modified time.Time) error {
	in, err := os.Open(source)
	if err != nil {
		return err
	}
	defer in.Close()
	out, err := os.OpenFile(target+".part", os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	if err := errors.Join(c.fill(out, in, modified), out.Close()); err != nil {
		return errors.Join(err, os.Remove(out.Name()))
	}
	return durable.Rename(out.Name(), target)
}

func (c *copier) fill(out, in *os.File, modified time.Time) error {
	size, sum, err := c.scan(in, func(chunk []byte, offset int64) error {
		written, err := writeSparse(out, chunk, offset)
		if err != nil {
			return err
		}
		return c.wrote(written)
	})
	if err != nil {
		return err
	}
	if err := errors.Join(out.Truncate(size), os.Chtimes(out.Name(), modified, modified), durable.SyncFile(out)); err != nil {
		return err
	}
	return c.verify(out, size, sum)
}

// verify reads a synced file back from its disk.
func (c *copier) verify(f *os.File, size int64, sum uint32) error {
	dropCache(f)
	defer dropCache(f) // the copy must not displace what the running node has cached
	gotSize, gotSum, err := c.scan(f, func([]byte, int64) error { return nil })
	if err == nil && (gotSize != size || gotSum != sum) {
		return errMismatch
	}
	return err
}

// scan passes a file to each in chunks, and returns its length and checksum.
func (c *copier) scan(f *os.File, each func(chunk []byte, offset int64) error) (size int64, sum uint32, err error) {
	for {
		n, readErr := f.ReadAt(c.buffer, size)
		if readErr != nil && !errors.Is(readErr, io.EOF) {
			return size, sum, readErr
		}
		err = each(c.buffer[:n], size)
		size, sum = size+int64(n), crc32.Update(sum, c.table, c.buffer[:n])
		if err != nil || readErr != nil {
			return size, sum, err
		}
	}
}

// writeSparse writes the runs of blocks that are not all zero.
func writeSparse(f *os.File, chunk []byte, offset int64) (written int, err error) {
	var zeros [blockBytes]byte
	isHole := func(at int) bool { return bytes.HasPrefix(zeros[:], chunk[at:min(at+blockBytes, len(chunk))]) }
	for begin := 0; begin < len(chunk) && err == nil; begin += blockBytes {
		end := begin
		for end < len(chunk) && !isHole(end) {
			end = min(end+blockBytes, len(chunk))
		}
		_, err = f.WriteAt(chunk[begin:end], offset+int64(begin))
		written, begin = written+end-begin, end
	}
	return written, err
}
