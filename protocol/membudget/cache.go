package membudget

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

func (b *Budget) cachedBytes() int64 {
	if c := b.cache.Load(); c != nil {
		return (*c).Bytes()
	}
	return 0
}

func (b *Budget) trimCache(usedBytes int64) {
	if free := max(0, b.sizeBytes-usedBytes); b.cachedBytes() > free {
		(*b.cache.Load()).Trim(free)
	}
}
