package spool

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"os"
	"testing"
)

func (b *Buffer) memoryBytes() int64 { return b.size - int64(len(b.sums))*blockBytes }

func filled(t *testing.T, size int, budget *Budget) (*Buffer, []byte) {
	t.Helper()
	content := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{byte(size)}).Read(content)
	b := New(t.TempDir(), budget)
	t.Cleanup(func() { _ = b.Close() })
	r := rand.New(rand.NewPCG(1, 1))
	for rest := content; len(rest) > 0; {
		n, err := b.Write(rest[:min(len(rest), r.IntN(2*blockBytes))])
		if err != nil {
			t.Fatal(err)
		}
		rest = rest[n:]
	}
	return b, content
}

func TestBufferReturnsWhatWasWritten(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	for _, size := range []int{1, blockBytes - 1, blockBytes, 3*blockBytes + 1, MaxMemoryBytes, MaxMemoryBytes + 1, MaxMemoryBytes + 2*blockBytes} {
		b, want := filled(t, size, &Budget{})
		if inFile := b.memoryBytes() < b.Size(); inFile != (size > MaxMemoryBytes) || inFile && b.memoryBytes() > blockBytes {
			t.Errorf("%d of %d bytes are in memory", b.memoryBytes(), size)
		}
		if names, err := os.ReadDir(b.dir); err != nil || len(names) != 0 {
			t.Errorf("the file has a name: %v, %v", names, err)
		}
		reader := b.NewReader()
		for range 50 {
			off, got := r.IntN(size), make([]byte, r.IntN(2*blockBytes))
			n, err := reader.ReadAt(got, int64(off))
			if end := min(size, off+len(got)); !bytes.Equal(got[:n], want[off:end]) || (err == io.EOF) != (n < len(got)) || err != nil && err != io.EOF {
				t.Fatalf("%d bytes at %d of %d: got %d, %v", len(got), off, size, n, err)
			}
		}
		var all bytes.Buffer
		_, _ = io.CopyN(&all, reader, int64(size/3))
		if _, err := reader.WriteTo(&all); err != nil || !bytes.Equal(all.Bytes(), want) {
			t.Errorf("Read and WriteTo returned %d of %d bytes: %v", all.Len(), size, err)
		}
		_ = b.Close()
	}
}

func TestBuffersShareOneMemoryBudget(t *testing.T) {
	var total int64
	var all []*Buffer
	budget := &Budget{}
	for range BudgetBytes/MaxMemoryBytes + 2 {
		b, _ := filled(t, MaxMemoryBytes, budget)
		total += max(0, b.memoryBytes()-GuaranteedBytes)
		all = append(all, b)
	}
	if total > BudgetBytes || total < BudgetBytes-MaxMemoryBytes {
		t.Errorf("the buffers hold %d bytes of a budget of %d", total, BudgetBytes)
	}
	if small, _ := filled(t, GuaranteedBytes, budget); small.file != nil {
		t.Error("a small buffer uses a file")
	}
	for _, b := range all {
		_ = b.Close()
	}
	if used := budget.used.Load(); used != 0 {
		t.Errorf("closed buffers still hold %d bytes of the budget", used)
	}
}

func TestDamagedFileIsDetected(t *testing.T) {
	for name, damage := range map[string]func(*os.File) error{
		"changed byte": func(f *os.File) error { _, err := f.WriteAt([]byte("XX"), 500_000); return err },
		"truncated":    func(f *os.File) error { return f.Truncate(500_000) },
	} {
		b, _ := filled(t, 1<<20, nil)
		if err := damage(b.file); err != nil {
			t.Fatal(err)
		}
		if _, err := b.NewReader().WriteTo(io.Discard); !errors.Is(err, ErrCorrupt) || !errors.Is(b.Err(), ErrCorrupt) {
			t.Errorf("%s: read returned %v, Err returns %v", name, err, b.Err())
		}
	}
}

type writerFunc func([]byte) (int, error)

func (f writerFunc) Write(p []byte) (int, error) { return f(p) }

func TestLateReaderNeverSeesAnotherMessage(t *testing.T) {
	b, want := filled(t, 2*blockBytes, nil)
	_, err := b.NewReader().WriteTo(writerFunc(func(p []byte) (int, error) {
		_ = b.Close()
		filled(t, 4*blockBytes, nil) // takes whatever the pool has
		if !bytes.Equal(p, want[:len(p)]) {
			t.Error("memory was reused during a read")
		}
		return len(p), nil
	}))
	if !errors.Is(err, os.ErrClosed) || b.Err() != nil {
		t.Errorf("a read after Close returned %v, Err returns %v", err, b.Err())
	}
}
