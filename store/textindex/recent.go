package textindex

import (
	"sync"
	"time"

	"github.com/quorumail/quorumail/internal/lru"
)

const (
	recentBytes = 4 << 20 // of each cache
	// recentTime bounds how long the text of deleted mail stays in a cache.
	recentTime = time.Hour
)

// recent is a cache of what was read from messages. The zero value is empty. It is safe for
// concurrent use, so its values must not be changed.
type recent[K comparable, V any] struct {
	mu      sync.Mutex
	entries *lru.Cache[K, V] // nil: empty
	expiry  *time.Timer
}

func (r *recent[K, V]) get(key K) (value V, ok bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.entries == nil {
		return value, false
	}
	return r.entries.Get(key)
}

func (r *recent[K, V]) add(key K, value V, sizeBytes int) {
	const entryBytes = 512
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.entries == nil {
		r.entries, r.expiry = lru.New[K, V](recentBytes), time.AfterFunc(recentTime, r.clear)
	}
	r.entries.AddSized(key, value, int64(sizeBytes+entryBytes))
}

func (r *recent[K, V]) clear() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.entries != nil {
		r.entries = nil
		r.expiry.Stop()
	}
}

// clearCaches drops the text that the index has cached.
func (x *Index) clearCaches() {
	x.byBody.clear()
	x.attachments.byMessage.clear()
	x.attachments.byContent.clear()
}
