package smtpd

import (
	"bytes"
	"fmt"
	"io"

	"github.com/quorumail/quorumail/store"
)

// spoolMemoryBytes is how much of a message is kept in memory while it is judged; a larger one goes to a file as a whole.
const spoolMemoryBytes = 256 << 10

// spool is a message's content, to be read more than once. Its file has no name any longer: whatever ends the process, nothing is left of it.
type spool struct {
	dir  string
	room SpoolRoom
	mem  bytes.Buffer
	file *spoolFile
	size int64
}

// newSpool keeps what fill writes.
func newSpool(dir string, room SpoolRoom, fill func(io.Writer) error) (*spool, error) {
	s := &spool{dir: dir, room: room}
	if err := fill(s); err != nil {
		s.close()
		return nil, err
	}
	return s, nil
}

// Write implements io.Writer, for newSpool.
func (s *spool) Write(b []byte) (int, error) {
	if err := s.room.Take(int64(len(b))); err != nil {
		return 0, fmt.Errorf("spool a message: %w", err)
	}
	if s.file == nil && s.mem.Len()+len(b) > spoolMemoryBytes {
		if err := s.spill(); err != nil {
			return 0, err
		}
	}
	s.size += int64(len(b))
	if s.file == nil {
		return s.mem.Write(b)
	}
	return s.file.Write(b)
}

// spill moves what there is to a file.
func (s *spool) spill() (err error) {
	if s.file, err = newSpoolFile(s.dir); err != nil {
		return err
	}
	_, err = s.file.Write(s.mem.Bytes())
	s.mem = bytes.Buffer{}
	return err
}

// noSpace: whatever keeps a file from being written, this node cannot take the message now.
func noSpace(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("spool a message: %w: %w", store.ErrNoSpace, err)
}

// open reads from the start.
func (s *spool) open() (io.ReadCloser, error) {
	if s.file == nil {
		return openMemory{bytes.NewReader(s.mem.Bytes())}, nil // which is copied without a buffer
	}
	return openFile{s.section()}, nil
}

// Unlike io.NopCloser, these keep ReadAt, which filters use to look into attachments.
type (
	openMemory struct{ *bytes.Reader }
	openFile   struct{ *io.SectionReader }
)

func (openMemory) Close() error { return nil }
func (openFile) Close() error   { return nil }

// section reads anywhere.
func (s *spool) section() *io.SectionReader {
	if s.file == nil {
		return io.NewSectionReader(bytes.NewReader(s.mem.Bytes()), 0, s.size)
	}
	return io.NewSectionReader(&spoolReader{file: s.file}, 0, s.size)
}

// failure is the error of a read, if any has failed: its reader may have taken that for the end of the message, or for a fault of the sender's.
func (s *spool) failure() error {
	if s == nil || s.file == nil {
		return nil
	}
	if err := s.file.failed.Load(); err != nil {
		return *err
	}
	return nil
}

// close ends it; no reader is used after.
func (s *spool) close() {
	if s.file != nil {
		_ = s.file.f.Close() // the file is gone with it
		s.file = nil
	}
	s.room.Release()
}

// unbounded has room for everything.
type unbounded struct{}

func (unbounded) Take(int64) error { return nil }
func (unbounded) Release()         {}
