package state

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"errors"

	"google.golang.org/protobuf/proto"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// Invariant: every address leads to an account that knows it, or to an alias of that address.
func (c *checker) addresses() error {
	return each(c.v, key(tabAddress), func(rest, raw []byte) (bool, error) {
		address := string(rest)
		switch {
		case len(raw) == 9 && raw[0] == 'a':
			a := &storepb.Account{}
			found, err := load(c.v, key(tabAccount, raw[1:]), a)
			if err != nil {
				return false, err
			}
			if !found || a.Address != address {
				c.broken("the address %s points to no account with that address", address)
			}
		case len(raw) > 0 && raw[0] == 'l':
			a := &storepb.Alias{}
			if err := proto.Unmarshal(raw[1:], a); err != nil || a.Address != address {
				c.broken("the address %s points to no alias (%v)", address, err)
			}
		default:
			c.broken("the address %s has no target", address)
		}
		return true, nil
	})
}

// Invariant: an account has its address, and an INBOX; what belongs to an account belongs to one that exists.
func (c *checker) accounts() error {
	a := &storepb.Account{}
	if err := c.walk(tabAccount, a, func(rest []byte) error {
		if len(rest) != 8 || binary.BigEndian.Uint64(rest) != a.Id || a.Id == 0 || a.Id > c.cr.NextAccount {
			c.broken("account %d is stored under the key %x, and the highest assigned id is %d", a.Id, rest, c.cr.NextAccount)
			return nil
		}
		raw, err := c.v.Get(key(tabAddress, a.Address))
		if err != nil || len(raw) != 9 || raw[0] != 'a' || binary.BigEndian.Uint64(raw[1:]) != a.Id {
			c.broken("the address %s does not point to account %d (%v)", a.Address, a.Id, err)
		}
		return c.exists(key(tabName, a.Id, inbox), "account %d has no INBOX", a.Id)
	}); err != nil {
		return err
	}
	for _, table := range []byte{tabCredential, tabUsage, tabMailbox, tabName, tabSubscribed, tabEntry, tabChange, tabOverride, tabMaildrop, tabJournal, tabEvents} {
		if err := c.owners(table); err != nil {
			return err
		}
	}
	return nil
}

// owners looks at each account once that has anything in a table.
func (c *checker) owners(table byte) error {
	prefix := key(table)
	for from, end := prefix, after(prefix); ; {
		k, err := keysOf(c.v, from, end, 1)
		if err != nil || len(k) == 0 {
			return err
		}
		rest := k[0][len(prefix):]
		if len(rest) < 8 {
			c.broken("table %c has an entry without an account", table)
			from = append(k[0], 0)
			continue
		}
		if err := c.exists(key(tabAccount, rest[:8]), "table %c has entries of account %x, which does not exist", table, rest[:8]); err != nil {
			return err
		}
		if from = after(k[0][:len(prefix)+8]); from == nil {
			return nil
		}
	}
}

// Invariant: usage, counters and the log of changes agree with the entries; names and mailboxes lead to each other.
func (c *checker) mailboxes() error {
	used, of := &storepb.Usage{}, uint64(0)
	flush := func() error {
		u := &storepb.Usage{}
		if _, err := load(c.v, key(tabUsage, of), u); err != nil {
			return err
		}
		charged, err := chargedMemoBytes(c.v, of)
		if err != nil {
			return err
		}
		if used.Bytes += charged; u.RecordBytes != charged {
			c.broken("account %d is charged %d bytes for its records, but they take %d", of, u.RecordBytes, charged)
		}
		if u.Bytes != used.Bytes || u.Messages != used.Messages {
			c.broken("account %d is counted as %d bytes in %d messages, but has %d in %d", of, u.Bytes, u.Messages, used.Bytes, used.Messages)
		}
		if u.OverheadBytes < 0 || u.OverheadBytes > used.OverheadBytes || u.ExcessBytes < 0 {
			c.broken("account %d has %d bytes of overhead and is charged %v", of, used.OverheadBytes, u)
		}
		used.Reset()
		return nil
	}
	var ids, validities idCounts
	mb := &storepb.Mailbox{}
	if err := c.walk(tabMailbox, mb, func(rest []byte) error {
		if len(rest) != 16 || binary.BigEndian.Uint64(rest[8:]) != mb.Id || mb.Id == 0 || mb.Id > c.cr.NextMailbox {
			c.broken("mailbox %d is stored under the key %x, and the highest assigned id is %d", mb.Id, rest, c.cr.NextMailbox)
			return nil
		}
		if ids.add(mb.Id) > 1 || validities.add(uint64(mb.UidValidity)) > 1 || mb.UidValidity == 0 || mb.UidValidity > c.cr.NextUidValidity {
			c.broken("mailbox %d or its UIDVALIDITY %d is duplicated or was never assigned", mb.Id, mb.UidValidity)
		}
		if account := binary.BigEndian.Uint64(rest); account != of {
			if err := flush(); err != nil {
				return err
			}
			of = account
		}
		return c.mailbox(of, mb, used)
	}); err != nil {
		return err
	}
	if err := flush(); err != nil {
		return err
	}
	return c.names()
}

