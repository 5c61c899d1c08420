package state

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/fnv"
	"maps"
	"slices"
	"strconv"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/kv"
	"github.com/quorumail/quorumail/store/storepb"
)

// grantee is a name in the index of ACL entries.
type grantee struct{ kind, name string }

func (g grantee) prefix() []byte { return key(tabGrant, g.kind, g.name, "\x00") }

// watch returns the reference that changes with the grantee's ACL entries. No account has the id 0.
// If two names have the same hash, some watchers are woken needlessly.
func (g grantee) watch() MailboxRef {
	h := fnv.New64a()
	_, _ = h.Write([]byte(g.kind + g.name))
	return MailboxRef{Mailbox: store.MailboxID(h.Sum64()>>1 | 1)}
}

// aclEntry is an ACL entry as it is stored.
type aclEntry struct {
	*storepb.MailboxRights
	mailbox uint64
	who     string
}

// aclEntries lists the ACL entries of an account, or of one mailbox, by mailbox and grantee.
func aclEntries(r kv.Reader, prefix []byte) (list []aclEntry, err error) {
	withMailbox := prefix[len(key(tabRights, uint64(0))):]
	err = each(r, prefix, func(rest, raw []byte) (bool, error) {
		rest = slices.Concat(withMailbox, rest)
		e := aclEntry{&storepb.MailboxRights{}, binary.BigEndian.Uint64(rest), string(rest[8:])}
		list = append(list, e)
		return true, unmarshal(raw, e.MailboxRights)
	})
	return list, err
}

func rightsOf(r kv.Reader, account, mailbox uint64) (out []store.MailboxRights, err error) {
	list, err := aclEntries(r, key(tabRights, account, mailbox))
	for _, e := range list {
		if !isRemovedGrantee(e.who) {
			out = append(out, store.MailboxRights{Who: e.who, Granted: store.Rights(e.Granted), Denied: store.Rights(e.Denied)})
		}
	}
	return out, err
}

// MailboxRights lists who may do what with a mailbox besides its owner, by name.
func (v *View) MailboxRights(a store.AccountID, m store.MailboxID) ([]store.MailboxRights, error) {
	return rightsOf(v, uint64(a), uint64(m))
}

// IsGrantee reports whether rights can be granted to a name: Anyone, an account or a group.
func (v *View) IsGrantee(who string) (bool, error) {
	kind, err := kindOf(v, who)
	return kind != "", err
}

// ACLEntry is an entry in the ACL of a mailbox.
type ACLEntry struct {
	Mailbox         store.MailboxID
	Who             string // as SetRights takes it
	Granted, Denied store.Rights
	// UserGranted is the part of Granted that a user gave, not an administrator. It is 0 for entries
	// that are older than format 9.
	UserGranted store.Rights
	SiteWide    bool // Who is Anyone, and some of the rights hold in all domains
	Removed     bool // the grantee is a removed account, which gets the entry back if it is restored
}

// SharesOf lists the ACL entries of all mailboxes of an account, by mailbox and grantee.
func (v *View) SharesOf(owner store.AccountID) (out []ACLEntry, err error) {
	list, err := aclEntries(v, key(tabRights, uint64(owner)))
	for _, e := range list {
		out = append(out, ACLEntry{Mailbox: store.MailboxID(e.mailbox), Who: e.who, Granted: store.Rights(e.Granted), Denied: store.Rights(e.Denied),
			UserGranted: store.Rights(e.UserGranted), SiteWide: e.who == Anyone && e.Granted&^e.DomainOnly != 0, Removed: isRemovedGrantee(e.who)})
	}
	return out, err
}

// guest is an account as the ACLs of other accounts know it.
type guest struct {
	domain string
	named  []grantee // its address and its groups
}

func (v *View) guest(id store.AccountID) (guest, error) {
	a, err := v.Account(id)
	if err != nil {
		return guest{}, err
	}
	groups, err := v.GroupsOf(a.Address)
	g := guest{domain: domainOf(a.Address), named: []grantee{{whoAccount, a.Address}}}
	for _, group := range groups {
		g.named = append(g.named, grantee{whoGroup, group})
	}
	return g, err
}

