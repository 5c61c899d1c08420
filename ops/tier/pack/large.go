package pack

import (
	"math"
	"sync"

	"github.com/quorumail/quorumail/internal/lru"
	"github.com/quorumail/quorumail/internal/spool"
	"github.com/quorumail/quorumail/store"
)

// maxLargeBytes bounds the cached large bodies. Each takes a file descriptor.
const maxLargeBytes = 256 << 20

// largeBody is a decrypted body that the cache and its readers share.
type largeBody struct {
	buffer *spool.Buffer
	users  int // guarded by largeCache.mu
}

// largeCache holds the large bodies that were read last.
type largeCache struct {
	mu     sync.Mutex
	bodies *lru.Cache[store.BodyID, *largeBody] // nil until the first one; guarded by mu
}

// open returns nil if the body is not cached.
func (c *largeCache) open(id store.BodyID) *Container {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.bodies == nil {
		return nil
	}
	if b, ok := c.bodies.Get(id); ok && b.buffer.Err() == nil {
		return c.share(b)
	}
	return nil
}

// add takes over a buffer, and opens it.
func (c *largeCache) add(id store.BodyID, buffer *spool.Buffer, capacity int64) *Container {
	defer c.trim(capacity)
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.bodies == nil {
		c.bodies = lru.New[store.BodyID, *largeBody](math.MaxInt64) // trim evicts, because it must close the files
	}
	if old, ok := c.bodies.Peek(id); ok {
		old.release()
	}
	b := &largeBody{buffer: buffer, users: 1}
	c.bodies.AddSized(id, b, buffer.Size())
	return c.share(b)
}

// share adds a reader. c.mu is held.
func (c *largeCache) share(b *largeBody) *Container {
	b.users++
	return &Container{b.buffer.NewReader().SectionReader, func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		b.release()
	}}
}

func (c *largeCache) trim(capacity int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for c.bodies != nil && c.bodies.Size() > capacity {
		_, b, _ := c.bodies.Oldest()
		c.bodies.RemoveOldest()
		b.release()
	}
}

func (b *largeBody) release() {
	if b.users--; b.users == 0 {
		_ = b.buffer.Close() // a temporary file without a name
	}
}
