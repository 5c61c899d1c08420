package logincache

import (
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"maps"
	"sync"
	"time"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/ops/internal/peercall"
	"github.com/quorumail/quorumail/store"
)

const (
	// Lease is how long an entry outlives the account's last login or session, at most.
	Lease      = 15 * time.Minute
	renewEvery = Lease / 3
	// maxEntries bounds the memory to about 40 MiB. Further accounts are not shared.
	maxEntries = 1 << 16
)

// Config connects a Cache to its node. All fields are required.
type Config struct {
	Self    cluster.ServerID
	Peers   func() []cluster.ServerID // the other store nodes
	Call    peercall.Func
	Enabled func() bool
	Leaving func() bool // the node is drained or stopping
	Barrier func(context.Context) error
	// Current reports whether mail clients can log in with the credential of this stamp.
	Current func(account store.AccountID, stamp string) bool
	Now     func() time.Time
	OnSize  func(entries float64)
}

// Credential is what a password was verified against.
type Credential struct {
	Account store.AccountID
	Stamp   string // changes with the account's password
	Hash    string // of an LDAP account, the hash of its cached password
}

// Cache is safe for concurrent use. A nil Cache matches and remembers nothing.
type Cache struct {
	cfg     Config
	process string // the node's ID, a space, and a text that differs after a restart
	wake    chan struct{}

	mu        sync.Mutex
	entries   map[store.AccountID]entry
	added     map[store.AccountID]bool // not sent yet
	renewed   []store.AccountID        // not sent yet
	renewedAt time.Time
	peers     map[cluster.ServerID]*peer
}

type entry struct {
	Account store.AccountID      `json:"account"`
	Stamp   string               `json:"stamp"`
	Version string               `json:"version,omitempty"`
	Key     string               `json:"key"`
	Digest  []byte               `json:"digest"`
	Created time.Time            `json:"created"`
	Leases  map[string]time.Time `json:"leases"` // their ends, by process
}

// New returns an empty cache.
func New(cfg Config) *Cache {
	return &Cache{cfg: cfg, process: string(cfg.Self) + " " + rand.Text(), wake: make(chan struct{}, 1),
		entries: map[store.AccountID]entry{}, added: map[store.AccountID]bool{}, peers: map[cluster.ServerID]*peer{}}
}

// enabled is false on a single node, which would keep digests for no benefit.
func (c *Cache) enabled() bool { return c != nil && c.cfg.Enabled() && len(c.cfg.Peers()) > 0 }

// Match reports whether a node has verified the password, and returns the version that it noted.
func (c *Cache) Match(cred Credential, password string) (version string, ok bool) {
	if !c.enabled() {
		return "", false
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if e := c.live(cred.Account); e.matches(cred, password) {
		return e.Version, true
	}
	return "", false
}

// Remember shares a correct password. version is its version in an LDAP directory, if it has one.
func (c *Cache) Remember(cred Credential, password, version string) {
	if !c.enabled() || c.refresh(cred, password, version) || !c.cfg.Current(cred.Account, cred.Stamp) {
		return
	}
	key, now := rand.Text(), c.cfg.Now()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.merge(entry{Account: cred.Account, Stamp: cred.Stamp, Version: version, Key: key, Digest: digest(key, cred, password),
		Created: now, Leases: map[string]time.Time{c.process: now.Add(Lease)}})
	c.added[cred.Account] = true
	c.Wake()
}

// refresh reports whether the password has an entry, and renews this node's lease if that is due.
func (c *Cache) refresh(cred Credential, password, version string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	e := c.live(cred.Account)
	found := e.matches(cred, password) && e.Version == version
	if found && e.Leases[c.process].Sub(c.cfg.Now()) < Lease-renewEvery {
		c.extend(cred.Account, c.process)
		c.renewed = append(c.renewed, cred.Account)
		c.Wake()
	}
	return found
}

// Drop deletes an account's entry on this node.
func (c *Cache) Drop(account store.AccountID) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.entries, account)
	c.cfg.OnSize(float64(len(c.entries)))
}

// Wake makes Run start a round, for example because the settings have changed.
func (c *Cache) Wake() { task.Wake(c.wake) }

// live deletes what has expired of an account's entry, and returns the rest. The caller holds c.mu.
func (c *Cache) live(account store.AccountID) entry {
	leases, now := c.entries[account].Leases, c.cfg.Now()
	maps.DeleteFunc(leases, func(_ string, end time.Time) bool { return !now.Before(end) })
	if len(leases) == 0 {
		delete(c.entries, account)
	}
	return c.entries[account]
}

// merge keeps the newer of two digests, with the leases of both. The caller holds c.mu.
func (c *Cache) merge(e entry) {
	other, exists := c.entries[e.Account]
	if len(e.Leases) == 0 || !exists && len(c.entries) >= maxEntries {
		return
	}
	if other.Stamp == e.Stamp && other.Created.After(e.Created) {
		e, other = other, e
	}
	for process, end := range other.Leases {
		if end.After(e.Leases[process]) {
			e.Leases[process] = end
		}
	}
	c.entries[e.Account] = e
}

func (e entry) matches(cred Credential, password string) bool {
	return hmac.Equal(e.Digest, digest(e.Key, cred, password))
}

func digest(key string, cred Credential, password string) []byte {
	m := hmac.New(sha256.New, []byte(key))
	fmt.Fprintf(m, "%d %q %q %s", cred.Account, cred.Stamp, cred.Hash, password)
	return m.Sum(nil)
}
