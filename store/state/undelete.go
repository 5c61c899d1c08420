package state

import (
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// undeleteMessages moves messages from deletions into a mailbox in one step, so none comes back twice, whoever asks how often. They arrive under new UIDs.
func (b *batch) undeleteMessages(op *storepb.UndeleteMessages) (*storepb.Result, error) {
	if res := checkParts(op.Parts); res != nil {
		return res, nil
	}
	mb, err := b.mailbox(op.Account, op.Mailbox)
	if err != nil || mb == nil {
		return refuse(store.ErrNotFound, "there is no such mailbox"), err
	}
	if !fits(mb, MaxNamed) {
		return refuse(store.ErrTooLarge, "the mailbox %s has no more UIDs", mb.Name), nil
	}
	if res, err := b.checkRestoredMail(op); res != nil || err != nil {
		return res, err
	}
	k, err := b.keepingOf(op.Account)
	if err != nil {
		return nil, err
	}
	list, err := k.take(op.Parts)
	if err != nil {
		return nil, err
	}
	b.ledger.add(LedgerCopied, &storepb.LedgerEvent{Account: op.Account, Emails: appendEmails(nil, list)})
	for _, m := range list {
		m.Entry.Flags &^= uint32(store.FlagDeleted) // or clients would hide it, and the next EXPUNGE take it again
		if err := b.grow(op.Account, growthOf(m.Entry.RawBytes, m.Entry.Keywords)); err != nil {
			return nil, err
		}
		if _, err := b.appendToMailbox(op.Account, mb, m.Entry); err != nil {
			return nil, err
		}
	}
	if err := b.saveMailbox(op.Account, mb); err != nil {
		return nil, err
	}
	return &storepb.Result{Count: uint64(len(list))}, k.finish()
}

// undeleteMailbox leaves the deletion, with a note of the successor: older deletions of that mailbox find their way by it.
func (b *batch) undeleteMailbox(op *storepb.UndeleteMailbox) (*storepb.Result, error) {
	at, d := key(tabDeletion, op.Account, op.Deletion), &storepb.Deletion{}
	if found, err := load(b, at, d); err != nil || !found {
		return refuse(store.ErrNotFound, "the deleted mailbox is no longer retained"), err
	}
	id, found, err := mailboxID(b, op.Account, d.Name)
	if err != nil {
		return nil, err
	}
	if !found {
		res, err := b.remakeMailbox(op.Account, d)
		if err != nil || res.Code != 0 {
			return res, err
		}
		id = res.Id
	}
	// A mailbox that somebody made meanwhile stays as it is. INBOX came back with its account.
	if !found || d.Name == inbox && d.End != nil && d.Successor == 0 {
		if err := b.restoreProperties(op.Account, id, d); err != nil {
			return nil, err
		}
	}
	d.Successor = id
	return &storepb.Result{Id: id}, b.save(at, d)
}

func (b *batch) remakeMailbox(account uint64, d *storepb.Deletion) (*storepb.Result, error) {
	// Clients unsubscribe before they delete, and would not show the mailbox that somebody has asked to get back.
	op := &storepb.CreateMailbox{Account: account, Name: d.Name, Subscribe: d.End.GetSubscribed() || !d.WithAccount}
	if d.SpecialUse != "" {
		uses, _, err := b.usesOf(account)
		if err != nil {
			return nil, err
		}
		if !uses[d.SpecialUse] {
			op.SpecialUse = d.SpecialUse
		}
	}
	return b.createMailbox(op)
}

// restoreProperties gives a new mailbox the place in the list and the rights of the deleted one, instead of those that it has inherited.
func (b *batch) restoreProperties(account, id uint64, d *storepb.Deletion) error {
	mb := &storepb.Mailbox{}
	if err := must(b, key(tabMailbox, account, id), mb); err != nil {
		return err
	}
	mb.SortOrder = d.End.GetSortOrder()
	b.eventsOf(account).mailbox(MailboxChanged, id)
	if err := b.saveMailbox(account, mb); err != nil {
		return err
	}
	return b.restoreRights(account, id, d)
}

// formerGrantee is kindOf, but "" for an address that has become the owner's, or that of an account or group which was made after a moment.
func (b *batch) formerGrantee(owner uint64, who string, unixMs int64) (string, error) {
	kind, err := kindOf(b, who)
	if err == nil && kind == whoGroup {
		group := &storepb.Alias{}
		if _, err := loadAlias(b, who, group); err != nil || group.CreatedUnixMs != 0 && group.CreatedUnixMs > unixMs {
			return "", err
		}
	}
	if err != nil || kind != whoAccount {
		return kind, err
	}
	raw, err := b.Get(key(tabAddress, who))
	if err != nil {
		return "", err
	}
	a := &storepb.Account{}
	if err := must(b, key(tabAccount, raw[1:]), a); err != nil || a.Id == owner || a.CreatedUnixMs > unixMs {
		return "", err
	}
	return kind, nil
}
