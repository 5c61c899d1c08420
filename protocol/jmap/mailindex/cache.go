package mailindex

import (
	"errors"
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/quorumail/quorumail/internal/lru"
	"github.com/quorumail/quorumail/protocol/membudget"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
)

// Cache keeps the indexes that were used last.
type Cache struct {
	view func() *state.View

	mu        sync.Mutex
	slots     *lru.Cache[[2]store.AccountID, *slot] // guarded by mu
	sizeBytes atomic.Int64                          // slots.Size, for reading without mu
}

// slot is the place of one reader's index of one account.
type slot struct {
	key       [2]store.AccountID
	sizeBytes int // that are counted for it; guarded by Cache.mu

	mu    sync.Mutex // held while the index is brought up to date, so that of many requests one does it
	index *Index     // guarded by mu
}

// NewCache makes a cache of so many bytes. The index that was used last stays even if it alone is larger.
func NewCache(view func() *state.View, maxBytes int) *Cache {
	return &Cache{view: view, slots: lru.New[[2]store.AccountID, *slot](int64(maxBytes))}
}

// Open returns a view of the state, which the caller closes, and the index of the same moment.
func (c *Cache) Open(reader, owner store.AccountID) (*state.View, *Index, error) {
	return c.OpenWithin(new(membudget.Scratch), reader, owner)
}

// OpenWithin is Open within a memory budget. memory grows for building the index, and then keeps
// the index's size, since the caller may use the index after the cache has dropped it.
func (c *Cache) OpenWithin(memory *membudget.Scratch, reader, owner store.AccountID) (*state.View, *Index, error) {
	s, room := c.slot([2]store.AccountID{reader, owner})
	for room += slackBytes; ; {
		// The wait is outside of the slot's lock, for which a request that holds memory may wait.
		if err := memory.Need(int64(room)); err != nil {
			return nil, nil, err
		}
		v, x, err := c.update(s, room)
		if short, ok := errors.AsType[shortage](err); ok {
			room = int(short) + slackBytes
			continue
		}
		if err != nil {
			return nil, nil, fmt.Errorf("list messages: %w", err)
		}
		memory.Keep(int64(x.sizeBytes()))
		return v, x, nil
	}
}

// slackBytes is reserved beyond the known need, so that new mail does not cost a second try.
const slackBytes = 64 << 10

// update brings a slot up to date. Its error is a shortage if that takes more than room bytes.
func (c *Cache) update(s *slot, room int) (*state.View, *Index, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	v := c.view() // under the lock, so that it is never older than the index
	x, err := current(v, s.key[0], s.key[1], s.index, room)
	if err != nil {
		if !errors.As(err, new(shortage)) {
			s.index = nil // its keywords may be half updated
		}
		v.Close()
		return nil, nil, err
	}
	s.index = x
	c.resize(s, x.sizeBytes())
	return v, x, nil
}

// Bytes implements membudget.Cache.
func (c *Cache) Bytes() int64 { return c.sizeBytes.Load() }

// Trim implements membudget.Cache.
func (c *Cache) Trim(maxBytes int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.slots.Trim(maxBytes)
	c.sizeBytes.Store(c.slots.Size())
}

// slot also returns the size of the slot's index.
func (c *Cache) slot(key [2]store.AccountID) (*slot, int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	s, ok := c.slots.Get(key)
	if !ok {
		s = &slot{key: key}
		c.add(s)
	}
	return s, s.sizeBytes
}

// resize records the new size of a slot, unless the slot has been evicted.
func (c *Cache) resize(s *slot, sizeBytes int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if cached, _ := c.slots.Peek(s.key); cached == s && sizeBytes != s.sizeBytes {
		s.sizeBytes = sizeBytes
		c.add(s)
	}
}

// add needs c.mu.
func (c *Cache) add(s *slot) {
	c.slots.AddSized(s.key, s, int64(s.sizeBytes))
	c.sizeBytes.Store(c.slots.Size())
}
