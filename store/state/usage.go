package state

import (
	"google.golang.org/protobuf/proto"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// An account's Usage counts its mail and its charged records, which the quota shows, and two amounts
// that it does not show: overhead and excess. These count only what was stored since format 9.
// Releasing something older takes them down to zero at most.
//
// Invariant: neither is negative, and the overhead is at most what is really stored.

// growth is what a command adds to an account's mailboxes. Its fields may be negative.
type growth struct{ bytes, messages, overhead int64 }

func (g growth) plus(o growth) growth {
	return growth{g.bytes + o.bytes, g.messages + o.messages, g.overhead + o.overhead}
}

func (g growth) negated() growth { return growth{-g.bytes, -g.messages, -g.overhead} }

// growthOf is what one message adds.
func growthOf(rawBytes int64, keywords []string) growth {
	return growth{rawBytes, 1, max(0, minEntryWeight-rawBytes) + keywordWeight(keywords)}
}

// keywordWeight is the size of keywords as an entry stores them.
func keywordWeight(keywords []string) (bytes int64) {
	for _, k := range keywords {
		bytes += int64(len(k)) + 2
	}
	return bytes
}

// growthOfAll is what copies of the entries add.
func growthOfAll(list []chosen) (g growth) {
	for _, c := range list {
		g = g.plus(growthOf(c.entry.RawBytes, nil))
		g.overhead += c.keywordBytes
	}
	return g
}

// accountUsage is an account with its usage and limits, as a command reads and changes them.
type accountUsage struct {
	*storepb.Usage
	b       *batch
	account *storepb.Account
	limits  *limits
}

func (b *batch) usageOf(a *storepb.Account) (*accountUsage, error) {
	u := &accountUsage{Usage: &storepb.Usage{}, b: b, account: a}
	if _, err := load(b, key(tabUsage, a.Id), u.Usage); err != nil {
		return nil, err
	}
	var err error
	u.limits, err = b.limitsOf(a)
	return u, err
}

// usageByID is usageOf for an account that must exist.
func (b *batch) usageByID(account uint64) (*accountUsage, error) {
	a := &storepb.Account{}
	if err := must(b, key(tabAccount, account), a); err != nil {
		return nil, err
	}
	return b.usageOf(a)
}

func (u *accountUsage) save() error { return u.b.save(key(tabUsage, u.account.Id), u.Usage) }

// fits reports whether the account stays within its quota and its limit on overhead.
func (u *accountUsage) fits(g growth) bool {
	return !u.limits.over(u.account, &storepb.Usage{Bytes: u.Bytes + g.bytes, Messages: u.Messages + g.messages}) && u.overheadFits(g.overhead)
}

func (u *accountUsage) overheadFits(moreBytes int64) bool {
	return !u.b.hasGuards() || u.limits.overheadFits(u.account, u.Usage, moreBytes)
}

// grow adds g to the usage and saves it. A command of an older format releases overhead but adds none.
func (u *accountUsage) grow(g growth) error {
	u.Bytes, u.Messages = u.Bytes+g.bytes, u.Messages+g.messages
	if g.overhead < 0 || u.b.hasGuards() {
		u.OverheadBytes = max(0, u.OverheadBytes+g.overhead)
	}
	return u.save()
}

// grow adds g to an account's usage, whatever its limits are.
func (b *batch) grow(account uint64, g growth) error {
	if g == (growth{}) {
		return nil
	}
	u, err := b.usageOf(&storepb.Account{Id: account})
	if err != nil {
		return err
	}
	return u.grow(g)
}

// Some mail is delivered whatever the quota says: bounces, notifications, mail whose forward failed,
// and mail for several recipients, of whom SMTP cannot refuse one after DATA. It counts as excess.

// excessOf returns the excess that the account would have after such a delivery, and whether that is
// allowed. The count starts again once a message fits the quota.
func (u *accountUsage) excessOf(rawBytes int64) (excessBytes int64, ok bool) {
	if u.fits(growthOf(rawBytes, nil)) {
		return 0, true
	}
	limit := u.limits.allowance(u.account)
	return u.ExcessBytes + max(rawBytes, minEntryWeight), u.ExcessBytes < limit
}

// chargeExcess counts a delivery that ignores the quota. It reports false if the allowance is used up.
func (b *batch) chargeExcess(account uint64, rawBytes int64) (bool, error) {
	a := &storepb.Account{}
	if found, err := load(b, key(tabAccount, account), a); err != nil || !found {
		return true, err // the delivery finds out that the account is gone
	}
	u, err := b.usageOf(a)
	if err != nil {
		return false, err
	}
	excess, ok := u.excessOf(rawBytes)
	if !ok || excess == u.ExcessBytes {
		return ok, nil
	}
	u.ExcessBytes = excess
	return true, u.save()
}

// keywordGrowth is the overhead that a change of flags adds to the messages that it names.
func (b *batch) keywordGrowth(op *storepb.StoreFlags, uids store.UIDSet, keywords []string) (bytes int64, err error) {
	if op.Mode == FlagsRemove || len(keywords) == 0 {
		return 0, nil
	}
	e := &storepb.Entry{}
	_, err = b.eachStored(op.Account, op.Mailbox, uids, func(c storedEntry) error {
		if err := proto.Unmarshal(c.raw, e); err != nil {
			return err
		}
		_, after := newFlags(e, op, keywords)
		bytes += keywordWeight(after) - keywordWeight(e.Keywords)
		return nil
	})
	return bytes, err
}

// roomForKeywords refuses a change of flags whose keywords would exceed the limit on overhead.
func (b *batch) roomForKeywords(op *storepb.StoreFlags, uids store.UIDSet, keywords []string) (*storepb.Result, error) {
	if !b.hasGuards() || len(keywords) == 0 {
		return nil, nil
	}
	u, err := b.usageByID(op.Account)
	if err != nil || u.overheadFits(int64(min(uids.Len(), MaxMessages))*keywordWeight(keywords)) {
		return nil, err // most commands fit even if every keyword is new, and need no second reading
	}
	more, err := b.keywordGrowth(op, uids, keywords)
	if err != nil || u.overheadFits(more) {
		return nil, err
	}
	return refuseKeywords(), nil
}

func refuseKeywords() *storepb.Result {
	return refuse(store.ErrOverQuota, "the account has too many keywords for its quota")
}
