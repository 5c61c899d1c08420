package state

import (
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// DrillAddress is the address of the temporary account that receives a failover drill's probes. It
// is not canonical, so no login, delivery, alias or admin method can name the account. The account
// belongs to no domain, View.Accounts omits it, and nothing of it is kept for undelete.
const DrillAddress = "Probes@drill.invalid"

// checkNewAccount refuses to create an account whose address cannot be used.
func (b *batch) checkNewAccount(a *storepb.Account) (*storepb.Result, error) {
	if a.Address != DrillAddress || !b.hasGuards() {
		return b.checkFree(a.Address)
	}
	if found, err := has(b, key(tabAddress, a.Address)); err != nil || found {
		return refuse(store.ErrExists, "the account for drill probes already exists"), err
	}
	return nil, nil
}

// purgeProbes permanently deletes the mail of the drill's account while that is being removed.
func (b *batch) purgeProbes(a *storepb.Account) error {
	if a.Address != DrillAddress {
		return nil
	}
	k, err := b.keepingOf(a.Id)
	if err != nil {
		return err
	}
	return k.trim(func() bool { return k.Weight > 0 }, 2*MaxMessages)
}
