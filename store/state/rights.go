package state

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/kv"
	"github.com/quorumail/quorumail/store/storepb"
)

// Rights that an account gives others in its mailboxes (RFC 4314). The owner has all of them always, and is in no list. Each right that is given
// stands twice: with the mailbox, and with whom it was given to, so that both can find it and take it along when they end.

// Anyone is who all accounts are.
const Anyone = "anyone"

// Kinds of those who have rights, as keys begin with them.
const (
	whoAnyone  = "a"
	whoGroup   = "g"
	whoAccount = "u"
	whoDomain  = "d" // anyone in the owner's domain; the index names that domain
	whoRemoved = "r" // a removed account that undelete can restore; see removedGrantee
)

// Modes of SetRights.
const (
	RightsReplace = 0
	RightsAdd     = 1
	RightsRemove  = 2
)

// A grantee with maxGrants ACL entries takes more only from owners who have given it fewer than
// reservedGrants, up to maxGranteeEntries. So one owner cannot use up a grantee's limit for the rest.
const (
	reservedGrants    = 1000
	maxGranteeEntries = 2 * maxGrants
)

func grantKey(kind, who string, account, mailbox uint64) []byte {
	return key(tabGrant, kind, who, "\x00", account, mailbox)
}

// kindOf finds out what has rights under a name; "": nobody can.
func kindOf(r kv.Reader, who string) (string, error) {
	if who == Anyone {
		return whoAnyone, nil
	}
	if !validAddress(who) {
		return "", nil
	}
	raw, err := r.Get(key(tabAddress, who))
	switch {
	case errors.Is(err, kv.ErrNotFound):
		return "", nil
	case err != nil:
		return "", fmt.Errorf("find %s: %w", who, err)
	case raw[0] == 'a':
		return whoAccount, nil
	}
	a := &storepb.Alias{}
	if err := proto.Unmarshal(raw[1:], a); err != nil {
		return "", fmt.Errorf("decode the alias %s: %w", who, err)
	}
	if !a.Group {
		return "", nil
	}
	return whoGroup, nil
}

// granteeKind is kindOf for a command that looks at many ACL entries. It decodes each group once,
// because a group may have thousands of members. aliasesChanged forgets the groups.
func (b *batch) granteeKind(who string) (string, error) {
	if b.groups[who] {
		return whoGroup, nil
	}
	kind, err := kindOf(b, who)
	if kind == whoGroup {
		if b.groups == nil {
			b.groups = map[string]bool{}
		}
		b.groups[who] = true
	}
	return kind, err
}

// indexKind returns the kind under which an existing ACL entry is indexed. An entry whose grantee
// does not exist is the denial of a removed group.
func indexKind(r kv.Reader, who string) (string, error) {
	if isRemovedGrantee(who) {
		return whoRemoved, nil
	}
	if b, applying := r.(*batch); applying {
		kind, err := b.granteeKind(who)
		return cmp.Or(kind, whoGroup), err
	}
	kind, err := kindOf(r, who)
	return cmp.Or(kind, whoGroup), err
}

// guardsRights reports whether the rules of format 9 apply. The cluster's version counts too, because
// a node that has not yet seen it raised must not break the invariants of format 9.
func (b *batch) guardsRights() (bool, error) {
	cr, err := b.cluster()
	return max(cr.GetVersion(), b.cmd.Version) >= store.FormatGuards, err
}

