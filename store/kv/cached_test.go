package kv_test

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/quorumail/quorumail/store/kv"
	"github.com/quorumail/quorumail/store/kv/kvtest"
)

func TestCachedStores(t *testing.T) {
	kvtest.Test(t, func(t *testing.T) kv.Store { return kv.Cached(kv.NewMemory(), []byte("a"), []byte("k")) })
}

// observedStore counts the reads of its snapshots, and calls a hook before and after each commit
// and each snapshot, which is where a concurrent caller could run.
type observedStore struct {
	kv.Store
	gets      int
	meanwhile func()
}

func (o *observedStore) interleave() {
	if f := o.meanwhile; f != nil {
		o.meanwhile = nil
		f()
		o.meanwhile = f
	}
}

func (o *observedStore) Snapshot() kv.Snapshot {
	o.interleave()
	defer o.interleave()
	return observedSnapshot{o.Store.Snapshot(), o}
}

func (o *observedStore) NewBatch() kv.Batch { return observedBatch{o.Store.NewBatch(), o} }

type observedSnapshot struct {
	kv.Snapshot
	store *observedStore
}

func (s observedSnapshot) Get(key []byte) ([]byte, error) { s.store.gets++; return s.Snapshot.Get(key) }

type observedBatch struct {
	kv.Batch
	store *observedStore
}

func (b observedBatch) Commit(sync bool) error {
	b.store.interleave()
	defer b.store.interleave()
	return b.Batch.Commit(sync)
}

func commitChange(t *testing.T, s kv.Store, change func(kv.Batch) error) {
	t.Helper()
	b := s.NewBatch()
	if err := errors.Join(change(b), b.Commit(false), b.Close()); err != nil {
		t.Fatal(err)
	}
}

// Iterators bypass the cache, so they show what a snapshot really holds.
func TestCachedSnapshotsAreNeverStale(t *testing.T) {
	keys := []string{"a", "ta", "ta1", "ta2", "tb", "tb1", "tc", "z"}
	rng := rand.New(rand.NewPCG(1, 2))
	pick := func() []byte { return []byte(keys[rng.IntN(len(keys))]) }
	under := &observedStore{Store: kv.NewMemory()}
	s := kv.Cached(under, []byte("ta"), []byte("tb"))
	defer s.Close()
	snapshots := []kv.Snapshot{s.Snapshot(), s.Snapshot(), s.Snapshot()}
	step := func() {
		switch i := rng.IntN(len(snapshots)); rng.IntN(12) {
		case 0, 1:
			commitChange(t, s, func(b kv.Batch) error { return b.Set(pick(), fmt.Append(nil, rng.Int())) })
		case 2:
			commitChange(t, s, func(b kv.Batch) error { return b.Delete(pick()) })
		case 3:
			commitChange(t, s, func(b kv.Batch) error { return b.DeleteRange(pick(), pick()) })
		default:
			next := s.Snapshot()
			snapshots[i].Close()
			snapshots[i] = next
		}
		for _, snapshot := range snapshots {
			key := pick()
			it, err := snapshot.Iter(key, append(bytes.Clone(key), 0))
			if err != nil {
				t.Fatal(err)
			}
			got, err := snapshot.Get(key)
			if present := it.First(); present != (err == nil) || present && !bytes.Equal(got, it.Value()) {
				t.Fatalf("Get(%q) = %q, %v; the snapshot has the key: %v", key, got, err, present)
			}
			clear(got) // the caller's own copy
			it.Close()
		}
	}
	under.meanwhile = step
	for range 5000 {
		step()
	}
	for _, snapshot := range snapshots {
		snapshot.Close()
	}
}

func TestCachedReadsEachRecordOnce(t *testing.T) {
	under := &observedStore{Store: kv.NewMemory()}
	s := kv.Cached(under, []byte("a"), []byte("b"))
	defer s.Close()
	commitChange(t, s, func(b kv.Batch) error { return b.Set([]byte("a-present"), []byte("x")) })
	read := func(keys ...string) {
		snapshot := s.Snapshot()
		defer snapshot.Close()
		for _, key := range keys {
			if _, err := snapshot.Get([]byte(key)); (err == nil) != (key == "a-present") {
				t.Fatalf("Get(%q): %v", key, err)
			}
		}
	}
	for range 10 {
		read("a-present", "a-absent")
		commitChange(t, s, func(b kv.Batch) error { return b.Set([]byte("b"), nil) })
	}
	if under.gets != 2 {
		t.Errorf("the store was read %d times for 2 keys", under.gets)
	}
	for i := range 20_000 {
		read(fmt.Sprint("a", i))
	}
	under.gets = 0
	if read("a-present"); under.gets != 1 {
		t.Error("the cache has kept more than 20,000 records")
	}
}
