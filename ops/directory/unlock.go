package directory

import (
	"context"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
)

// unlocks holds when an administrator last unlocked an account. Failed logins are counted in each
// node's memory under hashed keys, so a node applies the record when a client tries again. After a
// day, the failures from before have faded anyway.
var unlocks = record.Declare[time.Time]("login-unlock", record.OfAccount, record.Transient).Expiring(24 * time.Hour)

// Unlock clears an account's failed logins on all nodes, for all IP addresses. store.ErrNotFound.
func (d *Directory) Unlock(ctx context.Context, address string) error {
	a, err := d.find(ctx, address)
	if err != nil {
		return err
	}
	_, err = record.Commit(ctx, d.cfg.Store, unlocks.Put(store.AccountID(a.GetId()), "", d.cfg.Now()))
	return err
}

// applyUnlock clears the counter of a login that is about to be tried, if the account was unlocked.
func (d *Directory) applyUnlock(counted string, from Origin, name string) {
	account, _ := d.named(name)
	if account == 0 {
		return
	}
	if row, err := unlocks.Local(d.cfg.Store, account, ""); err == nil && row.Exists() {
		d.secrets.throttle.Unlock(from.Remote, counted, row.Revision)
	}
}

// hideLiftedLocks takes the end time out of the refusals that an unlock has ended.
func (d *Directory) hideLiftedLocks(account store.AccountID, list []admin.RefusedLogin) {
	row, _ := unlocks.Local(d.cfg.Store, account, "") // if it cannot be read, the locks are shown
	for i := range list {
		if !list[i].Last.After(row.Value) {
			list[i].Until = time.Time{}
		}
	}
}