func (b *batch) setRights(op *storepb.SetRights) (*storepb.Result, error) {
	if op.Mode > RightsRemove || op.Rights&^uint32(store.AllRights) != 0 {
		return refuse(store.ErrInvalid, "invalid operation %d or rights %b", op.Mode, op.Rights), nil
	}
	if mb, err := b.mailbox(op.Account, op.Mailbox); err != nil || mb == nil {
		return refuse(store.ErrNotFound, "there is no such mailbox"), err
	}
	guarded, err := b.guardsRights()
	if err != nil {
		return nil, err
	}
	old, owner := &storepb.MailboxRights{}, &storepb.Account{}
	found, err := load(b, key(tabRights, op.Account, op.Mailbox, op.Who), old)
	if err != nil {
		return nil, err
	}
	if err := must(b, key(tabAccount, op.Account), owner); err != nil {
		return nil, err
	}
	r := changedRights(old, op, guarded)
	kind, err := kindOf(b, op.Who)
	if err == nil && kind == "" && found && r.Granted&^old.Granted == 0 && r.Denied&^old.Denied == 0 {
		kind, err = indexKind(b, op.Who) // the entry of a removed grantee can be reduced
	}
	switch {
	case err != nil:
		return nil, err
	case kind == "":
		return refuse(store.ErrNotFound, "there is no account and no group %q", op.Who), nil
	case owner.Address == op.Who:
		return refuse(store.ErrInvalid, "%s owns the mailbox and always has all rights", op.Who), nil
	case r.Granted|r.Denied == 0 && !found:
		return &storepb.Result{}, nil
	case !found:
		if res, err := b.roomForEntry(kind, op); res != nil || err != nil {
			return res, err
		}
	}
	if err := b.noteFolder(op.Account, op.Mailbox); err != nil {
		return nil, err
	}
	if kind == whoAnyone && r.Denied != old.Denied { // it also concerns grantees in other domains
		if err := b.touchGrantees(op.Account, key(tabRights, op.Account, op.Mailbox)); err != nil {
			return nil, err
		}
	}
	if r.Granted|r.Denied == 0 {
		return &storepb.Result{}, b.dropRight(kind, op.Who, op.Account, op.Mailbox)
	}
	return &storepb.Result{}, b.saveRight(kind, op.Who, op.Account, op.Mailbox, r)
}

// changedRights returns an ACL entry as op leaves it. From format 9 on, each granted right records
// who gave it. A user who repeats an administrator's grant neither widens nor narrows it.
func changedRights(old *storepb.MailboxRights, op *storepb.SetRights, guarded bool) *storepb.MailboxRights {
	r := proto.CloneOf(old)
	side := &r.Granted
	if op.Negative {
		side = &r.Denied
	}
	switch op.Mode {
	case RightsReplace:
		*side = op.Rights
	case RightsAdd:
		*side |= op.Rights
	case RightsRemove:
		*side &^= op.Rights
	}
	if !guarded || op.Negative {
		return r
	}
	added := r.Granted &^ old.Granted
	if op.ByAdmin || op.SiteWide {
		r.UserGranted &^= op.Rights
	} else {
		r.UserGranted |= added
	}
	if op.SiteWide {
		r.DomainOnly &^= op.Rights
	} else if op.Who == Anyone {
		r.DomainOnly |= added
	}
	r.UserGranted, r.DomainOnly = r.UserGranted&r.Granted, r.DomainOnly&r.Granted
	return r
}

func (b *batch) roomForEntry(kind string, op *storepb.SetRights) (*storepb.Result, error) {
	if res, err := b.roomIn(key(tabRights, op.Account, op.Mailbox), maxRights, "entries in the mailbox's list of rights"); res != nil || err != nil {
		return res, err
	}
	if res, err := b.roomIn(key(tabRights, op.Account), maxGrants, "entries in the lists of rights of one account"); res != nil || err != nil {
		return res, err
	}
	return b.roomForGrantee(kind, op.Who, op.Account)
}

// roomForGrantee refuses one more ACL entry of an owner for a grantee. The limit bounds the work of
// removing the grantee, so anyone needs none.
func (b *batch) roomForGrantee(kind, who string, owner uint64) (*storepb.Result, error) {
	guarded, err := b.guardsRights()
	if err != nil || guarded && kind == whoAnyone {
		return nil, err
	}
	all, what := key(tabGrant, kind, who, "\x00"), "mailboxes that are shared with "+who
	if res, err := b.roomIn(all, maxGrants, what); res == nil || err != nil || !guarded {
		return res, err
	}
	if res, err := b.roomIn(key(tabGrant, kind, who, "\x00", owner), reservedGrants, what+" by this account"); res != nil || err != nil {
		return res, err
	}
	return b.roomIn(all, maxGranteeEntries, what)
}

// touchSharing tells all who watch the mailboxes of others to look again which ones they may see. It
// is for changes that only administrators make.
func (b *batch) touchSharing() { b.touchGrantee(grantee{whoAnyone, Anyone}) }

// touchGrantee tells those who watch a grantee, and those who watch all sharing: the zero MailboxRef.
func (b *batch) touchGrantee(g grantee) {
	b.touch(0, 0)
	b.changed[g.watch()] = true
}

// touchEntry tells those who watch a mailbox, and the grantee of one of its ACL entries.
func (b *batch) touchEntry(to grantee, account, mailbox uint64) {
	b.touch(account, mailbox)
	b.touchGrantee(to)
}

