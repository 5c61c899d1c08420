package state

import (
	"encoding/binary"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// historyBudgetKeyBytes is the length of a budget's key behind historyKey(): day, account and class.
const historyBudgetKeyBytes = 4 + 8 + 4

// History reads one class of an account's history, the oldest first. For each day it calls onDay with
// the budgets of the owner and of each guest, and then onRecord for that day's records. Both may keep
// what they get.
func (v *View) History(a store.AccountID, class HistoryClass, onDay func(*storepb.HistoryBudget), onRecord func(*storepb.HistoryRecord)) error {
	cr, err := v.Cluster()
	if err != nil {
		return err
	}
	for d := firstHistoryDay(cr.TicksMs); d <= day(cr); d++ {
		at, budget := historyKey(d, uint64(a), uint32(class)), &storepb.HistoryBudget{}
		if found, err := load(v, at, budget); err != nil {
			return err
		} else if !found {
			continue
		}
		onDay(budget)
		if err := eachNumbered(v, append(at, 'g'), 0, func(_ uint64, guest *storepb.HistoryBudget) (bool, error) {
			onDay(guest)
			return true, nil
		}); err != nil {
			return err
		}
		if err := eachNumbered(v, append(at, 'r'), 0, func(_ uint64, r *storepb.HistoryRecord) (bool, error) {
			onRecord(r)
			return true, nil
		}); err != nil {
			return err
		}
	}
	return nil
}

// FolderRights returns the ACL of a mailbox in the form that the history has.
func (v *View) FolderRights(a store.AccountID, m store.MailboxID) (out []*storepb.DeletedRights, err error) {
	list, err := aclEntries(v, key(tabRights, uint64(a), uint64(m)))
	for _, e := range list {
		out = append(out, &storepb.DeletedRights{Who: e.who, Granted: e.Granted, Denied: e.Denied, DomainOnly: e.DomainOnly, UserGranted: e.UserGranted})
	}
	return out, err
}

// PresentGrantee returns the name that the grantee of an earlier ACL entry has now, or "" if it has
// none. removed reports a removed account or group, whose entries can be reduced but not extended.
func (v *View) PresentGrantee(r *storepb.DeletedRights) (who string, removed bool, err error) {
	if r.Account == 0 {
		kind, err := kindOf(v, r.Who)
		if err != nil || kind == whoAccount { // an account has taken the group's address
			return "", false, err
		}
		return r.Who, kind == "", nil
	}
	a := &storepb.Account{}
	if live, err := load(v, key(tabAccount, r.Account), a); err != nil || live {
		return a.Address, false, err
	}
	return removedGrantee(r.Account).name, true, nil
}

// Invariant: a history is of an account that exists and of a day that has not expired. Its records
// decode, and their budget counts them.
func (c *checker) history() error {
	budget, of := &storepb.HistoryBudget{}, ""
	return each(c.v, historyKey(), func(rest, raw []byte) (bool, error) {
		switch {
		case len(rest) == historyBudgetKeyBytes:
			d := binary.BigEndian.Uint32(rest)
			if of = string(rest); unmarshal(raw, budget) != nil || d < firstHistoryDay(c.cr.TicksMs) || d > day(c.cr) {
				c.broken("the history budget %x is invalid or has expired", rest)
			}
			return true, c.exists(key(tabAccount, rest[4:12]), "a history belongs to account %x, which does not exist", rest[4:12])
		case len(rest) == historyBudgetKeyBytes+1+8+8 && string(rest[:historyBudgetKeyBytes+1]) == of+"m": // a guest's mark
		case len(rest) != historyBudgetKeyBytes+1+8 || string(rest[:historyBudgetKeyBytes]) != of:
			c.broken("the history key %x has no budget", rest)
		case rest[historyBudgetKeyBytes] == 'r' && (lastNumber(rest) > budget.Records || unmarshal(raw, &storepb.HistoryRecord{}) != nil):
			c.broken("the history record %x is invalid or not counted", rest)
		}
		return true, nil
	})
}
