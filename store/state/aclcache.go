package state

import (
	"fmt"
	"slices"
	"sync"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

const (
	// maxACLCacheBytes bounds each of aclCache.tables and aclCache.accesses. A full one is emptied.
	maxACLCacheBytes = 8 << 20
	// aliasesOwner stands for the aliases and groups in aclCache.changedAt. No account has this id.
	aliasesOwner = 0
)

// aclCache keeps evaluated ACLs and group memberships in this node's memory. Every JMAP request and
// event stream needs them, and any user can make them long. Apply never reads the cache.
type aclCache struct {
	mu        sync.Mutex
	changedAt map[uint64]uint64 // by owner: the log index of the last change of its ACLs
	tables    cacheMap[store.AccountID, aclTable]
	accesses  cacheMap[accessKey, *GuestAccess]
	sources   cacheMap[struct{}, map[string][]string] // the aliases and groups that name each address

	memoOwners cacheMap[string, []uint64] // by kind
}

// aclTable has the ACL entries of one owner by grantee, each list sorted by mailbox.
type aclTable map[string][]aclEntry

// cacheMap is guarded by aclCache.mu.
type cacheMap[K comparable, V any] struct {
	values    map[K]*cached[V]
	sizeBytes int // of all values since it was last emptied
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

// changed must be called before the change is committed, so that no View shows it earlier.
func (c *aclCache) changed(owner, index uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.changedAt == nil {
		c.changedAt = map[uint64]uint64{}
	}
	c.changedAt[owner] = index
}

// get returns a value that depends only on k and on an owner's ACLs as v shows them.
func (m *cacheMap[K, V]) get(v *View, owner uint64, k K, compute func() (value V, sizeBytes int, err error)) (value V, err error) {
	pos, err := readPosition(v)
	if err != nil {
		return value, err
	}
	c := &v.of.acls
	c.mu.Lock()
	if m.values == nil || m.sizeBytes > maxACLCacheBytes {
		m.values, m.sizeBytes = map[K]*cached[V]{}, 0
	}
	version, e := min(c.changedAt[owner], pos.Index), m.values[k] // the view may be older than the last change
	if e == nil || e.version != version {
		e = &cached[V]{version: version}
		m.values[k] = e
	}
	c.mu.Unlock()
	e.once.Do(func() {
		sizeBytes := 0
		e.value, sizeBytes, e.err = compute()
		c.mu.Lock()
		defer c.mu.Unlock()
		if m.sizeBytes += sizeBytes; e.err != nil {
			delete(m.values, k)
		}
	})
	return e.value, e.err
}

func (v *View) aclTable(owner store.AccountID) (aclTable, error) {
	const tableBytes, entryBytes = 512, 160
	return v.of.acls.tables.get(v, uint64(owner), owner, func() (aclTable, int, error) {
		list, err := aclEntries(v, key(tabRights, uint64(owner)))
		table := aclTable{}
		for _, e := range list {
			table[e.who] = append(table[e.who], e)
		}
		return table, tableBytes + entryBytes*len(list), err
	})
}

// cachedAccess is evaluate by way of the cache.
func (v *View) cachedAccess(owner store.AccountID, s standing) (*GuestAccess, error) {
	const accessBytes, mailboxBytes = 256, 24
	k := accessKey{owner, fmt.Sprintf("%q %t %t", s.named, s.sameDomain, s.suspended)}
	return v.of.acls.accesses.get(v, uint64(owner), k, func() (*GuestAccess, int, error) {
		access, err := v.evaluate(owner, s)
		if err != nil {
			return nil, 0, err
		}
		return access, accessBytes + len(k.standing) + mailboxBytes*cap(access.Mailboxes), nil
	})
}

// GroupsOf lists the groups and aliases that lead to an address, directly or through others.
func (v *View) GroupsOf(address string) ([]string, error) {
	sources, err := v.of.acls.sources.get(v, aliasesOwner, struct{}{}, v.aliasSources)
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

// aliasSources reports no size: only its newest value is kept.
func (v *View) aliasSources() (map[string][]string, int, error) {
	sources := map[string][]string{}
	err := v.Aliases("", func(a *storepb.Alias) bool {
		for _, target := range a.Targets {
			sources[target] = append(sources[target], a.Address)
		}
		return true
	})
	return sources, 0, err
}
