package state

import (
	"cmp"
	"encoding/binary"
	"errors"
	"slices"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// lastingMemos are the kinds of memos that come back with a removed account, in the order of their keys.
// They stay where they are, because they may be more than a command can move. The list is part of the
// command format. A test in ops/node checks it against the tables that are declared record.Undeleted.
var lastingMemos = slices.Sorted(slices.Values(append([]string{"email-answer", "jmap-mdn-sent", "jmap-submission", "last-login", "merged", MemoNotMoved,
	"quarantine-asked", "quarantine-told", "send-grant", "send-key", "sender-decision", "sent-copy", "sieve-answered", "sieve-duplicate", "sieve-forwarded"}, lastingMemosOfFormat9...)))

// lastingMemosOfFormat9 replaces lastingMemos while nodes of that format may apply the same command.
var lastingMemosOfFormat9 = []string{CalendarMemo, CalendarTrashMemo, VCardMemo, "correspondent", "fetch-ledger", "fetch-source", "fetch-version",
	"jmap-address-book", "jmap-contact-card", "jmap-contacts", "jmap-identity", "jmap-label", "jmap-snooze", "ldap-profile", "oidc-binding", "profile",
	"scim-profile", "scim-user", "second-factor", "second-factor-required", RulesMemo, "sieve-text", SuspensionMemo}

// lastingMemosOfFormat8 does the same for format 8.
var lastingMemosOfFormat8 = []string{"correspondent", "jmap-address-book", "jmap-contact-card", "jmap-contacts", "jmap-identity", "second-factor", RulesMemo, "sieve-text"}

// checkRemovalWork refuses to remove an account in one command if its mailboxes must be deleted first.
func (b *batch) checkRemovalWork(account uint64) (*storepb.Result, error) {
	if b.cmd.Version < store.FormatWorkLimits {
		return nil, nil
	}
	if res, err := b.roomFor(0, key(tabName, account), MaxRemovedMailboxes, "mailboxes to remove with the account"); res != nil || err != nil {
		return res, err
	}
	if res, err := b.roomFor(0, key(tabRights, account), maxRemovedShares, "ACL entries to remove with the account"); res != nil || err != nil {
		return res, err
	}
	// INBOX cannot be deleted first, so its readers do not count.
	id, _, err := mailboxID(b, account, inbox)
	if err != nil {
		return nil, err
	}
	from := after(key(tabReader, account, id))
	readers, err := keysOf(b, from, after(key(tabReader, account)), maxRemovedShares+1)
	if err != nil || len(readers) <= maxRemovedShares {
		return nil, err
	}
	return refuse(store.ErrTooLarge, "the account's mailboxes have more than %d readers", maxRemovedShares), nil
}

// removalStep deletes as many mailboxes as a removal may take along, subfolders first. It stops at one
// with more than MaxMessages.
func (b *batch) removalStep(a *storepb.Account) (*storepb.Result, error) {
	if !a.Suspended {
		return refuse(store.ErrConflict, "the account %s is not suspended", a.Address), nil
	}
	ids, err := b.lastMailboxes(a.Id, MaxRemovedMailboxes)
	if err != nil {
		return nil, err
	}
	res, messages, shares := &storepb.Result{}, uint32(0), 0
	for _, id := range ids {
		mb := &storepb.Mailbox{}
		if err := must(b, key(tabMailbox, a.Id, id), mb); err != nil {
			return nil, err
		}
		if messages += min(mb.Messages, MaxMessages+1); messages > MaxMessages || shares > maxRemovedShares {
			break
		}
		for _, table := range []byte{tabRights, tabReader} {
			if err := each(b, key(table, a.Id, id), func(_, _ []byte) (bool, error) { shares++; return true, nil }); err != nil {
				return nil, err
			}
		}
		if err := b.dropMailbox(a.Id, mb); err != nil {
			return nil, err
		}
		res.Count++
	}
	return res, nil
}

// lastMailboxes returns up to n mailboxes other than INBOX, in descending order of their names.
func (b *batch) lastMailboxes(account uint64, n int) (ids []uint64, err error) {
	names := key(tabName, account)
	it, err := b.Iter(names, after(names))
	if err != nil {
		return nil, err
	}
	defer it.Close()
	for ok := it.Last(); ok && len(ids) < n; ok = it.Prev() {
		if string(it.Key()[len(names):]) != inbox {
			ids = append(ids, binary.BigEndian.Uint64(it.Value()))
		}
	}
	return ids, it.Err()
}

// beginRemoval suspends an account for the rest of the command. A large one is suspended by the proposer, and emptied by several commands: so what is deleted
// of a suspended account is a part of its removal.
func (b *batch) beginRemoval(a *storepb.Account) error {
	return b.save(key(tabAccount, a.Id), &storepb.Account{Id: a.Id, Address: a.Address, Suspended: true})
}

// keepAccount keeps an account whose mailboxes have ended, if anything of them is kept.
func (b *batch) keepAccount(a *storepb.Account) error {
	k, err := b.keepingOf(a.Id)
	if err != nil {
		return err
	}
	r := &storepb.RemovedAccount{Account: a, UnixMs: b.cmd.TimeUnixMs}
	if err := b.detach(r); err != nil {
		return err
	}
	if k.Weight == 0 {
		return b.forgetAccount(a.Id)
	}
	j := &storepb.Journal{}
	if _, err := load(b, key(tabJournal, a.Id), j); err != nil {
		return err
	}
	u := &storepb.Usage{}
	if _, err := load(b, key(tabUsage, a.Id), u); err != nil {
		return err
	}
	r.LastEvent, r.RecordBytes = j.Last, u.RecordBytes
	if err := each(b, key(tabCredential, a.Id), func(_, raw []byte) (bool, error) {
		c := &storepb.Credential{}
		r.Credentials = append(r.Credentials, c)
		return true, unmarshal(raw, c)
	}); err != nil {
		return err
	}
	k.Removal, k.RemovedAs = k.Last, a.Address
	return errors.Join(b.save(key(tabRemoved, a.Id), r), b.dropPassingMemos(a.Id), k.finish())
}

// dropPassingMemos drops the memos of an account that lie around the lasting kinds.
func (b *batch) dropPassingMemos(account uint64) error {
	kinds := lastingMemos
	if current, err := b.guardsRights(); err != nil {
		return err
	} else if !current {
		kinds = lastingMemosOfFormat8
	} else if b.cmd.Version < store.FormatLifecycles {
		kinds = lastingMemosOfFormat9
	}
	from := key(tabMemo, account)
	end := after(from)
	for _, kind := range kinds {
		lasting := memoKey(account, kind, nil)
		if err := b.DeleteRange(from, lasting); err != nil {
			return err
		}
		from = after(lasting)
	}
	return b.DeleteRange(from, end)
}

// forgetAccount drops the last of an account that has no deletions.
func (b *batch) forgetAccount(account uint64) error {
	b.spent.released += maxDeleted // each range that is deleted slows down the rest of the batch
	memos := key(tabMemo, account)
	return errors.Join(b.DeleteRange(memos, after(memos)), b.dropGrants(whoRemoved, removedGrantee(account).name),
		b.Delete(key(tabKept, account)), b.Delete(key(tabRemoved, account)))
}

// undeleteAccount gives the account its id again: passkeys and sealed secrets are bound to that.
func (b *batch) undeleteAccount(op *storepb.UndeleteAccount) (*storepb.Result, error) {
	r := &storepb.RemovedAccount{}
	if found, err := load(b, key(tabRemoved, op.Account), r); err != nil || !found {
		return refuse(store.ErrNotFound, "the removed account is no longer retained"), err
	}
	a := r.Account
	if res, err := b.checkFree(op.Address); res != nil || err != nil {
		return res, err
	}
	if res, err := b.checkShared(a); res != nil || err != nil {
		return res, err
	}
	if res, err := b.checkDomainQuota(nil, &storepb.Account{Id: a.Id, Address: op.Address, QuotaBytes: a.QuotaBytes}); res != nil || err != nil {
		return res, err
	}
	if err := errors.Join(b.reattach(r, op.Address), b.keepHoldsOf(a.Id, a.Address, op.Address)); err != nil {
		return nil, err
	}
	a.Address, a.CredentialGeneration = op.Address, a.CredentialGeneration+1
	b.applied.Credentials = append(b.applied.Credentials, store.AccountID(a.Id))
	b.applied.Directory = true
	for _, c := range r.Credentials {
		if err := b.save(key(tabCredential, a.Id, c.Id), c); err != nil {
			return nil, err
		}
	}
	// The removal counts as an event that is forgotten, so whoever knows the account from before reads it anew.
	n := r.LastEvent + 1
	return &storepb.Result{Id: a.Id}, errors.Join(
		b.save(key(tabJournal, a.Id), &storepb.Journal{Last: n, Emails: n, Threads: n, Forgotten: n}),
		b.save(key(tabAccount, a.Id), a),
		b.Set(key(tabAddress, a.Address), binary.BigEndian.AppendUint64([]byte{'a'}, a.Id)),
		b.nameShared(a, ""),
		b.restartHistory(a.Id),
		b.chargeRecords(a.Id, r.RecordBytes),
		b.makeStandard(a.Id, standardMailbox{name: inbox}),
		b.Delete(key(tabRemoved, a.Id)))
}

// RemovedAccount returns an account that can come back, without its credentials. The error is
// store.ErrNotFound if there is none with the id.
func (v *View) RemovedAccount(id store.AccountID) (*storepb.RemovedAccount, error) {
	r := &storepb.RemovedAccount{}
	if found, err := load(v, key(tabRemoved, uint64(id)), r); err != nil || !found {
		return nil, cmp.Or(err, store.ErrNotFound)
	}
	r.Credentials = nil
	return r, nil
}

// RemovedAccounts lists the accounts that can come back, by id, without their credentials.
func (v *View) RemovedAccounts() (list []*storepb.RemovedAccount, err error) {
	err = eachNumbered(v, key(tabRemoved), 0, func(_ uint64, r *storepb.RemovedAccount) (bool, error) {
		r.Credentials = nil
		list = append(list, r)
		return true, nil
	})
	return list, err
}
