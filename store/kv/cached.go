package kv

import (
	"bytes"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
)

const (
	// maxCachedTableBytes bounds the cache of one table. A full cache starts again empty.
	maxCachedTableBytes = 1 << 20
	// cachedRecordOverhead is about what a map entry takes besides its key and value.
	cachedRecordOverhead = 96
	maxCachedValueBytes  = 4 << 10
)

// Cached returns a store whose snapshots answer Get from memory, for the tables with the given key
// prefixes. It suits small records that are read often and changed seldom. Absent keys are cached
// too. It owns s, and all changes must go through the store that it returns.
//
// A cache belongs to one version of its table. A commit that changes the table starts an empty
// cache, and snapshots keep the one that was current when they were taken. So a snapshot always
// returns what it would return without the cache.
func Cached(s Store, prefixes ...[]byte) Store {
	c := &cachedStore{Store: s, prefixes: prefixes, writers: make([]int, len(prefixes))}
	tables := make([]*tableCache, len(prefixes))
	for i := range tables {
		tables[i] = &tableCache{}
	}
	c.tables.Store(&tables)
	return c
}

type cachedStore struct {
	Store
	prefixes [][]byte
	// tables has the cache of each table, or nil while a commit changes it. The slice is replaced,
	// under mu, and never changed.
	tables atomic.Pointer[[]*tableCache]

	mu      sync.Mutex
	writers []int // commits in progress, by table; guarded by mu
}

// table returns the index of a key's table, or -1.
func (c *cachedStore) table(key []byte) int {
	return slices.IndexFunc(c.prefixes, func(p []byte) bool { return bytes.HasPrefix(key, p) })
}

// addWriters counts a commit that begins (+1) or ends (-1), and drops the caches of its tables.
func (c *cachedStore) addWriters(changed []int, delta int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	tables := slices.Clone(*c.tables.Load())
	for _, i := range changed {
		tables[i] = nil
		if c.writers[i] += delta; c.writers[i] == 0 {
			tables[i] = &tableCache{}
		}
	}
	c.tables.Store(&tables)
}

func (c *cachedStore) Snapshot() Snapshot {
	tables := c.tables.Load()
	s := c.Store.Snapshot()
	if c.tables.Load() != tables {
		return s // it may be from before or after that commit
	}
	return &cachedSnapshot{Snapshot: s, store: c, tables: *tables}
}

func (c *cachedStore) NewBatch() Batch { return &cachedBatch{Batch: c.Store.NewBatch(), store: c} }

type cachedSnapshot struct {
	Snapshot
	store  *cachedStore
	tables []*tableCache
}

func (s *cachedSnapshot) Get(key []byte) ([]byte, error) {
	i := s.store.table(key)
	if i < 0 || s.tables[i] == nil {
		return s.Snapshot.Get(key)
	}
	if r, ok := s.tables[i].get(key); ok {
		if !r.present {
			return nil, ErrNotFound
		}
		return bytes.Clone(r.value), nil
	}
	value, err := s.Snapshot.Get(key)
	if (err == nil || errors.Is(err, ErrNotFound)) && len(value) <= maxCachedValueBytes {
		s.tables[i].add(key, cachedRecord{value: bytes.Clone(value), present: err == nil})
	}
	return value, err
}

// tableCache holds records of one version of a table.
type tableCache struct {
	mu      sync.RWMutex
	records map[string]cachedRecord // guarded by mu
	bytes   int                     // guarded by mu
}

type cachedRecord struct {
	value   []byte
	present bool
}

func (t *tableCache) get(key []byte) (cachedRecord, bool) {
	t.mu.RLock()
	defer t.mu.RUnlock()
	r, ok := t.records[string(key)]
	return r, ok
}

func (t *tableCache) add(key []byte, r cachedRecord) {
	size := len(key) + len(r.value) + cachedRecordOverhead
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.records == nil || t.bytes+size > maxCachedTableBytes {
		t.records, t.bytes = map[string]cachedRecord{}, 0
	}
	t.records[string(key)] = r
	t.bytes += size
}

// cachedBatch notes which cached tables it changes.
type cachedBatch struct {
	Batch
	store   *cachedStore
	changed []int
}

func (b *cachedBatch) touch(table int) {
	if table >= 0 && !slices.Contains(b.changed, table) {
		b.changed = append(b.changed, table)
	}
}

func (b *cachedBatch) Set(key, value []byte) error {
	b.touch(b.store.table(key))
	return b.Batch.Set(key, value)
}

func (b *cachedBatch) Delete(key []byte) error {
	b.touch(b.store.table(key))
	return b.Batch.Delete(key)
}

func (b *cachedBatch) DeleteRange(lower, upper []byte) error {
	for i, p := range b.store.prefixes {
		if bytes.HasPrefix(lower, p) || (keyRange{lower, upper}).holds(p) {
			b.touch(i)
		}
	}
	return b.Batch.DeleteRange(lower, upper)
}

func (b *cachedBatch) Commit(sync bool) error {
	if len(b.changed) > 0 {
		b.store.addWriters(b.changed, 1)
		defer b.store.addWriters(b.changed, -1)
	}
	return b.Batch.Commit(sync)
}
