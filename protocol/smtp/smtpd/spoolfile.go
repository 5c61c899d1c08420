package smtpd

import (
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"sync"
	"sync/atomic"
)

// spoolBlockBytes is how much of a spoolFile has one checksum, and is read at once.
const spoolBlockBytes = 32 << 10

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

var errSpoolDamaged = errors.New("spool file is corrupt: the data read differs from the data written")

// spoolFile is a file without a name that gives back what was written, or an error. What is read from it gets its digest only afterwards, so a
// bit that the disk flipped here would be stored on all nodes as if it had been sent.
type spoolFile struct {
	f      *os.File
	size   int64
	sums   []uint32              // of each block, the last one as far as it is written
	failed atomic.Pointer[error] // of the first read that did
}

func newSpoolFile(dir string) (*spoolFile, error) {
	f, err := os.CreateTemp(dir, "smtpd-*.tmp")
	if err != nil {
		return nil, noSpace(err)
	}
	if err := os.Remove(f.Name()); err != nil {
		return nil, errors.Join(fmt.Errorf("spool a message: %w", err), f.Close())
	}
	return &spoolFile{f: f}, nil
}

// Write implements io.Writer. All writes come before the first read.
func (s *spoolFile) Write(b []byte) (int, error) {
	n, err := s.f.Write(b)
	for rest := b[:n]; len(rest) > 0; {
		filled := int(s.size % spoolBlockBytes)
		if filled == 0 {
			s.sums = append(s.sums, 0)
		}
		part, last := rest[:min(len(rest), spoolBlockBytes-filled)], &s.sums[len(s.sums)-1]
		*last = crc32.Update(*last, castagnoli, part)
		s.size, rest = s.size+int64(len(part)), rest[len(part):]
	}
	return n, noSpace(err)
}

// readBlock reads a block into buffer, which has room for one.
func (s *spoolFile) readBlock(i int64, buffer []byte) ([]byte, error) {
	block := buffer[:min(spoolBlockBytes, s.size-i*spoolBlockBytes)]
	_, err := s.f.ReadAt(block, i*spoolBlockBytes)
	if err == io.EOF || err == nil && crc32.Checksum(block, castagnoli) != s.sums[i] {
		err = errSpoolDamaged
	}
	if err != nil {
		failed := fmt.Errorf("read a message from its spool %s: %w", s.f.Name(), err)
		s.failed.CompareAndSwap(nil, &failed)
		return nil, failed
	}
	return block, nil
}

// spoolReader keeps the block that it read last, for most reads are short and in order.
type spoolReader struct {
	file *spoolFile

	mu     sync.Mutex // rules of several recipients share a reader
	buffer [spoolBlockBytes]byte
	block  []byte // nil: none
	index  int64  // of block
}

// ReadAt implements io.ReaderAt.
func (r *spoolReader) ReadAt(p []byte, off int64) (n int, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for n < len(p) {
		at := off + int64(n)
		if at >= r.file.size {
			return n, io.EOF
		}
		if i := at / spoolBlockBytes; r.block == nil || r.index != i {
			if r.block, err = r.file.readBlock(i, r.buffer[:]); err != nil {
				return n, err
			}
			r.index = i
		}
		n += copy(p[n:], r.block[at%spoolBlockBytes:])
	}
	return n, nil
}
