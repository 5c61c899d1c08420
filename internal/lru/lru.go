package lru

import "container/list"

// Cache holds entries whose sizes add up to at most its capacity.
type Cache[K comparable, V any] struct {
	capacity int64
	size     int64
	entries  map[K]*list.Element
	order    list.List // of *entry[K, V], most recently used first
}

type entry[K comparable, V any] struct {
	key   K
	value V
	size  int64
}

// New returns an empty cache.
func New[K comparable, V any](capacity int64) *Cache[K, V] {
	return &Cache[K, V]{capacity: capacity, entries: map[K]*list.Element{}}
}

// Get returns the value of key and marks it as the most recently used.
func (c *Cache[K, V]) Get(key K) (V, bool) {
	if e := c.entries[key]; e != nil {
		c.order.MoveToFront(e)
	}
	return c.Peek(key)
}

// Peek returns the value of key without marking it as used.
func (c *Cache[K, V]) Peek(key K) (value V, ok bool) {
	if e := c.entries[key]; e != nil {
		return e.Value.(*entry[K, V]).value, true
	}
	return value, false
}

// Add is AddSized with size 1.
func (c *Cache[K, V]) Add(key K, value V) { c.AddSized(key, value, 1) }

// AddSized adds or replaces an entry, marks it as the most recently used, and evicts other entries
// until the cache fits its capacity. The new entry stays even if it alone exceeds the capacity.
func (c *Cache[K, V]) AddSized(key K, value V, size int64) {
	c.Remove(key)
	c.entries[key] = c.order.PushFront(&entry[K, V]{key, value, size})
	c.size += size
	for c.size > c.capacity && c.Len() > 1 {
		c.RemoveOldest()
	}
}

// Remove deletes the entry of key, if there is one.
func (c *Cache[K, V]) Remove(key K) {
	if e := c.entries[key]; e != nil {
		c.size -= c.order.Remove(e).(*entry[K, V]).size
		delete(c.entries, key)
	}
}

// Oldest returns the least recently used entry.
func (c *Cache[K, V]) Oldest() (key K, value V, ok bool) {
	if e := c.order.Back(); e != nil {
		oldest := e.Value.(*entry[K, V])
		return oldest.key, oldest.value, true
	}
	return key, value, false
}

// RemoveOldest deletes the least recently used entry, if there is one.
func (c *Cache[K, V]) RemoveOldest() {
	if key, _, ok := c.Oldest(); ok {
		c.Remove(key)
	}
}

// Trim evicts entries until their sizes add up to at most size.
func (c *Cache[K, V]) Trim(size int64) {
	for c.size > size && c.Len() > 0 {
		c.RemoveOldest()
	}
}

// Clear deletes all entries.
func (c *Cache[K, V]) Clear() {
	clear(c.entries)
	c.order.Init()
	c.size = 0
}

// Len returns the number of entries.
func (c *Cache[K, V]) Len() int { return len(c.entries) }

// Size returns the sum of the entries' sizes.
func (c *Cache[K, V]) Size() int64 { return c.size }
