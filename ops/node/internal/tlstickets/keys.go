package tlstickets

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"errors"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/ops/internal/peercall"
)

// Method is the call that Keys.Answer serves.
const Method = "tls.ticket-keys"

const (
	rotateEvery = 6 * time.Hour
	lifetime    = 48 * time.Hour // a client in IDLE uses its ticket long after it was issued
	retryEvery  = 5 * time.Second
	maxKeys     = 128 // each start adds a key, and an unknown ticket is tried with all
)

// Keys holds the ticket keys of all store nodes.
type Keys struct {
	nodes peercall.Nodes
	ring  tls.Config // only encrypts and decrypts
	// Until Run starts, the node may be replaying old memberships, which would look like removals.
	running atomic.Bool

	mu      sync.Mutex
	own     [32]byte
	created map[[32]byte]time.Time
	revoked map[[32]byte]bool // SHA-256 of the keys that a former store node knows
	members []cluster.Server  // the store nodes at the last check
}

// sharedKey has an age instead of a time, so that the clocks need not agree.
type sharedKey struct {
	Secret [32]byte      `json:"secret"`
	Age    time.Duration `json:"age"`
}

// New returns Keys with a first key.
func New(nodes peercall.Nodes) *Keys {
	k := &Keys{nodes: nodes, created: map[[32]byte]time.Time{}, revoked: map[[32]byte]bool{}}
	k.rotate()
	return k
}

// Use makes c and its clones use the keys, and returns c.
func (k *Keys) Use(c *tls.Config) *tls.Config {
	c.WrapSession, c.UnwrapSession = k.ring.EncryptTicket, k.ring.DecryptTicket
	return c
}

// Run rotates and exchanges the keys until ctx ends. A node that restarts asks for them itself.
func (k *Keys) Run(ctx context.Context) error {
	k.running.Store(true)
	told := map[cluster.ServerID]bool{}
	for {
		members := k.followMembers()
		if k.rotate() {
			clear(told)
		}
		for _, node := range members {
			told[node.ID] = told[node.ID] || k.exchange(ctx, node.ID)
		}
		if !task.Tick(ctx, retryEvery) {
			return nil
		}
	}
}

// exchange reports false if it has to be repeated.
func (k *Keys) exchange(ctx context.Context, with cluster.ServerID) bool {
	ctx, cancel := context.WithTimeout(ctx, retryEvery)
	defer cancel()
	// The first call has no keys, because a witness is listed as a store node while its role is unknown.
	theirs, err := peercall.Ask[[]sharedKey](ctx, k.nodes.Call, with, Method, []sharedKey{})
	if err == nil {
		_, err = peercall.Ask[[]sharedKey](ctx, k.nodes.Call, with, Method, k.merge(theirs))
	}
	return err == nil || cluster.IsUnknownMethod(err)
}

// Answer serves Method.
func (k *Keys) Answer(ctx context.Context, from cluster.ServerID, raw []byte) ([]byte, error) {
	// A removal is handled first, or it would also revoke the key that the caller has made since.
	if !includes(k.followMembers(), from) {
		return nil, errors.New("only store nodes share TLS ticket keys")
	}
	return peercall.Handler(k.merge)(ctx, from, raw)
}

func includes(nodes []cluster.Server, id cluster.ServerID) bool {
	return slices.ContainsFunc(nodes, func(s cluster.Server) bool { return s.ID == id })
}

// followMembers returns the store nodes, and revokes all keys if one has been removed.
func (k *Keys) followMembers() []cluster.Server {
	k.mu.Lock()
	defer k.mu.Unlock()
	current := k.nodes.List()
	if !k.running.Load() {
		return current
	}
	if slices.ContainsFunc(k.members, func(s cluster.Server) bool { return !includes(current, s.ID) }) {
		k.revokeAll()
	}
	k.members = current
	return current
}

// revokeAll deletes the keys, and keeps a node that learns of a removal later from sending them back.
// The caller holds k.mu.
func (k *Keys) revokeAll() {
	for secret := range k.created {
		k.revoked[sha256.Sum256(secret[:])] = true
	}
	clear(k.created)
}

// rotate deletes the expired keys, and reports whether it has replaced this node's key.
func (k *Keys) rotate() bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	due, before := time.Since(k.created[k.own]) >= rotateEvery, len(k.created)
	maps.DeleteFunc(k.created, func(_ [32]byte, at time.Time) bool { return time.Since(at) >= lifetime })
	if due {
		_, _ = rand.Read(k.own[:]) // never fails
		k.created[k.own] = time.Now()
	}
	if due || len(k.created) != before {
		k.install()
	}
	return due
}

// merge adds another node's keys, and returns all keys.
func (k *Keys) merge(theirs []sharedKey) (all []sharedKey) {
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, key := range theirs {
		if _, known := k.created[key.Secret]; !known && !k.revoked[sha256.Sum256(key.Secret[:])] {
			k.created[key.Secret] = time.Now().Add(-key.Age)
		}
	}
	k.install()
	for secret, at := range k.created {
		all = append(all, sharedKey{secret, time.Since(at)})
	}
	return all
}

// install puts this node's key first, because the first key encrypts. The caller holds k.mu.
func (k *Keys) install() {
	newest := slices.SortedFunc(maps.Keys(k.created), func(a, b [32]byte) int { return k.created[b].Compare(k.created[a]) })
	for ; len(newest) > maxKeys; newest = newest[:len(newest)-1] {
		delete(k.created, newest[len(newest)-1])
	}
	k.ring.SetSessionTicketKeys(slices.Insert(newest, 0, k.own))
}
