package state

import (
	"encoding/binary"

	"github.com/quorumail/quorumail/store/storepb"
)

// Invariant: a deletion has messages, each with a reference, or is the end of a mailbox; the sums of its account count it.
func (c *checker) deletions() error {
	sums := map[uint64]*storepb.Kept{}
	d, k := &storepb.Deletion{}, &storepb.Kept{}
	if err := c.walk(tabDeletion, d, func(rest []byte) error {
		if len(rest) != 16 || lastNumber(rest) != d.Number || (d.End == nil) == (len(d.Messages) == 0) || len(d.Messages) > maxDeleted || d.Tick > c.cr.TicksMs {
			c.broken("the deletion record %x is invalid", rest)
			return nil
		}
		account := binary.BigEndian.Uint64(rest)
		if sums[account] == nil {
			sums[account] = &storepb.Kept{First: d.Number, FirstTick: d.Tick}
		}
		sums[account].Last = d.Number
		weigh(sums[account], d, 1)
		for _, m := range d.Messages {
			c.refs.add(m.Entry.GetEmail())
		}
		return nil
	}); err != nil {
		return err
	}
	err := c.walk(tabKept, k, func(rest []byte) error {
		if len(rest) != 8 {
			c.broken("deleted mail is retained without an account")
			return nil
		}
		account := lastNumber(rest)
		sum := sums[account]
		delete(sums, account)
		if k.Messages != sum.GetMessages() || k.Bytes != sum.GetBytes() || k.Weight != sum.GetWeight() ||
			sum != nil && (k.First > sum.First || k.FirstTick > sum.FirstTick || k.Last < sum.Last) {
			c.broken("the deletions of account %d are counted as %v, but amount to %v", account, k, sum)
		}
		if err := c.keptShares(account, k); err != nil {
			return err
		}
		if removed, err := has(c.v, key(tabRemoved, account)); err != nil || removed {
			return err
		}
		return c.exists(key(tabAccount, account), "deleted mail is retained for account %d, which neither exists nor can be restored", account)
	})
	for account := range sums {
		c.broken("the deletions of account %d are not counted", account)
	}
	return err
}

// Invariant: a removed account does not exist, and has deletions, with the last of which it ends.
func (c *checker) removed() error {
	r := &storepb.RemovedAccount{}
	return c.walk(tabRemoved, r, func(rest []byte) error {
		k := &storepb.Kept{}
		if _, err := load(c.v, key(tabKept, rest), k); err != nil {
			return err
		}
		live, err := has(c.v, key(tabAccount, rest))
		if live || k.Weight == 0 || len(rest) != 8 || lastNumber(rest) != r.Account.GetId() {
			c.broken("the removed account %x still exists, has the wrong id, or has no deletions", rest)
		}
		return err
	})
}
