package dns

import (
	"sync"
	"time"

	miekg "github.com/miekg/dns"

	"github.com/quorumail/quorumail/internal/lru"
)

// maxCachedBytes bounds one kept answer, as it is on the wire. Larger ones are rare, and are asked for each time.
const maxCachedBytes = 8 << 10

// cache keeps answers until their TTL expires. When it is full, it evicts the least recently used.
type cache struct {
	max      int
	maxBytes int64
	now      func() time.Time

	mu      sync.Mutex
	answers *lru.Cache[question, cached]
}

type cached struct {
	result
	expires time.Time
}

func newCache(entries, bytes int, now func() time.Time) *cache {
	return &cache{max: entries, maxBytes: int64(bytes), now: now, answers: lru.New[question, cached](int64(bytes))}
}

// get returns an unexpired answer with its remaining TTL. The caller must not change its records.
func (c *cache) get(q question) (result, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	found, ok := c.answers.Get(q)
	if found.ttl = found.expires.Sub(c.now()); !ok || found.ttl <= 0 {
		c.answers.Remove(q)
		return result{}, false
	}
	return found.result, true
}

func (c *cache) put(q question, r result, ttl time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.answers.AddSized(q, cached{r, c.now().Add(ttl)}, int64(r.sizeBytes))
	if c.answers.Trim(c.maxBytes); c.answers.Len() > c.max {
		c.answers.RemoveOldest()
	}
}

// keep puts an answer into the cache for as long as it may stay there, and says how long that is. The site's zones are at hand, and change within seconds.
func (d *Client) keep(q question, r result) time.Duration {
	ttl := min(max(r.ttl, d.cfg.MinTTL), d.cfg.MaxTTL)
	if r.absent != nil {
		ttl = min(r.ttl, d.cfg.MaxNegativeTTL)
	}
	if ttl > 0 && r.sizeBytes <= maxCachedBytes && r.forwarded {
		d.cache.put(q, r, ttl)
	}
	return ttl
}

// lifetime is a TTL as the wire has it. RFC 2181 §8: with the highest bit set it is 0.
func lifetime(ttl uint32) time.Duration {
	if ttl > 1<<31-1 {
		return 0
	}
	return time.Duration(ttl) * time.Second
}

// negativeTTL says how long an absence may be remembered. RFC 2308 §5: the lesser of the SOA's own TTL and its MINIMUM; without an SOA, not
// at all.
func negativeTTL(m *miekg.Msg) time.Duration {
	for _, rr := range m.Ns {
		if soa, ok := rr.(*miekg.SOA); ok {
			return min(lifetime(soa.Hdr.Ttl), lifetime(soa.Minttl))
		}
	}
	return 0
}
