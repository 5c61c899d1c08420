package moving

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
)

// spoolMemory is how much of a message stays in memory. Longer ones go into a file without a name.
const spoolMemory = 4 << 20

// spool keeps one message after the other while it is handed over, perhaps more than once.
type spool struct {
	memory bytes.Buffer
	file   *os.File // nil until it is needed
	size   int64
}

// fill takes a message in the place of the one before. The error is the reader's, or that of the disk.
func (s *spool) fill(r io.Reader) (err error) {
	s.memory.Reset()
	s.size, err = io.CopyN(&s.memory, r, spoolMemory)
	if errors.Is(err, io.EOF) {
		return nil
	}
	if err != nil {
		return err
	}
	if s.file == nil {
		if s.file, err = os.CreateTemp("", "quorumail-import-"); err != nil {
			return fmt.Errorf("create a temporary file for a large message: %w", err)
		}
		if err := os.Remove(s.file.Name()); err != nil {
			return fmt.Errorf("create a temporary file for a large message: %w", err)
		}
	}
	if _, err := s.file.Seek(0, io.SeekStart); err != nil {
		return err
	}
	n, err := io.Copy(s.file, r)
	s.size += n
	return err
}

func (s *spool) reader() io.Reader {
	if s.size <= spoolMemory {
		return bytes.NewReader(s.memory.Bytes())
	}
	return io.MultiReader(bytes.NewReader(s.memory.Bytes()), io.NewSectionReader(s.file, 0, s.size-spoolMemory))
}

func (s *spool) close() {
	if s.file != nil {
		_ = s.file.Close() // it has no name: nothing is left of it
	}
}
