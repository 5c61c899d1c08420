package adminapi

import (
	"errors"
	"slices"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// submittedBy returns a test for the messages that the account at an address submitted. If there is
// no such account, the removed accounts that had the address count. store.ErrNotFound: none is known.
func submittedBy(v *state.View, address string) (func(*storepb.QueueMessage) bool, error) {
	a, err := v.AccountByAddress(address)
	ids := []uint64{a.GetId()}
	if errors.Is(err, store.ErrNotFound) {
		ids, err = removedAccountsAt(v, address)
	}
	return func(m *storepb.QueueMessage) bool { return slices.Contains(ids, m.Account) }, err
}

// removedAccountsAt finds the ids of the removed accounts that had an address. An account that cannot
// be restored has no record, but its queued mail still names it as the sender.
func removedAccountsAt(v *state.View, address string) (ids []uint64, err error) {
	removed, err := v.RemovedAccounts()
	if err != nil {
		return nil, err
	}
	other := map[uint64]bool{0: true}
	for _, r := range removed {
		if other[r.Account.Id] = r.Account.Address != address; !other[r.Account.Id] {
			ids = append(ids, r.Account.Id)
		}
	}
	err = v.QueueMessages(func(m *storepb.QueueMessage) {
		if other[m.Account] || slices.Contains(ids, m.Account) || canonicalText(m.EnvelopeFrom) != address {
			return
		}
		if _, err := v.Account(store.AccountID(m.Account)); errors.Is(err, store.ErrNotFound) {
			ids = append(ids, m.Account)
		}
	})
	if err == nil && len(ids) == 0 {
		err = store.ErrNotFound
	}
	return ids, err
}
