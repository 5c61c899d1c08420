package state

import (
	"bytes"
	"encoding/binary"
	"errors"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// Invariant: what accounts share, have read at others', and have noted ends with the mailboxes and accounts that it is about.
func (c *checker) shared() error {
	for _, f := range []func() error{c.rights, c.grants, c.sharedNames, c.seen, c.readers, c.metadata} {
		if err := f(); err != nil {
			return err
		}
	}
	return nil
}

// Invariant: each entry of a list of rights says something about somebody who exists, and who finds it.
func (c *checker) rights() error {
	r := &storepb.MailboxRights{}
	return c.walk(tabRights, r, func(rest []byte) error {
		if len(rest) <= 16 {
			c.broken("an ACL entry has no grantee: %q", rest)
			return nil
		}
		account, mailbox, who := binary.BigEndian.Uint64(rest), binary.BigEndian.Uint64(rest[8:]), string(rest[16:])
		to, err := c.granteeOf(account, mailbox, who, r)
		if err != nil {
			return err
		}
		if to.kind == "" || r.Granted|r.Denied == 0 || (r.Granted|r.Denied)&^uint32(store.AllRights) != 0 || (r.DomainOnly|r.UserGranted)&^r.Granted != 0 {
			c.broken("mailbox %d grants the rights %v to the invalid grantee %q", mailbox, r, who)
			return nil
		}
		if err := c.exists(key(tabMailbox, account, mailbox), "mailbox %d has an ACL but does not exist", mailbox); err != nil {
			return err
		}
		return c.exists(grantKey(to.kind, to.name, account, mailbox), "the rights of %s in mailbox %d are missing from the index", who, mailbox)
	})
}

// granteeOf returns the grantee under which an ACL entry must be indexed; its kind is "" if there is none.
func (c *checker) granteeOf(owner, mailbox uint64, who string, r *storepb.MailboxRights) (grantee, error) {
	if id, ok := removedAccountOf(who); ok {
		if kept, err := has(c.v, key(tabRemoved, id)); err != nil || !kept {
			return grantee{}, err
		}
		return removedGrantee(id), nil
	}
	kind, err := kindOf(c.v, who)
	switch {
	case err != nil:
		return grantee{}, err
	case kind == "" && r.Granted == 0 && validAddress(who):
		kind = whoGroup // the denial of a removed group
	case kind == whoAnyone && r.Granted&^r.DomainOnly == 0:
		to, err := domainGrantee(c.v, owner)
		if err != nil && !errors.Is(err, store.ErrNotFound) {
			return to, err
		}
		// Before format 9, a denial for anyone was indexed for the whole site.
		if found, err := has(c.v, grantKey(to.kind, to.name, owner, mailbox)); err != nil || found {
			return to, err
		}
	}
	return grantee{kind, who}, nil
}

func (c *checker) grants() error {
	return each(c.v, key(tabGrant), func(rest, _ []byte) (bool, error) {
		who, of, ok := bytes.Cut(rest, []byte{0})
		if !ok || len(who) < 2 || len(of) != 16 {
			c.broken("an ACL entry has no grantee: %q", rest)
			return true, nil
		}
		name := string(who[1:])
		if string(who[:1]) == whoDomain {
			name = Anyone
		}
		return true, c.exists(key(tabRights, of, name), "%s is indexed as having rights in mailbox %x, but has none", who, of)
	})
}

func (c *checker) sharedNames() error {
	names := 0
	if err := each(c.v, key(tabSharedName), func(rest, raw []byte) (bool, error) {
		a := &storepb.Account{}
		found, err := load(c.v, key(tabAccount, raw), a)
		if err == nil && (!found || a.Shared != string(rest)) {
			c.broken("the shared name %q points to no account with that name", rest)
		}
		names++
		return true, err
	}); err != nil {
		return err
	}
	a := &storepb.Account{}
	err := c.walk(tabAccount, a, func([]byte) error {
		if a.Shared != "" {
			names--
		}
		return nil
	})
	if err == nil && names != 0 {
		c.broken("%d more shared names than accounts that have one", names)
	}
	return err
}

func (c *checker) seen() error {
	return each(c.v, key(tabSeen), func(rest, raw []byte) (bool, error) {
		if len(rest) != 28 || len(raw) != len(seenBits{}) {
			c.broken("a per-user Seen record has an invalid size (%d bytes at %x)", len(raw), rest)
			return true, nil
		}
		if err := c.exists(key(tabAccount, rest[:8]), "account %x has seen messages and does not exist", rest[:8]); err != nil {
			return false, err
		}
		return true, c.exists(key(tabReader, rest[8:24], rest[:8]), "the Seen flags of account %x in mailbox %x are missing from the index", rest[:8], rest[8:24])
	})
}

func (c *checker) readers() error {
	return each(c.v, key(tabReader), func(rest, _ []byte) (bool, error) {
		if len(rest) != 24 {
			c.broken("a per-user Seen index entry is invalid: %x", rest)
			return true, nil
		}
		prefix := key(tabSeen, rest[16:], rest[:16])
		rows, err := keysOf(c.v, prefix, after(prefix), 1)
		if err == nil && len(rows) == 0 {
			c.broken("account %x is indexed as having Seen flags in mailbox %x, but has none", rest[16:], rest[:16])
		}
		if err != nil {
			return false, err
		}
		return true, c.exists(key(tabMailbox, rest[:16]), "mailbox %x has readers and does not exist", rest[:16])
	})
}

func (c *checker) metadata() error {
	return each(c.v, key(tabMetadata), func(rest, raw []byte) (bool, error) {
		if len(rest) <= 16 || !validAnnotation(&storepb.Annotation{Name: string(rest[16:]), Value: raw}) {
			c.broken("an annotation is invalid: %q", rest)
			return true, nil
		}
		if binary.BigEndian.Uint64(rest[8:]) == 0 {
			return true, c.exists(key(tabAccount, rest[:8]), "account %x has annotations and does not exist", rest[:8])
		}
		return true, c.exists(key(tabMailbox, rest[:16]), "mailbox %x has annotations and does not exist", rest[:16])
	})
}
