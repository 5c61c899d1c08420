package state

import (
	"cmp"
	"slices"

	"github.com/quorumail/quorumail/store/storepb"
)

// Since format 9, each deletion belongs to the share of the account that made it. Each share has the
// whole limit to itself and displaces only its own deletions, so a guest in one folder cannot flush
// the owner's history. A body counts once in a share, however many of its copies were deleted.
// Deletions from before format 9 count in full, as the owner's.

// deleter returns the account to which the command's deletions are attributed; 0 before format 9.
func (k *keeping) deleter() uint64 {
	if !k.b.hasGuards() {
		return 0
	}
	return cmp.Or(k.b.cmd.Guest, k.account)
}

// shareOf returns a deleter's share, and adds it if need be. finish drops the empty ones.
func (k *keeping) shareOf(by uint64) *storepb.KeptShare {
	if i := slices.IndexFunc(k.Shares, func(s *storepb.KeptShare) bool { return s.By == by }); i >= 0 {
		return k.Shares[i]
	}
	s := &storepb.KeptShare{By: by, First: k.Last}
	if by == k.account {
		s.First = k.First
	}
	k.Shares = append(k.Shares, s)
	return s
}

// count adds (by 1) or removes (by -1) a deletion from the account's sums and from its share.
func (k *keeping) count(d *storepb.Deletion, by int64) error {
	before := k.Weight
	weigh(k.Kept, d, by)
	if d.By == 0 {
		return nil
	}
	change := k.Weight - before
	k.AttributedWeight += change
	for _, m := range d.Messages {
		body, err := k.b.addShared(key(tabKeptBody, k.account, d.By, m.Entry.Email), by, m.Entry.RawBytes)
		if err != nil {
			return err
		}
		change += body - by*m.Entry.RawBytes
	}
	k.shareOf(d.By).Weight += change
	return nil
}

// shareOver reports whether a share holds more than the account's peak and its limit allow.
func (k *keeping) shareOver(s *storepb.KeptShare, limitBytes int64) bool {
	if s.By == k.account && s.Weight+k.Weight-k.AttributedWeight-k.Peak > k.limits.undeleteExtraBytes {
		return true
	}
	return s.Weight-k.Peak > limitBytes
}

// mayBeOver reports whether a share can be over its limit, without reading the account.
func (k *keeping) mayBeOver() bool {
	least := min(undeleteAllowances*min(k.limits.minAllowanceBytes, 1<<56), k.limits.undeleteExtraBytes)
	return k.AttributedWeight != 0 && k.Weight-k.Peak > least
}

// displaceAll brings every share within its limit, as far as the command's work allows.
func (k *keeping) displaceAll(work int) error {
	if k.AttributedWeight == 0 {
		return nil
	}
	a := &storepb.Account{} // a removed account has the default limit
	live, err := load(k.b, key(tabAccount, k.account), a)
	if err != nil {
		return err
	}
	limit := k.limits.undeleteExtraBytes
	if live {
		l, err := k.limits.of(k.b, a)
		if err != nil {
			return err
		}
		limit = l.undeleteLimit(a)
	}
	k.shareOf(k.account) // it may have only deletions from before format 9
	for _, s := range k.Shares {
		if !k.shareOver(s, limit) {
			continue
		}
		mine := func(d *storepb.Deletion) bool { return cmp.Or(d.By, k.account) == s.By }
		oldest := s.First <= k.First // no deletion of another share was passed
		more := func(d *storepb.Deletion) bool {
			if s.First = d.Number; oldest {
				k.First, k.FirstTick, oldest = d.Number, d.Tick, mine(d)
			}
			return k.shareOver(s, limit)
		}
		if err := k.drop(max(s.First, k.First), work, more, mine); err != nil {
			return err
		}
	}
	return nil
}

// Invariant: the shares and the counts of their bodies agree with the deletions.
func (c *checker) keptShares(account uint64, k *storepb.Kept) error {
	weights, bodies, attributed := map[uint64]int64{}, map[[2]uint64]int64{}, &storepb.Kept{}
	if err := eachNumbered(c.v, key(tabDeletion, account), 0, func(_ uint64, d *storepb.Deletion) (bool, error) {
		if d.By == 0 {
			return true, nil
		}
		before := attributed.Weight
		weigh(attributed, d, 1)
		weights[d.By] += attributed.Weight - before
		for _, m := range d.Messages {
			body := [2]uint64{d.By, m.Entry.GetEmail()}
			if bodies[body]++; bodies[body] > 1 {
				weights[d.By] -= m.Entry.GetRawBytes()
			}
		}
		return true, nil
	}); err != nil {
		return err
	}
	agree := attributed.Weight == k.AttributedWeight && len(weights) == len(k.Shares)
	for _, s := range k.Shares {
		agree = agree && weights[s.By] == s.Weight
	}
	if !agree {
		c.broken("the deletions of account %d are attributed as %v and weigh %v", account, k, weights)
	}
	want := map[string]int64{}
	for body, n := range bodies {
		want[string(key(tabKeptBody, account, body[0], body[1]))] = n
	}
	return c.counts(key(tabKeptBody, account), want)
}
