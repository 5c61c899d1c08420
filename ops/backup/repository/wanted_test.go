package repository

import (
	"encoding/binary"
	"runtime"
	"testing"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
)

func numberedBody(n int) (id store.BodyID) {
	binary.LittleEndian.PutUint64(id[:], uint64(n))
	return id
}

func heapBytes() int64 {
	var stats runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&stats)
	return int64(stats.HeapAlloc)
}

// Among this many bodies, some have the same 32 bits of hash.
func TestWantedIsExactAndSmall(t *testing.T) {
	const bodies = 300_000
	before := heapBytes()
	w, err := want(t.TempDir(), func(add state.EmailFunc) error {
		for n := range bodies {
			if err := add(store.EmailID(n), numberedBody(n)); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	if each := (heapBytes() - before) / bodies; each > 9 {
		t.Errorf("a body takes %d bytes of memory", each)
	}
	for n := 0; n < 2*bodies; n += 2 { // half of these are not in the list
		w.tick(entry{id: numberedBody(n)})
	}
	next := 1
	for c := w.missing(); c.more(); c.skip() {
		if c.email != store.EmailID(next) || c.body != numberedBody(next) {
			t.Fatalf("email %d is missing, want %d", c.email, next)
		}
		next += 2
	}
	if err := w.close(); err != nil || next != bodies+1 || w.left != bodies/2 {
		t.Errorf("%d bodies are left, and the walk ended before %d (%v)", w.left, next, err)
	}
}
