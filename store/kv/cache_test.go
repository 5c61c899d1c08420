package kv_test

import (
	"fmt"
	"runtime"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/quorumail/quorumail/store/kv"
)

// Pebble counts memtables as a part of the block cache. When they have grown to their full size, what was read once is still read from memory.
func TestMemTablesLeaveTheCacheItsRoom(t *testing.T) {
	s := open(t, kv.PebbleConfig{FS: vfs.NewMem()})
	defer s.Close()
	value := make([]byte, 64<<10)
	for i := range 1000 { // 64 MiB: several memtables
		if err := set(s, fmt.Sprintf("key %d", i), string(value), false); err != nil {
			t.Fatal(err)
		}
	}
	if err := s.Flush(); err != nil {
		t.Fatal(err)
	}
	const reads = 100
	before := s.Metrics().CacheMisses
	for range reads {
		if _, err := s.Get([]byte("key 7")); err != nil {
			t.Fatal(err)
		}
	}
	if missed := s.Metrics().CacheMisses - before; missed > reads/2 {
		t.Errorf("%d blocks were read from the disk for one key, %d times", missed, reads)
	}
}

func TestCacheCountsTheHeapThatItsBlocksTake(t *testing.T) {
	cache := kv.NewCache(64 << 20)
	defer cache.Close()
	s := open(t, kv.PebbleConfig{FS: vfs.NewMem(), Cache: cache, NoLog: true})
	defer s.Close()
	const keys = 12_000
	for i := range keys {
		if err := set(s, fmt.Sprintf("key %d", i), strings.Repeat("x", 700+i%400), false); err != nil {
			t.Fatal(err)
		}
	}
	if err := s.Flush(); err != nil {
		t.Fatal(err)
	}
	heap, counted := -liveHeap(), -cache.Bytes()
	for i := range keys {
		if _, err := s.Get(fmt.Appendf(nil, "key %d", i)); err != nil {
			t.Fatal(err)
		}
	}
	heap, counted = heap+liveHeap(), counted+cache.Bytes()
	if counted < keys*700 || heap > counted*21/20 {
		t.Errorf("the heap grew by %d bytes, and the cache counts %d", heap, counted)
	}
}

func liveHeap() int64 {
	runtime.GC()
	runtime.GC() // empties the pools
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc)
}
