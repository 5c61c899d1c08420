package sasl

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"sync"
	"time"

	"github.com/quorumail/quorumail/internal/lru"
)

// CacheConfig says how much a VerifiedCache remembers.
type CacheConfig struct {
	// TTL is how long, from the verification on and not from the last use; asked for at each verification and at each use, so that it can
	// follow a setting: a shorter one holds at once for what is remembered already. 0 or less remembers nothing. Nil: 5 minutes.
	TTL func() time.Duration
	// Size is the most that is remembered, 0: 65,536 (some 12 MiB). Over it, the least recently used goes.
	Size int
	// Now is the clock. Required.
	Now func() time.Time
}

// VerifiedCache remembers which passwords were right, so that a client that logs in often does not cost a slow hash each time. It keeps no
// password: only a digest keyed with bytes that this process alone knows and never writes.
type VerifiedCache struct {
	ttl  func() time.Duration
	size int
	now  func() time.Time
	key  []byte

	mu        sync.Mutex
	entries   *lru.Cache[digest, verified]
	byAccount map[uint64]map[digest]bool // no empty inner maps
}

type digest [sha256.Size]byte

type verified struct {
	account    uint64
	credential string
	at         time.Time // of the verification
}

// NewVerifiedCache makes an empty cache with a key of its own.
func NewVerifiedCache(cfg CacheConfig) (*VerifiedCache, error) {
	if cfg.Now == nil {
		return nil, errors.New("sasl: a VerifiedCache needs a clock")
	}
	if cfg.TTL == nil {
		cfg.TTL = func() time.Duration { return 5 * time.Minute }
	}
	if cfg.Size <= 0 {
		cfg.Size = 1 << 16
	}
	return &VerifiedCache{ttl: cfg.TTL, size: cfg.Size, now: cfg.Now, key: random(sha256.Size),
		entries: lru.New[digest, verified](int64(cfg.Size)), byAccount: map[uint64]map[digest]bool{}}, nil
}

// Lookup tells whether this password was verified for this account lately, and which of its credentials it was. The generation is the
// account's number that grows with each change of its credentials: what was remembered under another one does not count, so that a change
// which this node has applied is in force even before Drop is called.
func (c *VerifiedCache) Lookup(account, generation uint64, password string) (credential string, ok bool) {
	d := c.digest(account, generation, password)
	ttl := c.ttl()
	c.mu.Lock()
	defer c.mu.Unlock()
	v, ok := c.entries.Get(d)
	if !ok || c.now().Sub(v.at) >= ttl {
		c.remove(d, account)
		return "", false
	}
	return v.credential, true
}

// Remember notes that this password was right. The generation must be the one that was read together with the stored form that the password
// was verified against.
func (c *VerifiedCache) Remember(account, generation uint64, password, credential string) {
	ttl := c.ttl()
	if ttl <= 0 || len(password) > MaxPasswordBytes {
		return
	}
	d := c.digest(account, generation, password)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.remove(d, account)
	if c.entries.Len() >= c.size { // evicted here, so that byAccount follows
		oldest, v, _ := c.entries.Oldest()
		c.remove(oldest, v.account)
	}
	c.entries.Add(d, verified{account: account, credential: credential, at: c.now()})
	if c.byAccount[account] == nil {
		c.byAccount[account] = map[digest]bool{}
	}
	c.byAccount[account][d] = true
}

// Drop forgets everything about an account: its credentials changed, or it was suspended or removed.
func (c *VerifiedCache) Drop(account uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for d := range c.byAccount[account] {
		c.remove(d, account)
	}
}

// Len is how much is remembered now, expired or not.
func (c *VerifiedCache) Len() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.entries.Len()
}

// remove deletes an entry if it exists. The caller holds c.mu.
func (c *VerifiedCache) remove(d digest, account uint64) {
	c.entries.Remove(d)
	if delete(c.byAccount[account], d); len(c.byAccount[account]) == 0 {
		delete(c.byAccount, account)
	}
}

// digest: the numbers have fixed lengths, so that no two inputs run together.
func (c *VerifiedCache) digest(account, generation uint64, password string) (d digest) {
	m := hmac.New(sha256.New, c.key)
	var head [16]byte
	binary.BigEndian.PutUint64(head[:8], account)
	binary.BigEndian.PutUint64(head[8:], generation)
	m.Write(head[:])
	m.Write([]byte(password))
	m.Sum(d[:0])
	return d
}