// touchGrantees is touchEntry for an owner's ACL entries whose keys begin with prefix.
func (b *batch) touchGrantees(owner uint64, prefix []byte) error {
	list, err := aclEntries(b, prefix)
	if err != nil {
		return err
	}
	for _, e := range list {
		kind, err := indexKind(b, e.who)
		if err != nil {
			return err
		}
		to, err := b.indexedAs(kind, e.who, owner, e.MailboxRights)
		if err != nil {
			return err
		}
		b.touchEntry(to, owner, e.mailbox)
	}
	return nil
}

// indexedAs returns the grantee under which an ACL entry is to be indexed.
func (b *batch) indexedAs(kind, who string, owner uint64, r *storepb.MailboxRights) (grantee, error) {
	if kind != whoAnyone || r.Granted&^r.DomainOnly != 0 {
		return grantee{kind, who}, nil
	}
	if guarded, err := b.guardsRights(); err != nil || !guarded {
		return grantee{kind, who}, err
	}
	return domainGrantee(b, owner)
}

// domainGrantee returns the grantee that stands for anyone in an owner's domain.
func domainGrantee(r kv.Reader, owner uint64) (grantee, error) {
	a := &storepb.Account{}
	err := must(r, key(tabAccount, owner), a)
	return grantee{whoDomain, domainOf(a.Address)}, err
}

func (b *batch) saveRight(kind, who string, account, mailbox uint64, r *storepb.MailboxRights) error {
	to, err := b.indexedAs(kind, who, account, r)
	if err != nil {
		return err
	}
	if err := b.unindex(kind, who, account, mailbox); err != nil {
		return err
	}
	b.touchEntry(to, account, mailbox)
	return errors.Join(b.Set(grantKey(to.kind, to.name, account, mailbox), nil), b.save(key(tabRights, account, mailbox, who), r))
}

func (b *batch) dropRight(kind, who string, account, mailbox uint64) error {
	return errors.Join(b.unindex(kind, who, account, mailbox), b.Delete(key(tabRights, account, mailbox, who)))
}

// unindex removes an ACL entry that is about to change from the index, if it is there.
func (b *batch) unindex(kind, who string, account, mailbox uint64) error {
	b.m.db.acls.changed(account, b.pos.Index)
	from := grantee{kind, who}
	found, err := has(b, grantKey(kind, who, account, mailbox))
	if err == nil && !found && kind == whoAnyone {
		if from, err = domainGrantee(b, account); err == nil {
			found, err = has(b, grantKey(from.kind, from.name, account, mailbox))
		}
	}
	if err != nil || !found {
		return err
	}
	b.touchEntry(from, account, mailbox)
	return b.Delete(grantKey(from.kind, from.name, account, mailbox))
}

// inheritRights gives a new mailbox the ACL of the one above it (RFC 4314 §4), if there is one.
func (b *batch) inheritRights(account uint64, mb *storepb.Mailbox) error {
	owner := &storepb.Account{}
	if _, err := load(b, key(tabAccount, account), owner); err != nil {
		return err
	}
	above := inbox // the mailboxes of a shared account are shown below its INBOX
	if i := strings.LastIndex(mb.Name, Separator); i > 0 {
		above = mb.Name[:i]
	} else if mb.Name == inbox || owner.Shared == "" {
		return nil
	}
	id, found, err := mailboxID(b, account, above)
	if err != nil || !found {
		return err
	}
	list, err := aclEntries(b, key(tabRights, account, id))
	if err != nil || len(list) == 0 {
		return err
	}
	if res, err := b.roomFor(len(list), key(tabRights, account), maxGrants, ""); res != nil || err != nil {
		return err
	}
	guarded, err := b.guardsRights()
	if err != nil {
		return err
	}
	for _, e := range list {
		if guarded && e.who == Anyone && owner.Shared == "" {
			e.DomainOnly = e.Granted // a user cannot multiply a site-wide grant
		}
		added, err := b.addACLEntry(account, mb.Id, e)
		if err != nil {
			return err
		}
		if !added && guarded && e.Denied != 0 {
			return b.dropRights(account, mb.Id) // an ACL without one of its denials would give too much
		}
	}
	return nil
}

// addACLEntry copies an ACL entry to a mailbox, and reports whether its grantee had room for it.
func (b *batch) addACLEntry(account, mailbox uint64, e aclEntry) (bool, error) {
	kind, err := indexKind(b, e.who)
	if err != nil {
		return false, err
	}
	if full, err := b.roomForGrantee(kind, e.who, account); full != nil || err != nil {
		return false, err
	}
	return true, b.saveRight(kind, e.who, account, mailbox, e.MailboxRights)
}

