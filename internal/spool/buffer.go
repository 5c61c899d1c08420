package spool

import (
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"sync"
	"sync/atomic"
)

const (
	// GuaranteedBytes is the size up to which a Buffer never uses a file.
	GuaranteedBytes = 256 << 10
	// MaxMemoryBytes is the size above which a Buffer always uses a file.
	MaxMemoryBytes = 8 << 20
	// BudgetBytes is the size of a Budget.
	BudgetBytes = 32 << 20

	blockBytes = 64 << 10
)

type block = [blockBytes]byte

var (
	blocks     = sync.Pool{New: func() any { return new(block) }}
	castagnoli = crc32.MakeTable(crc32.Castagnoli)
)

// Budget is the memory that buffers share beyond their GuaranteedBytes. The zero value has all
// BudgetBytes available, and a nil Budget has none.
type Budget struct{ used atomic.Int64 }

// take takes one block, and reports whether there was one.
func (m *Budget) take() bool {
	if m == nil {
		return false
	}
	if m.used.Add(blockBytes) > BudgetBytes {
		m.used.Add(-blockBytes)
		return false
	}
	return true
}

// Buffer is written first, and then read by any number of goroutines. It must be closed.
type Buffer struct {
	dir    string
	budget *Budget
	size   int64

	// The content is one block of file for each of sums, followed by memory.
	file     *os.File
	sums     []uint32
	memory   []*block
	borrowed int64 // bytes of budget

	mu      sync.Mutex
	readers int // reads in progress, which delay the reuse of memory
	closed  bool
	failure error // of the first read that failed
}

// New returns an empty Buffer. If it needs a file, it creates one in dir.
func New(dir string, budget *Budget) *Buffer { return &Buffer{dir: dir, budget: budget} }

// Size returns the number of bytes written.
func (b *Buffer) Size() int64 { return b.size }

// Write implements io.Writer. Its errors are those of the file; after one, only Close is useful.
func (b *Buffer) Write(p []byte) (n int, err error) {
	for n < len(p) {
		filled := int(b.size % blockBytes)
		if filled == 0 {
			if err := b.addBlock(); err != nil {
				return n, err
			}
		}
		copied := copy(b.memory[len(b.memory)-1][filled:], p[n:])
		n += copied
		b.size += int64(copied)
	}
	return n, nil
}

// addBlock appends an empty block. All earlier blocks are full.
func (b *Buffer) addBlock() error {
	switch {
	case b.size < GuaranteedBytes:
	case b.file == nil && b.size < MaxMemoryBytes && b.budget.take():
		b.borrowed += blockBytes
	default:
		if err := b.moveToFile(); err != nil {
			return err
		}
	}
	b.memory = append(b.memory, blocks.Get().(*block))
	return nil
}

func (b *Buffer) moveToFile() error {
	if b.file == nil {
		f, err := os.CreateTemp(b.dir, "spool-*.tmp")
		if err != nil {
			return fmt.Errorf("create a spool file: %w", err)
		}
		if err := os.Remove(f.Name()); err != nil {
			return errors.Join(fmt.Errorf("unlink a spool file: %w", err), f.Close())
		}
		b.file = f
	}
	sums := b.sums
	for _, full := range b.memory {
		if _, err := b.file.WriteAt(full[:], int64(len(sums))*blockBytes); err != nil {
			return fmt.Errorf("write a spool file: %w", err)
		}
		sums = append(sums, crc32.Checksum(full[:], castagnoli))
	}
	b.sums = sums
	b.freeMemory()
	return nil
}

func (b *Buffer) freeMemory() {
	for _, m := range b.memory {
		blocks.Put(m)
	}
	clear(b.memory)
	if b.borrowed > 0 {
		b.budget.used.Add(-b.borrowed)
	}
	b.memory, b.borrowed = b.memory[:0], 0
}

// Err returns the error of the first read of the file that failed. Whoever was reading may have
// taken it for the end of the message.
func (b *Buffer) Err() error {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.failure
}

// Close frees the content. Later reads fail with os.ErrClosed. It may be called more than once.
func (b *Buffer) Close() error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.closed {
		return nil
	}
	b.closed = true
	if b.readers == 0 {
		b.freeMemory()
	}
	if b.file == nil {
		return nil
	}
	return b.file.Close()
}

// beginRead keeps the memory from being reused until endRead. Without that, a reader that outlives
// the Buffer, such as an abandoned request to a scanner, would see someone else's message.
func (b *Buffer) beginRead() error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.closed {
		return fmt.Errorf("read a spool: %w", os.ErrClosed)
	}
	b.readers++
	return nil
}

func (b *Buffer) endRead() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.readers--; b.closed && b.readers == 0 {
		b.freeMemory()
	}
}
