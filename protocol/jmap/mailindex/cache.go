package mailindex

import (
	"container/list"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/quorumail/quorumail/protocol/membudget"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
)

// Cache keeps the indexes that were used last.
type Cache struct {
	view     func() *state.View
	maxBytes int

	mu        sync.Mutex
	of        map[[2]store.AccountID]*list.Element // guarded by mu, as all below
	order     list.List                            // of *slot, the last used first
	sizeBytes atomic.Int64                         // may be read without mu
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
	return &Cache{view: view, maxBytes: maxBytes, of: map[[2]store.AccountID]*list.Element{}}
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
			return nil, nil, fmt.Errorf("list the mail: %w", err)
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
	c.trim(maxBytes, 0)
}

// trim drops the least recently used indexes, but keeps at least keep. It needs c.mu.
func (c *Cache) trim(maxBytes int64, keep int) {
	for c.Bytes() > maxBytes && c.order.Len() > keep {
		old := c.order.Remove(c.order.Back()).(*slot)
		delete(c.of, old.key)
		c.sizeBytes.Add(int64(-old.sizeBytes))
	}
}

// slot also returns the size of the slot's index.
func (c *Cache) slot(key [2]store.AccountID) (*slot, int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.of[key] == nil {
		c.of[key] = c.order.PushFront(&slot{key: key})
	}
	c.order.MoveToFront(c.of[key])
	s := c.of[key].Value.(*slot)
	return s, s.sizeBytes
}

func (c *Cache) resize(s *slot, sizeBytes int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if e := c.of[s.key]; e == nil || e.Value != s {
		return // others displaced it meanwhile
	}
	c.sizeBytes.Add(int64(sizeBytes - s.sizeBytes))
	s.sizeBytes = sizeBytes
	c.trim(int64(c.maxBytes), 1)
}