// names: every name leads to a mailbox of that name, subscriptions are names, and entries and changes are in mailboxes.
func (c *checker) names() error {
	if err := each(c.v, key(tabName), func(rest, raw []byte) (bool, error) {
		mb := &storepb.Mailbox{}
		if len(rest) < 8 || len(raw) != 8 {
			c.broken("the mailbox name %q points to no mailbox", rest)
			return true, nil
		}
		found, err := load(c.v, key(tabMailbox, rest[:8], raw), mb)
		if err == nil && (!found || mb.Name != string(rest[8:])) {
			c.broken("the name %q of account %x points to no mailbox with that name", rest[8:], rest[:8])
		}
		return true, err
	}); err != nil {
		return err
	}
	if err := each(c.v, key(tabSubscribed), func(rest, _ []byte) (bool, error) {
		if name, ok := CanonicalName(string(rest[min(8, len(rest)):])); !ok || name != string(rest[8:]) {
			c.broken("a subscription has an invalid mailbox name: %q", rest)
		}
		return true, nil
	}); err != nil {
		return err
	}
	for _, table := range []byte{tabEntry, tabChange, tabOverride} {
		prefix := key(table)
		for from := prefix; from != nil; {
			k, err := keysOf(c.v, from, after(prefix), 1)
			if err != nil {
				return err
			}
			if len(k) == 0 {
				break
			}
			if len(k[0]) < len(prefix)+16 {
				c.broken("table %c has an entry without a mailbox", table)
				from = append(k[0], 0)
				continue
			}
			box := k[0][len(prefix) : len(prefix)+16]
			if err := c.exists(key(tabMailbox, box), "table %c has entries of mailbox %x, which does not exist", table, box); err != nil {
				return err
			}
			from = after(k[0][:len(prefix)+16])
		}
	}
	return nil
}

func (c *checker) mailbox(account uint64, mb *storepb.Mailbox, used *storepb.Usage) error {
	if id, found, err := mailboxID(c.v, account, mb.Name); err != nil || !found || id != mb.Id {
		c.broken("the name %q of account %d does not point to mailbox %d (%v)", mb.Name, account, mb.Id, err)
	}
	if err := c.changes(account, mb); err != nil {
		return err
	}
	if err := c.storedEntries(account, mb); err != nil {
		return err
	}
	sum := &storepb.Mailbox{}
	memory, err := c.v.listing(MailboxRef{store.AccountID(account), store.MailboxID(mb.Id)})
	if err != nil {
		return err
	}
	read := 0
	err = eachEntry(c.v, account, mb.Id, everyEntry(0), func(uid store.UID, e *storepb.Entry) bool {
		if memory != nil && (read >= len(memory.uids) || memory.uids[read] != uint32(uid) || !proto.Equal(memory.at(read), e)) {
			c.broken("UID %d of mailbox %d differs between the cache and the store", uid, mb.Id)
		}
		read++
		c.refs.add(e.Email)
		count(sum, e, 1)
		used.Bytes, used.Messages = used.Bytes+e.RawBytes, used.Messages+1
		used.OverheadBytes += growthOf(e.RawBytes, e.Keywords).overhead
		if uid == 0 || uint32(uid) >= mb.UidNext || e.Modseq > mb.HighestModseq || e.Email > c.cr.NextEmail {
			c.broken("UID %d with modseq %d lies beyond mailbox %d's %d and %d", uid, e.Modseq, mb.Id, mb.UidNext, mb.HighestModseq)
		}
		return true
	})
	if memory != nil && read != len(memory.uids) {
		c.broken("mailbox %d has %d messages in memory and %d stored", mb.Id, len(memory.uids), read)
	}
	if sum.Messages != mb.Messages || sum.Unseen != mb.Unseen || sum.Deleted != mb.Deleted || sum.SizeBytes != mb.SizeBytes {
		c.broken("mailbox %d counts %d messages, %d unseen, %d deleted, %d bytes and has %d, %d, %d, %d", mb.Id,
			mb.Messages, mb.Unseen, mb.Deleted, mb.SizeBytes, sum.Messages, sum.Unseen, sum.Deleted, sum.SizeBytes)
	}
	return err
}

