package state

import (
	"fmt"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

type standardMailbox struct{ name, use string }

// standardMailboxes are what a new account begins with (RFC 6154 §2). Clients show them in their user's language, whom they know by the special use.
var standardMailboxes = []standardMailbox{{inbox, ""}, {"Archive", "\\Archive"}, {"Drafts", "\\Drafts"}, {"Junk", "\\Junk"}, {"Sent", "\\Sent"}, {"Trash", "\\Trash"}}

// maxFurnished bounds the mailboxes that one command looks at to see what accounts lack; an account is looked at whole.
const maxFurnished = 5000

func (b *batch) makeStandard(account uint64, s standardMailbox) error {
	if _, err := b.makeMailbox(account, s.name, s.use); err != nil {
		return err
	}
	return b.Set(key(tabSubscribed, account, s.name), nil)
}

// vacantUse is the special use that goes with a name, "" if there is none or a mailbox of the account has it.
func (b *batch) vacantUse(account uint64, name string) (string, error) {
	for _, s := range standardMailboxes {
		if s.name == name && s.use != "" {
			uses, _, err := b.usesOf(account)
			if err != nil || uses[s.use] {
				return "", err
			}
			return s.use, nil
		}
	}
	return "", nil
}

// usesOf are the special uses that mailboxes of an account have, and the number of its mailboxes.
func (b *batch) usesOf(account uint64) (uses map[string]bool, mailboxes int, err error) {
	uses = map[string]bool{}
	err = eachMailbox(b, account, func(mb *storepb.Mailbox) bool {
		uses[mb.SpecialUse] = true
		mailboxes++
		return true
	})
	return uses, mailboxes, err
}

// furnishAccounts gives the accounts that are older than version 5 the standard mailboxes that they lack, some accounts at a time. Each is looked at once
// for ever: what its user deletes later stays deleted.
func (b *batch) furnishAccounts() (*storepb.Result, error) {
	cr, err := b.cluster()
	if err != nil {
		return nil, err
	}
	next := cr.Furnished + 1
	for looked := 0; next <= cr.ToFurnish && looked < maxFurnished; next++ {
		found, err := has(b, key(tabAccount, next))
		if err != nil {
			return nil, err
		}
		looked++
		if !found {
			continue
		}
		n, err := b.furnish(next)
		if err != nil {
			return nil, fmt.Errorf("make the standard mailboxes of account %d: %w", next, err)
		}
		looked += n
	}
	// Read again: mailboxes that were made have changed the record.
	return b.changeCluster(func(cr *storepb.ClusterRecord) bool {
		cr.Furnished = next - 1
		return true
	})
}

// furnish gives an account the standard mailboxes that it lacks, and says how many it had. One of the right name gets the special use back that it lost when
// it was deleted and made again.
func (b *batch) furnish(account uint64) (looked int, err error) {
	uses, looked, err := b.usesOf(account)
	if err != nil {
		return 0, err
	}
	for _, s := range standardMailboxes {
		if s.use == "" || uses[s.use] {
			continue
		}
		id, found, err := mailboxID(b, account, s.name)
		if err != nil {
			return 0, err
		}
		if !found {
			if res, err := b.roomForMailboxes(account, 1); res != nil || err != nil {
				return looked, err
			}
			if err := b.makeStandard(account, s); err != nil {
				return 0, err
			}
			continue
		}
		mb, err := b.mailbox(account, id)
		if err != nil {
			return 0, err
		}
		if mb == nil {
			return 0, fmt.Errorf("mailbox %d has a name and does not exist: %w", id, store.ErrNotFound)
		}
		if mb.SpecialUse == "" {
			mb.SpecialUse = s.use
			b.touch(account, 0)
			b.eventsOf(account).mailbox(UseChanged, mb.Id)
			if err := b.saveMailbox(account, mb); err != nil {
				return 0, err
			}
		}
	}
	return looked, nil
}
