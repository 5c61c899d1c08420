package state

import (
	"encoding/binary"
	"errors"
	"strconv"
	"strings"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// From format 9 on, ACL entries outlive a grantee or a mailbox that can come back.
//
// The entries of a removed account stay in their ACLs under a name made from its id. They give nobody
// anything, but new subfolders inherit them, so the account meets all its denials when it is restored.
// A group has no id. Its grants end with it, and its denials stay for a group created at its address.

// removedPrefix begins the name of a removed account, which has no "@" and so is no address.
const removedPrefix = "#"

func removedGrantee(account uint64) grantee {
	return grantee{whoRemoved, removedPrefix + strconv.FormatUint(account, 10)}
}

func removedAccountOf(who string) (id uint64, ok bool) {
	digits, ok := strings.CutPrefix(who, removedPrefix)
	if !ok {
		return 0, false
	}
	id, err := strconv.ParseUint(digits, 10, 64)
	return id, err == nil
}

func isRemovedGrantee(who string) bool {
	_, ok := removedAccountOf(who)
	return ok
}

// retireAccountEntries takes the ACL entries of an account that is being removed from its address.
func (b *batch) retireAccountEntries(a *storepb.Account) error {
	r := &storepb.RemovedAccount{}
	if _, err := load(b, key(tabRemoved, a.Id), r); err != nil {
		return err
	}
	if !r.Detached {
		return b.dropGrants(whoAccount, a.Address)
	}
	return b.moveGrants(grantee{whoAccount, a.Address}, removedGrantee(a.Id))
}

// retireGroupEntries ends the grants of a group that is being removed.
func (b *batch) retireGroupEntries(group string) error {
	guarded, err := b.guardsRights()
	if err != nil {
		return err
	}
	g := grantee{whoGroup, group}
	return b.replaceGrants(g, g, func(r *storepb.MailboxRights) *storepb.MailboxRights {
		if !guarded || r.Denied == 0 {
			return nil
		}
		return &storepb.MailboxRights{Denied: r.Denied}
	})
}

// deletedRights returns the ACL of a mailbox that is about to be deleted.
func (b *batch) deletedRights(account, mailbox uint64) (out []*storepb.DeletedRights, err error) {
	guarded, err := b.guardsRights()
	if err != nil {
		return nil, err
	}
	list, err := aclEntries(b, key(tabRights, account, mailbox))
	if err != nil {
		return nil, err
	}
	for _, e := range list {
		r := &storepb.DeletedRights{Who: e.who, Granted: e.Granted, Denied: e.Denied, DomainOnly: e.DomainOnly, UserGranted: e.UserGranted}
		if guarded {
			if r.Account, err = b.granteeID(e.who); err != nil {
				return nil, err
			}
		}
		out = append(out, r)
	}
	return out, nil
}

// granteeID returns the id of the account that an ACL entry names, or 0 for a group and for anyone.
func (b *batch) granteeID(who string) (uint64, error) {
	if id, ok := removedAccountOf(who); ok {
		return id, nil
	}
	if kind, err := b.granteeKind(who); err != nil || kind != whoAccount {
		return 0, err
	}
	raw, err := b.Get(key(tabAddress, who))
	if err != nil {
		return 0, err
	}
	return binary.BigEndian.Uint64(raw[1:]), nil
}

// restoreRights replaces the ACL of a restored mailbox by the one that it had when it was deleted.
func (b *batch) restoreRights(account, mailbox uint64, d *storepb.Deletion) error {
	rights := d.End.GetRights()
	if err := b.dropRights(account, mailbox); err != nil || len(rights) == 0 {
		return err
	}
	if full, err := b.roomFor(len(rights), key(tabRights, account), maxGrants, ""); full != nil || err != nil {
		return err
	}
	for _, r := range rights {
		e, err := b.restoredEntry(account, r, d.UnixMs)
		if err != nil {
			return err
		}
		if e.who == "" {
			continue
		}
		if added, err := b.addACLEntry(account, mailbox, e); err != nil || !added {
			return errors.Join(err, b.dropRights(account, mailbox)) // an ACL without one of its denials would give too much
		}
	}
	return nil
}

// restoredEntry returns a deleted ACL entry under its grantee's present name, which is "" if it has none.
func (b *batch) restoredEntry(owner uint64, r *storepb.DeletedRights, deletedUnixMs int64) (e aclEntry, err error) {
	e.MailboxRights = &storepb.MailboxRights{Granted: r.Granted, Denied: r.Denied, DomainOnly: r.DomainOnly, UserGranted: r.UserGranted}
	if r.Account != 0 {
		e.who, err = b.granteeName(r.Account)
		return e, err
	}
	if kind, err := b.formerGrantee(owner, r.Who, deletedUnixMs); err != nil || kind != "" {
		e.who = r.Who
		return e, err
	}
	guarded, err := b.guardsRights()
	if err != nil || !guarded || r.Denied == 0 {
		return e, err
	}
	if kind, err := kindOf(b, r.Who); err != nil || kind != "" && kind != whoGroup {
		return e, err
	}
	return aclEntry{MailboxRights: &storepb.MailboxRights{Denied: r.Denied}, who: r.Who}, nil // as in retireGroupEntries
}

// granteeName returns the name that an account has in ACLs, or "" if it is gone for good.
func (b *batch) granteeName(account uint64) (string, error) {
	a := &storepb.Account{}
	if err := must(b, key(tabAccount, account), a); !errors.Is(err, store.ErrNotFound) {
		return a.Address, err
	}
	if kept, err := has(b, key(tabRemoved, account)); err != nil || !kept {
		return "", err
	}
	return removedGrantee(account).name, nil
}