func (g guest) anyone() []grantee { return []grantee{{whoAnyone, Anyone}, {whoDomain, g.domain}} }

// standing is all that decides which rights a guest has in an owner's mailboxes. Guests with the same
// standing have the same rights.
type standing struct {
	named      []grantee
	sameDomain bool
	suspended  bool // the owner is, so the rights that users granted do not hold
}

func (g guest) standingWith(owner *storepb.Account, named []grantee) standing {
	return standing{named: named, sameDomain: domainOf(owner.Address) == g.domain, suspended: owner.Suspended && owner.Shared == ""}
}

// rights evaluates the ACL of one mailbox.
func (s standing) rights(acl []aclEntry) store.Rights {
	var granted, denied uint32
	for _, e := range acl {
		if e.who != Anyone && !slices.ContainsFunc(s.named, func(g grantee) bool { return g.name == e.who }) {
			continue
		}
		holds := e.Granted
		if !s.sameDomain {
			holds &^= e.DomainOnly
		}
		if s.suspended {
			holds &^= e.UserGranted
		}
		granted, denied = granted|holds, denied|e.Denied
	}
	return store.Rights(granted &^ denied)
}

// Rights are what an account may do with a mailbox: all with its own, and with another's what was granted to it, to a group that it is in, or to
// anyone, less what was denied to one of these.
func (v *View) Rights(reader, owner store.AccountID, m store.MailboxID) (store.Rights, error) {
	if reader == owner {
		return store.AllRights, nil
	}
	g, err := v.guest(reader)
	if err != nil {
		return 0, err
	}
	acl, err := aclEntries(v, key(tabRights, uint64(owner), uint64(m)))
	if err != nil || len(acl) == 0 {
		return 0, err
	}
	a, err := v.Account(owner)
	if err != nil {
		return 0, err
	}
	return g.standingWith(a, g.named).rights(acl), nil
}

// GuestAccess is what a guest may do in the mailboxes of one owner. It is shared between callers and
// must not be changed.
type GuestAccess struct {
	Owner     store.AccountID
	Mailboxes []store.SharedMailbox // those that the guest may look up, by id
	Any       store.Rights          // the rights that the guest has in at least one of them
	Digest    [sha256.Size]byte     // of the cluster's id, Owner and Mailboxes
}

// GuestAccess returns what a reader may do in the mailboxes of another account.
func (v *View) GuestAccess(reader, owner store.AccountID) (*GuestAccess, error) {
	g, err := v.guest(reader)
	if err != nil {
		return nil, err
	}
	var named []grantee
	for _, name := range g.named {
		prefix := binary.BigEndian.AppendUint64(name.prefix(), uint64(owner))
		if keys, err := keysOf(v, prefix, after(prefix), 1); err != nil {
			return nil, err
		} else if len(keys) > 0 {
			named = append(named, name)
		}
	}
	return v.accessOf(g, owner, named)
}

// GuestAccesses lists the other accounts in which a reader may look up a mailbox, by id. While the
// ACLs stay the same, its cost does not grow with the number of their mailboxes.
func (v *View) GuestAccesses(reader store.AccountID) (list []*GuestAccess, err error) {
	g, err := v.guest(reader)
	if err != nil {
		return nil, err
	}
	named := map[store.AccountID][]grantee{} // by owner
	for _, name := range g.anyone() {
		err = errors.Join(err, v.eachGrantor(name, func(owner store.AccountID) { named[owner] = nil }))
	}
	for _, name := range g.named {
		err = errors.Join(err, v.eachGrantor(name, func(owner store.AccountID) { named[owner] = append(named[owner], name) }))
	}
	if err != nil {
		return nil, err
	}
	delete(named, reader)
	for _, owner := range slices.Sorted(maps.Keys(named)) {
		access, err := v.accessOf(g, owner, named[owner])
		if err != nil {
			return nil, err
		}
		if len(access.Mailboxes) > 0 {
			list = append(list, access)
		}
	}
	return list, nil
}

