package state

import (
	"fmt"
	"slices"
	"sync"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

const (
	// maxACLCacheBytes bounds the cached GuestAccess values. A full cache starts again empty.
	maxACLCacheBytes = 16 << 20
	// aliasesOwner stands for the aliases and groups in aclCache.changedAt. No account has this id.
	aliasesOwner = 0
)

// aclCache keeps evaluated ACLs and group memberships in this node's memory. Every JMAP request and
// event stream needs them, and any user can make them long. Apply never reads the cache.
type aclCache struct {
	mu        sync.Mutex
	changedAt map[uint64]uint64 // by owner: the log index of the last change of its ACLs
	accesses  map[accessKey]*cached[*GuestAccess]
	sizeBytes int
	sources   *cached[map[string][]string] // the aliases and groups that name each address
}

type accessKey struct {
	owner    store.AccountID
	standing string
}

// cached is a value that the first caller computes for all.
type cached[T any] struct {
	version uint64 // the log index whose state it shows
	once    sync.Once
	value   T
	err     error
}

// get returns the value. An error is not shared: later callers compute the value for themselves.
func (c *cached[T]) get(compute func() (T, error)) (T, error) {
	first := false
	c.once.Do(func() {
		first = true
		c.value, c.err = compute()
	})
	if c.err != nil && !first {
		return compute()
	}
	return c.value, c.err
}

// changed must be called before the change is committed, so that no View shows it earlier.
func (c *aclCache) changed(owner, index uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.changedAt == nil {
		c.changedAt = map[uint64]uint64{}
	}
	c.changedAt[owner] = index
}

// version returns a log index at which an owner's ACLs were the same as at index. It needs c.mu.
func (c *aclCache) version(owner, index uint64) uint64 { return min(c.changedAt[owner], index) }

func (c *aclCache) access(k accessKey, index uint64) *cached[*GuestAccess] {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.accesses == nil || c.sizeBytes > maxACLCacheBytes {
		c.accesses, c.sizeBytes = map[accessKey]*cached[*GuestAccess]{}, 0
	}
	version := c.version(uint64(k.owner), index)
	if e := c.accesses[k]; e == nil || e.version != version {
		c.accesses[k] = &cached[*GuestAccess]{version: version}
	}
	return c.accesses[k]
}

func (c *aclCache) grow(bytes int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.sizeBytes += bytes
}

func (c *aclCache) aliasSources(index uint64) *cached[map[string][]string] {
	c.mu.Lock()
	defer c.mu.Unlock()
	if version := c.version(aliasesOwner, index); c.sources == nil || c.sources.version != version {
		c.sources = &cached[map[string][]string]{version: version}
	}
	return c.sources
}

// cachedAccess is evaluate by way of the cache.
func (v *View) cachedAccess(owner store.AccountID, s standing) (*GuestAccess, error) {
	const entryBytes, mailboxBytes = 256, 24
	pos, err := readPosition(v)
	if err != nil {
		return nil, err
	}
	k := accessKey{owner, fmt.Sprintf("%q %t %t", s.named, s.sameDomain, s.suspended)}
	return v.of.acls.access(k, pos.Index).get(func() (*GuestAccess, error) {
		access, err := v.evaluate(owner, s)
		if err == nil {
			v.of.acls.grow(entryBytes + len(k.standing) + mailboxBytes*cap(access.Mailboxes))
		}
		return access, err
	})
}

// groupsOf lists the groups and aliases that lead to an address, directly or through others.
func (v *View) groupsOf(address string) ([]string, error) {
	pos, err := readPosition(v)
	if err != nil {
		return nil, err
	}
	sources, err := v.of.acls.aliasSources(pos.Index).get(v.aliasSources)
	if err != nil {
		return nil, err
	}
	found, seen := []string{address}, map[string]bool{address: true}
	for i := 0; i < len(found); i++ {
		for _, source := range sources[found[i]] {
			if !seen[source] {
				seen[source], found = true, append(found, source)
			}
		}
	}
	slices.Sort(found[1:])
	return found[1:], nil
}

func (v *View) aliasSources() (map[string][]string, error) {
	sources := map[string][]string{}
	err := v.Aliases("", func(a *storepb.Alias) bool {
		for _, target := range a.Targets {
			sources[target] = append(sources[target], a.Address)
		}
		return true
	})
	return sources, err
}