// dropShared takes along what others have to do with a mailbox that ends, and its annotations.
func (b *batch) dropShared(account, mailbox uint64) error {
	for _, drop := range []func(account, mailbox uint64) error{b.dropRights, b.dropSeen, b.dropMetadata} {
		if err := drop(account, mailbox); err != nil {
			return err
		}
	}
	return nil
}

// leaveShared takes along what an account that ends has to do with others' mailboxes, its name under "Shared/", and its annotations of the server.
func (b *batch) leaveShared(a *storepb.Account) error {
	if err := b.retireAccountEntries(a); err != nil {
		return err
	}
	if err := b.dropReader(a.Id); err != nil {
		return err
	}
	if err := b.dropMetadata(a.Id, 0); err != nil {
		return err
	}
	return b.nameShared(&storepb.Account{Id: a.Id}, a.Shared)
}

// dropRights takes along the list of rights of a mailbox that ends.
func (b *batch) dropRights(account, mailbox uint64) error {
	list, err := aclEntries(b, key(tabRights, account, mailbox))
	if err != nil {
		return err
	}
	for _, e := range list {
		kind, err := indexKind(b, e.who)
		if err != nil {
			return err
		}
		if err := b.dropRight(kind, e.who, account, mailbox); err != nil {
			return err
		}
	}
	return nil
}

// dropGrants takes along the rights of an account or a group that ends.
func (b *batch) dropGrants(kind, who string) error {
	return b.replaceGrants(grantee{kind, who}, grantee{}, func(*storepb.MailboxRights) *storepb.MailboxRights { return nil })
}

// moveGrants gives the ACL entries of an account another name.
func (b *batch) moveGrants(from, to grantee) error {
	return b.replaceGrants(from, to, func(r *storepb.MailboxRights) *storepb.MailboxRights { return r })
}

// grant is an ACL entry as its grantee finds it.
type grant struct {
	owner, mailbox uint64
	rights         *storepb.MailboxRights
}

// replaceGrants removes the ACL entries of an account or a group, and gives to what change returns
// for each, unless that is nil. They may be maxGranteeEntries, so it avoids all point reads.
func (b *batch) replaceGrants(from, to grantee, change func(*storepb.MailboxRights) *storepb.MailboxRights) error {
	grants, err := b.grantsOf(from)
	if err != nil || len(grants) == 0 {
		return err
	}
	w, err := kv.Bulk(b.Batch, key(tabRights), after(key(tabGrant)))
	if err != nil {
		return err
	}
	b.touchGrantee(from)
	for _, g := range grants {
		b.m.db.acls.changed(g.owner, b.pos.Index)
		b.touch(g.owner, g.mailbox)
		err := errors.Join(w.Delete(grantKey(from.kind, from.name, g.owner, g.mailbox)), w.Delete(key(tabRights, g.owner, g.mailbox, from.name)))
		if r := change(g.rights); r != nil && err == nil {
			b.touchGrantee(to)
			raw, bad := marshal.Marshal(r)
			err = errors.Join(bad, w.Set(grantKey(to.kind, to.name, g.owner, g.mailbox), nil), w.Set(key(tabRights, g.owner, g.mailbox, to.name), raw))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (b *batch) grantsOf(of grantee) ([]grant, error) {
	prefix := of.prefix()
	keys, err := keysOf(b, prefix, after(prefix), maxGranteeEntries)
	if err != nil || len(keys) == 0 {
		return nil, err
	}
	it, err := b.Iter(key(tabRights), after(key(tabRights)))
	if err != nil {
		return nil, err
	}
	defer it.Close()
	grants := make([]grant, len(keys))
	for i, k := range keys {
		g := grant{binary.BigEndian.Uint64(k[len(prefix):]), lastNumber(k), &storepb.MailboxRights{}}
		if entry := key(tabRights, g.owner, g.mailbox, of.name); !it.SeekGE(entry) || !bytes.Equal(it.Key(), entry) {
			return nil, cmp.Or(it.Err(), fmt.Errorf("the ACL entry %q is indexed, but missing: the state is damaged", entry))
		}
		if err := unmarshal(it.Value(), g.rights); err != nil {
			return nil, err
		}
		grants[i] = g
	}
	return grants, nil
}
