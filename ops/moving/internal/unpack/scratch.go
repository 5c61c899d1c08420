package unpack

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"syscall"
)

// A source may expand to maxRatio times its size plus baseAllowance. Mail compresses far less.
const (
	maxRatio      = 200
	baseAllowance = 256 << 20
)

// Scratch is temporary storage for unpacked data. The zero value is ready to use. Only reading the
// returned sections is safe for concurrent use.
type Scratch struct {
	file    *os.File
	dir     string
	used    int64
	room    int64 // what the disk allows
	allowed int64 // what the sources justify
}

// Store saves r, which was decompressed from a file of packedBytes.
func (s *Scratch) Store(ctx context.Context, r io.Reader, packedBytes int64) (*io.SectionReader, error) {
	s.allow(packedBytes)
	return s.append(ctx, r)
}

func (s *Scratch) allow(packedBytes int64) { s.allowed = s.used + baseAllowance + maxRatio*packedBytes }

// create avoids /tmp, which is often kept in memory.
func (s *Scratch) create() error {
	f, err := os.CreateTemp(cmp.Or(os.Getenv("TMPDIR"), "/var/tmp"), "quorumail-import-")
	if s.dir = cmp.Or(os.Getenv("TMPDIR"), "/var/tmp"); err != nil {
		s.dir = os.TempDir()
		f, err = os.CreateTemp(s.dir, "quorumail-import-")
	}
	if err != nil {
		return err
	}
	var disk syscall.Statfs_t
	if err := errors.Join(os.Remove(f.Name()), syscall.Statfs(s.dir, &disk)); err != nil {
		return errors.Join(err, f.Close())
	}
	// A node may share the disk, and has to store the same mail.
	s.file, s.room = f, int64(disk.Bavail)*int64(disk.Bsize)/2
	return nil
}

// errStop marks errors after which nothing more can be stored.
var errStop = errors.New("cannot unpack")

func (s *Scratch) append(ctx context.Context, r io.Reader) (*io.SectionReader, error) {
	if s.file == nil {
		if err := s.create(); err != nil {
			return nil, fmt.Errorf("%w: create a temporary file: %w", errStop, err)
		}
	}
	limit := min(s.room, s.allowed) - s.used
	n, err := io.Copy(io.NewOffsetWriter(s.file, s.used), io.LimitReader(cancelable{ctx.Err, r}, limit+1))
	switch {
	case err != nil:
		return nil, err
	case n > limit && s.room < s.allowed:
		return nil, fmt.Errorf("%w: the contents need more than half of the free space in %s; set TMPDIR to a larger disk, or extract the file yourself", errStop, s.dir)
	case n > limit:
		return nil, fmt.Errorf("%w: the contents are more than %d times as large as the file; if you trust the file, extract it yourself", errStop, maxRatio)
	}
	s.used += n
	return io.NewSectionReader(s.file, s.used-n, n), nil
}

// Close frees the storage.
func (s *Scratch) Close() error {
	if s.file == nil {
		return nil
	}
	return s.file.Close()
}

type cancelable struct {
	canceled func() error
	r        io.Reader
}

// Read implements io.Reader.
func (c cancelable) Read(p []byte) (int, error) {
	if err := c.canceled(); err != nil {
		return 0, fmt.Errorf("%w: %w", errStop, err)
	}
	return c.r.Read(p)
}