// Invariant: each stored entry has its note. Each override belongs to an entry, is newer than that,
// and is not newer than the mailbox's newest override.
func (c *checker) storedEntries(account uint64, mb *storepb.Mailbox) error {
	newest, err := newestOverride(c.v, account, mb.Id)
	if err != nil {
		return err
	}
	if newest > mb.HighestModseq {
		c.broken("mailbox %d has flag overrides at modseq %d, beyond its %d", mb.Id, newest, mb.HighestModseq)
	}
	unclaimed := 0
	if err := eachOverride(c.v, account, mb.Id, func(store.UID, *override) { unclaimed++ }); err != nil {
		return err
	}
	err = walkEntries(c.v, account, mb.Id, store.UIDSet{everyEntry(0)}, func(e *rawEntry) (bool, error) {
		_, modseq, _, _, err := splitEntry(e.raw)
		if err != nil {
			return false, err
		}
		raw, err := c.v.Get(changeKey(account, mb.Id, modseq, e.uid))
		if err != nil || len(raw) != 1 || raw[0] == changeExpunged {
			c.broken("UID %d of mailbox %d has modseq %d and its change says %q (%v)", e.uid, mb.Id, modseq, raw, err)
		}
		if o := e.override; o != nil {
			if unclaimed--; o.modseq <= modseq || o.modseq > newest {
				c.broken("UID %d of mailbox %d has modseq %d and a flag override at %d; the newest is at %d", e.uid, mb.Id, modseq, o.modseq, newest)
			}
		}
		return true, nil
	})
	if err == nil && unclaimed != 0 {
		c.broken("mailbox %d has %d flag overrides without a message", mb.Id, unclaimed)
	}
	return err
}

// changes: each UID stands in the log of changes once, and what it says agrees with the entry and with what was forgotten.
func (c *checker) changes(account uint64, mb *storepb.Mailbox) error {
	var uids idCounts
	prefix := key(tabChange, account, mb.Id)
	return each(c.v, prefix, func(rest, raw []byte) (bool, error) {
		if len(rest) != 12 || len(raw) != 1 {
			c.broken("the change log of mailbox %d has an entry without a message", mb.Id)
			return true, nil
		}
		modseq, uid := binary.BigEndian.Uint64(rest), store.UID(binary.BigEndian.Uint32(rest[8:]))
		if uids.add(uint64(uid)) > 1 {
			c.broken("UID %d of mailbox %d is in the change log twice", uid, mb.Id)
		}
		if modseq > mb.HighestModseq || uint32(uid) >= mb.UidNext {
			c.broken("the change %d of UID %d lies beyond mailbox %d's %d and %d", modseq, uid, mb.Id, mb.HighestModseq, mb.UidNext)
		}
		if raw[0] == changeExpunged && modseq <= mb.ForgottenModseq {
			c.broken("mailbox %d has pruned its expunges up to modseq %d, but lists UID %d at %d", mb.Id, mb.ForgottenModseq, uid, modseq)
		}
		e := &storepb.Entry{}
		found, err := load(c.v, entryKey(account, mb.Id, uid), e)
		if err != nil {
			return false, err
		}
		if found == (raw[0] == changeExpunged) || found && e.Modseq != modseq {
			c.broken("the change log of mailbox %d has %q at modseq %d for UID %d (exists: %v, modseq: %d)", mb.Id, raw, modseq, uid, found, e.Modseq)
		}
		return true, nil
	})
}