// eachGrantor calls f once for each account that has an ACL entry for a grantee.
func (v *View) eachGrantor(g grantee, f func(store.AccountID)) error {
	prefix := g.prefix()
	for from, end := prefix, after(prefix); ; {
		k, err := keysOf(v, from, end, 1)
		if err != nil || len(k) == 0 {
			return err
		}
		f(store.AccountID(binary.BigEndian.Uint64(k[0][len(prefix):])))
		from = after(k[0][:len(prefix)+8])
	}
}

// accessOf returns a guest's access from the cache. named are the guest's names in the owner's ACLs.
func (v *View) accessOf(g guest, owner store.AccountID, named []grantee) (*GuestAccess, error) {
	a, err := v.Account(owner)
	if errors.Is(err, store.ErrNotFound) {
		return v.evaluate(owner, standing{})
	} else if err != nil {
		return nil, err
	}
	return v.cachedAccess(owner, g.standingWith(a, named))
}

// evaluate goes through those ACL entries of an owner that concern a guest.
func (v *View) evaluate(owner store.AccountID, s standing) (*GuestAccess, error) {
	cr, err := v.Cluster()
	if err != nil {
		return nil, err
	}
	table, err := v.aclTable(owner)
	if err != nil {
		return nil, err
	}
	list := slices.Clone(table[Anyone])
	for _, name := range s.named {
		list = append(list, table[name.name]...)
	}
	slices.SortStableFunc(list, func(a, b aclEntry) int { return cmp.Compare(a.mailbox, b.mailbox) })
	access := &GuestAccess{Owner: owner}
	// JMAP states contain the digest, so its text must stay the same between versions.
	text := fmt.Appendf(nil, "%s %d map[", cr.ClusterId, owner)
	for len(list) > 0 {
		mailbox, n := list[0].mailbox, 1
		for n < len(list) && list[n].mailbox == mailbox {
			n++
		}
		if rights := s.rights(list[:n]); rights.Has(store.RightLookup) {
			if len(access.Mailboxes) > 0 {
				text = append(text, ' ')
			}
			text = strconv.AppendUint(append(strconv.AppendUint(text, mailbox, 10), ':'), uint64(rights), 10)
			access.Mailboxes = append(access.Mailboxes, store.SharedMailbox{Owner: owner, Mailbox: store.MailboxID(mailbox), Rights: rights})
			access.Any |= rights
		}
		list = list[n:]
	}
	access.Digest = sha256.Sum256(append(text, ']'))
	return access, nil
}

// SharedWith lists the mailboxes of others that an account may look up, by owner and mailbox.
func (v *View) SharedWith(reader store.AccountID) (out []store.SharedMailbox, err error) {
	list, err := v.GuestAccesses(reader)
	for _, access := range list {
		out = append(out, access.Mailboxes...)
	}
	return out, err
}

// ShareWatches returns what to watch in order to learn that a reader's rights in the mailboxes of
// others may have changed. The list itself can change whenever one of its references does.
func (v *View) ShareWatches(reader store.AccountID) ([]MailboxRef, error) {
	g, err := v.guest(reader)
	var refs []MailboxRef
	for _, name := range append(g.anyone(), g.named...) {
		refs = append(refs, name.watch())
	}
	return refs, err
}

// Grantors are the addresses of the accounts that name an account's or a group's address in the rights of a mailbox, once for each mailbox.
func (v *View) Grantors(who string) (owners []string, err error) {
	collect := func(rest, _ []byte) (bool, error) {
		owner, err := v.Account(store.AccountID(binary.BigEndian.Uint64(rest)))
		owners = append(owners, owner.GetAddress())
		return true, err
	}
	err = errors.Join(each(v, key(tabGrant, whoAccount, who, "\x00"), collect), each(v, key(tabGrant, whoGroup, who, "\x00"), collect))
	return owners, err
}
