package addressee

import (
	"errors"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// earlierHolder returns the account that had an address when an entry was queued and has lost it
// since, or 0.
func earlierHolder(v *state.View, address string, e *storepb.QueueEntry) (store.AccountID, error) {
	if id, err := formerHolder(v, address, e.Message); id != 0 || err != nil {
		return id, err
	}
	return predecessor(v, address, e.SinceUnixMs)
}

// predecessor finds an account that a release before format 9 removed, which wrote no memo. It
// searches the removed accounts only if the address belongs to an account newer than the entry.
func predecessor(v *state.View, address string, queuedUnixMs int64) (store.AccountID, error) {
	current, err := v.AccountByAddress(address)
	if errors.Is(err, store.ErrNotFound) {
		return 0, nil
	}
	if err != nil || current.CreatedUnixMs <= queuedUnixMs {
		return 0, err
	}
	removed, err := v.RemovedAccounts()
	for _, r := range removed {
		if r.Account.Address == address && r.Account.CreatedUnixMs <= queuedUnixMs && queuedUnixMs <= r.UnixMs {
			return store.AccountID(r.Account.Id), err
		}
	}
	return 0, err
}
