package membudget

import "slices"

// Cache is memory that can be given up at any time. The budget calls it without holding a lock.
type Cache interface {
	// Bytes returns the size of the cache.
	Bytes() int64
	// Trim drops entries until the cache has at most maxBytes.
	Trim(maxBytes int64)
}

// SetCache lets a cache use the memory that no lease holds. The cache must grow only on behalf of
// a lease that holds at least as much: it is trimmed when a lease grows.
func (b *Budget) SetCache(c Cache) {
	if b != nil {
		b.cache.Store(&c)
	}
}

// AddCache is SetCache for further caches. When memory is short, all shrink in proportion.
func (b *Budget) AddCache(c Cache) {
	if b == nil {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	var caches []Cache
	if added := b.addedCaches.Load(); added != nil {
		caches = *added
	}
	b.addedCaches.Store(new(append(slices.Clip(caches), c)))
}

func (b *Budget) eachCache(f func(Cache)) {
	if c := b.cache.Load(); c != nil {
		f(*c)
	}
	if added := b.addedCaches.Load(); added != nil {
		for _, c := range *added {
			f(c)
		}
	}
}

func (b *Budget) cachedBytes() (n int64) {
	b.eachCache(func(c Cache) { n += c.Bytes() })
	return n
}

func (b *Budget) trimCache(usedBytes int64) {
	free, cached := max(0, b.sizeBytes-usedBytes), b.cachedBytes()
	if cached > free {
		b.eachCache(func(c Cache) { c.Trim(int64(float64(c.Bytes()) * float64(free) / float64(cached))) })
	}
}
