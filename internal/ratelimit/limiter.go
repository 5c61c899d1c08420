package ratelimit

import (
	"sync"
	"time"

	"golang.org/x/time/rate"
)

// Config sets the limits of a Limiter.
type Config struct {
	Rate  rate.Limit // tokens per second for each key
	Burst int        // size of each bucket

	// MaxKeys limits the number of buckets; 0 is no limit. A bucket is dropped only once it has
	// refilled, so that a client cannot reset its own by using many keys. When the table is full,
	// new keys are rejected, or share the bucket of the zero key if ShareOverflow is set.
	MaxKeys       int
	ShareOverflow bool

	// MaxActive and MaxActivePerKey limit the requests that Acquire has admitted and that have not
	// been released yet; 0 is no limit.
	MaxActive, MaxActivePerKey int
}

// Limiter keeps one token bucket per key. It is safe for concurrent use.
type Limiter[K comparable] struct {
	mu      sync.Mutex // guards all fields
	cfg     Config
	buckets map[K]*bucket
	active  int
	swept   time.Time
}

type bucket struct {
	tokens *rate.Limiter
	active int
}

// New returns a Limiter whose buckets are all full.
func New[K comparable](cfg Config) *Limiter[K] {
	return &Limiter[K]{cfg: cfg, buckets: map[K]*bucket{}}
}

// Allow takes a token from the bucket of key and reports whether there was one.
func (l *Limiter[K]) Allow(key K, now time.Time) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	b := l.bucket(key, now)
	return b != nil && b.tokens.AllowN(now, 1)
}

// Acquire is like Allow, but also counts the request as active until the caller calls release,
// which it must do exactly once. A request that is rejected takes no token.
func (l *Limiter[K]) Acquire(key K, now time.Time) (release func(), ok bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	b := l.bucket(key, now)
	if b == nil || reached(l.active, l.cfg.MaxActive) || reached(b.active, l.cfg.MaxActivePerKey) ||
		!b.tokens.AllowN(now, 1) {
		return nil, false
	}
	l.active++
	b.active++
	return func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.active--
		b.active--
	}, true
}

// SetRate changes the rate and the burst size. If they differ from the current ones, each key gets
// a new, full bucket at its next request.
func (l *Limiter[K]) SetRate(r rate.Limit, burst int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.cfg.Rate, l.cfg.Burst = r, burst
}

// Len returns the number of buckets in memory.
func (l *Limiter[K]) Len() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.buckets)
}

// bucket returns the bucket of key, or nil if the table is full. The caller holds l.mu.
func (l *Limiter[K]) bucket(key K, now time.Time) *bucket {
	// Sweep once in the time that an empty bucket takes to refill.
	if now.Sub(l.swept).Seconds()*float64(l.cfg.Rate) > float64(l.cfg.Burst) {
		l.sweep(now)
	}
	b := l.buckets[key]
	if b == nil && l.full() {
		if l.cfg.ShareOverflow {
			var shared K
			key, b = shared, l.buckets[shared]
		} else if l.sweep(now); l.full() {
			return nil
		}
	}
	if b == nil {
		b = new(bucket)
		l.buckets[key] = b
	}
	if b.tokens == nil || b.tokens.Limit() != l.cfg.Rate || b.tokens.Burst() != l.cfg.Burst {
		b.tokens = rate.NewLimiter(l.cfg.Rate, l.cfg.Burst)
	}
	return b
}

// sweep drops the buckets that are idle and have refilled, since a new bucket behaves the same.
func (l *Limiter[K]) sweep(now time.Time) {
	l.swept = now
	for key, b := range l.buckets {
		if b.active == 0 && b.tokens.TokensAt(now) >= float64(b.tokens.Burst()) {
			delete(l.buckets, key)
		}
	}
}

func (l *Limiter[K]) full() bool { return reached(len(l.buckets), l.cfg.MaxKeys) }

func reached(n, limit int) bool { return limit > 0 && n >= limit }
