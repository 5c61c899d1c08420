package kv

import (
	"crypto/rand"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
)

func flushRandomValues(s Store, n int) error {
	b := s.NewBatch()
	defer b.Close()
	for i := range n {
		value := make([]byte, 1000)
		_, _ = rand.Read(value)
		if err := b.Set(fmt.Append(nil, i), value); err != nil {
			return err
		}
	}
	if err := b.Commit(false); err != nil {
		return err
	}
	return s.Flush()
}

func TestTablesAreWrittenInLargePieces(t *testing.T) {
	var writes atomic.Int64
	count := errorfs.InjectorFunc(func(op errorfs.Op) error {
		if op.Kind == errorfs.OpFileWrite && strings.HasSuffix(op.Path, ".sst") {
			writes.Add(1)
		}
		return nil
	})
	s, err := OpenPebble(PebbleConfig{Dir: "/db", FS: errorfs.Wrap(vfs.NewMem(), count)})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	if err := flushRandomValues(s, 1000); err != nil {
		t.Fatal(err)
	}
	if n := writes.Load(); n == 0 || n > 16 {
		t.Errorf("a megabyte took %d writes", n)
	}
}

// heldCompactions lets no compaction create a table until it is released.
type heldCompactions struct {
	vfs.FS
	released chan struct{}
}

func (fs heldCompactions) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	if category == "pebble-compaction" {
		<-fs.released
	}
	return fs.FS.Create(name, category)
}

func TestCommitsDoNotWaitForALongCompaction(t *testing.T) {
	fs := heldCompactions{vfs.NewMem(), make(chan struct{})}
	s, err := OpenPebble(PebbleConfig{Dir: "/db", FS: fs, DeepLevel0: true})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	defer close(fs.released)
	defer time.AfterFunc(time.Minute, func() { panic("commits wait for the compaction") }).Stop()
	const flushes = 40
	for range flushes {
		if err := flushRandomValues(s, 10); err != nil {
			t.Fatal(err)
		}
	}
	if m := s.Metrics(); m.WriteStalls != 0 || m.ReadAmp < flushes {
		t.Errorf("%d stalls, and a read amplification of %d", m.WriteStalls, m.ReadAmp)
	}
}
