package smtpd

import (
	"fmt"
	"io"

	"github.com/quorumail/quorumail/internal/spool"
	"github.com/quorumail/quorumail/store"
)

// spooled is a message that filters or Sieve scripts read, with its share of the disk.
type spooled struct {
	buffer *spool.Buffer
	room   SpoolRoom
}

// newSpool keeps what fill writes.
func (c *Config) newSpool(fill func(io.Writer) error) (*spooled, error) {
	s := &spooled{buffer: spool.New(c.SpoolDir, c.SpoolMemory), room: unbounded{}}
	if c.SpoolRoom != nil {
		s.room = c.SpoolRoom()
	}
	if err := fill(s); err != nil {
		s.close()
		return nil, err
	}
	return s, nil
}

// Write implements io.Writer, for newSpool.
func (s *spooled) Write(b []byte) (int, error) {
	if err := s.room.Take(int64(len(b))); err != nil {
		return 0, fmt.Errorf("spool a message: %w", err)
	}
	n, err := s.buffer.Write(b)
	if err != nil { // whatever the cause, this node cannot take the message now
		return n, fmt.Errorf("spool a message: %w: %w", store.ErrNoSpace, err)
	}
	return n, nil
}

// open reads from the start. The reader also has ReadAt, which filters use to look into attachments.
func (s *spooled) open() (io.ReadCloser, error) { return s.buffer.NewReader(), nil }

func (s *spooled) section() *io.SectionReader { return s.buffer.NewReader().SectionReader }

// failure returns the error of a read, if any has failed. Its reader may have taken the error for
// the end of the message, or for a fault of the sender's.
func (s *spooled) failure() error {
	if s == nil {
		return nil
	}
	return s.buffer.Err()
}

func (s *spooled) close() {
	_ = s.buffer.Close() // the file has no name, so it is gone in any case
	s.room.Release()
}

// unbounded has room for everything.
type unbounded struct{}

func (unbounded) Take(int64) error { return nil }
func (unbounded) Release()         {}
