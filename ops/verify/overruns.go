package verify

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/verify/internal/receipt"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
)

// readOverruns notes the accounts whose changes the ledger has stopped recording. It must be called
// for each snapshot that is compared with the ledger.
func (r *run) readOverruns(v *state.View) error {
	accounts, err := v.LedgerOverruns(r.start.Day)
	maps.Copy(r.overruns, accounts)
	return err
}

// mayBeUnrecorded reports whether the ledger may have left out the message of a receipt.
func (r *run) mayBeUnrecorded(rec receipt.Receipt) bool {
	return rec.Source == state.SourceAppend && slices.ContainsFunc(rec.Accounts, func(id uint64) bool { return r.overruns[id] })
}

// noteOverruns reports a gap for each of those accounts that the caller manages.
func (r *run) noteOverruns() error {
	v := r.cfg.Store.View()
	defer v.Close()
	for _, id := range slices.Sorted(maps.Keys(r.overruns)) {
		a, err := v.Account(store.AccountID(id))
		if err != nil && !errors.Is(err, store.ErrNotFound) {
			return err
		}
		name := fmt.Sprintf("Removed account %d", id)
		if err == nil {
			name = a.Address
		}
		if r.caller.Site || err == nil && r.caller.Manages(name) {
			r.gap("too-many-changes", false, "%s appended, copied or deleted more messages in a day than the ledger records. Its missing messages have the state %s, and a loss among them cannot be detected.", name, admin.VerifyUnknown)
		}
	}
	return nil
}
