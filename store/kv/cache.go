package kv

import (
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2"
)

// defaultCacheBytes is small: what runs for a moment, and tests, shall not take a machine's memory.
const defaultCacheBytes = 32 << 20

// Cache keeps blocks of tables in memory for all the stores that were given it, whichever of them needs the room.
type Cache struct {
	blocks   blockCache
	capacity int64
	reserved atomic.Int64
}

// blockCache is always a *pebble.Cache. If Cache named that type, each of the more than 100 packages
// that can reach a Cache through their types would compile Pebble's generic hash maps again.
type blockCache interface {
	Size() int64
	Reserve(bytes int) (release func())
	Unref()
}

// Pebble counts only the bytes of its blocks. On Go's heap they take a sixth more, for their entries
// and for the rounding to size classes. A Cache counts that too, so that its size bounds its memory.
func withOverhead(blockBytes int64) int64 { return blockBytes * 7 / 6 }
func withoutOverhead(bytes int64) int64   { return bytes * 6 / 7 }

// NewCache makes a cache that grows to sizeBytes at most as blocks are read. Whoever makes it closes it.
func NewCache(sizeBytes int64) *Cache {
	return &Cache{blocks: pebble.NewCache(withoutOverhead(sizeBytes)), capacity: sizeBytes}
}

// Bytes is how much it holds now, with what is reserved.
func (c *Cache) Bytes() int64 { return withOverhead(c.blocks.Size()) + c.reserved.Load() }

// Capacity is how much it holds at most.
func (c *Cache) Capacity() int64 { return c.capacity }

// Reserve makes the cache smaller by sizeBytes, for something else that is kept in memory, until the returned function is called. That is to be done
// before Close.
func (c *Cache) Reserve(sizeBytes int) (giveBack func()) {
	release := c.blocks.Reserve(int(withoutOverhead(int64(sizeBytes))))
	c.reserved.Add(int64(sizeBytes))
	return func() {
		release()
		c.reserved.Add(-int64(sizeBytes))
	}
}

// Close lets go of the cache. Stores that are open go on using it until they are closed.
func (c *Cache) Close() { c.blocks.Unref() }