// Invariant: each email is counted as often as it is shown, and has one body; one that is not shown has a tombstone.
func (c *checker) emails() error {
	e, r := &storepb.Email{}, &storepb.EmailRefs{}
	if err := c.walk(tabEmail, e, func(rest []byte) error {
		if len(rest) != 8 {
			c.broken("an email has no id")
			return nil
		}
		id := binary.BigEndian.Uint64(rest)
		if id == 0 || id > c.cr.NextEmail {
			c.broken("the email id %d was never assigned; the highest is %d", id, c.cr.NextEmail)
		}
		c.ofEmails.add(e.BodyId, id)
		return c.exists(key(tabRefs, id), "email %d has no reference count", id)
	}); err != nil {
		return err
	}
	if err := c.walk(tabRefs, r, func(rest []byte) error {
		if len(rest) != 8 {
			c.broken("a reference count belongs to no email")
			return nil
		}
		id := binary.BigEndian.Uint64(rest)
		if shown := c.refs.remove(id); r.Refs != shown {
			c.broken("email %d has a reference count of %d, but %d references", id, r.Refs, shown)
		}
		if dead, err := has(c.v, key(tabTombstone, r.TombstoneTick, id)); err != nil || dead != (r.Refs == 0) {
			c.broken("email %d has %d references, which contradicts its tombstone (present: %v, %v)", id, r.Refs, dead, err)
		}
		return c.exists(key(tabEmail, id), "email %d has a reference count but does not exist", id)
	}); err != nil {
		return err
	}
	c.refs.each(func(id uint64) { c.broken("email %d is referenced but does not exist", id) })
	return nil
}

// Invariant: a tombstone is of an email that nothing shows, since that tick; that of an upload lies ahead.
func (c *checker) tombstones() error {
	return each(c.v, key(tabTombstone), func(rest, _ []byte) (bool, error) {
		r := &storepb.EmailRefs{}
		if len(rest) != 16 {
			c.broken("a tombstone has no email id")
			return true, nil
		}
		tick, id := binary.BigEndian.Uint64(rest), binary.BigEndian.Uint64(rest[8:])
		found, err := load(c.v, key(tabRefs, id), r)
		if err == nil && (!found || r.Refs > 0 || r.TombstoneTick != tick || tick > c.cr.TicksMs+uploadKeepMs) {
			c.broken("email %d has a tombstone of tick %d and is: %v, %v", id, tick, found, r)
		}
		return true, err
	})
}

// Invariant: each email has one body and each body is that of one email. Both tables are walked in their own order and summed up; only
// when the sums differ are the pairs looked for one by one, for there is no order in which that is quick.
func (c *checker) bodies() error {
	var listed pairs
	if err := each(c.v, key(tabBody), func(rest, raw []byte) (bool, error) {
		if len(rest) != store.BodyIDBytes || len(raw) < 8 {
			c.broken("a body entry points to no email")
			return true, nil
		}
		listed.add(rest, binary.BigEndian.Uint64(raw))
		return true, nil
	}); err != nil || listed == c.ofEmails {
		return err
	}
	return errors.Join(c.eachEmailsBody(), c.eachBodysEmail())
}

func (c *checker) eachEmailsBody() error {
	e := &storepb.Email{}
	return c.walk(tabEmail, e, func(rest []byte) error {
		raw, err := c.v.Get(key(tabBody, e.BodyId))
		if err != nil || !bytes.HasPrefix(raw, rest) || len(e.BodyId) != store.BodyIDBytes {
			c.broken("the body of email %x does not point back to it (%v)", rest, err)
		}
		return nil
	})
}

func (c *checker) eachBodysEmail() error {
	return each(c.v, key(tabBody), func(rest, raw []byte) (bool, error) {
		e := &storepb.Email{}
		found, err := load(c.v, key(tabEmail, raw[:min(8, len(raw))]), e)
		if err == nil && (!found || !bytes.Equal(e.BodyId, rest)) {
			c.broken("body %x points to email %x, which has another body", rest, raw)
		}
		return true, err
	})
}

// pairs is a sum over pairs of a body and an email, whatever their order.
type pairs struct{ n, a, b uint64 }

func (p *pairs) add(body []byte, email uint64) {
	sum := sha256.Sum256(binary.BigEndian.AppendUint64(append(make([]byte, 0, 64), body...), email))
	p.n++
	p.a += binary.BigEndian.Uint64(sum[:])
	p.b += binary.BigEndian.Uint64(sum[8:])
}

// Invariant: a maildrop's lock names a command of a process.
func (c *checker) maildrops() error {
	l := &storepb.MaildropLock{}
	return c.walk(tabMaildrop, l, func(rest []byte) error {
		if len(rest) != 8 || len(l.Incarnation) != incarnationBytes || l.Number == 0 {
			c.broken("the POP3 lock of account %x is invalid: %v", rest, l)
		}
		return nil
	})
}
