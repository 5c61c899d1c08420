package mailindex

import (
	"container/list"
	"fmt"
	"sync"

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
	sizeBytes int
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
	s := c.slot([2]store.AccountID{reader, owner})
	s.mu.Lock()
	defer s.mu.Unlock()
	v := c.view() // under the lock, so that it is never older than the index
	var err error
	if s.index, err = current(v, reader, owner, s.index); err != nil {
		v.Close()
		return nil, nil, fmt.Errorf("list the mail: %w", err)
	}
	c.resize(s, s.index.sizeBytes())
	return v, s.index, nil
}

func (c *Cache) slot(key [2]store.AccountID) *slot {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.of[key] == nil {
		c.of[key] = c.order.PushFront(&slot{key: key})
	}
	c.order.MoveToFront(c.of[key])
	return c.of[key].Value.(*slot)
}

func (c *Cache) resize(s *slot, sizeBytes int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if e := c.of[s.key]; e == nil || e.Value != s {
		return // others displaced it meanwhile
	}
	c.sizeBytes, s.sizeBytes = c.sizeBytes+sizeBytes-s.sizeBytes, sizeBytes
	for c.sizeBytes > c.maxBytes && c.order.Len() > 1 {
		old := c.order.Remove(c.order.Back()).(*slot)
		delete(c.of, old.key)
		c.sizeBytes -= old.sizeBytes
	}
}
