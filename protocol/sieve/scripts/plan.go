package scripts

import (
	"sync"

	"github.com/quorumail/quorumail/protocol/sieve"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
)

// Plan is what runs when an account gets a message, in this order. Each may be nil.
type Plan struct{ Before, Own, Vacation, Forward, After *Runnable }

// Empty tells whether nothing runs.
func (p Plan) Empty() bool { return p == Plan{} }

// Runnable is a compiled script, shared by all who run it.
type Runnable struct {
	Name   string // as traces show it: those of the site begin with "site/"
	Hash   string // of the text
	Script *sieve.Script
	Err    error // instead of Script: this program cannot compile what another version has stored
}

// ToRun says what runs for an account. Its error is the store's, never a script's.
func (k *Keeper) ToRun(v *state.View, account store.AccountID) (Plan, error) {
	site, err := ReadIndex(v, Site)
	if err != nil {
		return Plan{}, err
	}
	own, err := ReadIndex(v, account)
	load := func(of store.AccountID, s *Script) (r *Runnable) {
		if err == nil && s != nil && s.Hash != "" {
			r, err = k.load(v, of, s)
		}
		return r
	}
	p := Plan{
		Before:   load(Site, site.Find(func(s Script) bool { return s.Name == Before })),
		Own:      load(account, own.Active()),
		Vacation: load(account, &Script{ID: idVacation, Name: idVacation, Hash: own.Generated[idVacation]}),
		Forward:  load(account, &Script{ID: idForward, Name: idForward, Hash: own.Generated[idForward]}),
		After:    load(Site, site.Find(func(s Script) bool { return s.Name == After })),
	}
	return p, err
}

// Included finds a script for "include" (RFC 6609): the account's, or with global the site's. Where there is none, the error is store.ErrNotFound.
func (k *Keeper) Included(v *state.View, account store.AccountID, name string, global bool) (*Runnable, error) {
	if global {
		account = Site
	}
	x, err := ReadIndex(v, account)
	if err != nil {
		return nil, err
	}
	s, err := x.Named(name)
	if err != nil {
		return nil, err
	}
	return k.load(v, account, s)
}

func (k *Keeper) load(v *state.View, account store.AccountID, s *Script) (*Runnable, error) {
	name := s.Name
	if account == Site {
		name = "site/" + name
	}
	c, found := k.compiled.get(s.Hash + name)
	if !found {
		text, err := ReadText(v, account, s.ID)
		if err != nil {
			return nil, err
		}
		c.weight = len(text) + entryWeight
		c.script, c.err = sieve.Compile(name, string(text))
		k.compiled.put(s.Hash+name, c)
	}
	return &Runnable{Name: name, Hash: s.Hash, Script: c.script, Err: c.err}, nil
}

// The cache weighs a script by the bytes of its text, and something for the entry.
const (
	maxCacheWeight = 4 << 20
	entryWeight    = 256
)

// cache has compiled scripts by the hash of their text and their name, so none is ever stale.
type cache struct {
	mu      sync.Mutex
	entries map[string]compiled
	weight  int
}

type compiled struct {
	script *sieve.Script
	err    error
	weight int
}

func (c *cache) get(key string) (compiled, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	e, found := c.entries[key]
	return e, found
}

// put drops entries at random when there are too many: mail to everybody goes through all scripts in turn, which would defeat dropping the oldest.
func (c *cache) put(key string, e compiled) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.entries == nil {
		c.entries = map[string]compiled{}
	}
	c.weight += e.weight - c.entries[key].weight
	c.entries[key] = e
	for h, old := range c.entries {
		if c.weight <= maxCacheWeight {
			break
		}
		delete(c.entries, h)
		c.weight -= old.weight
	}
}
