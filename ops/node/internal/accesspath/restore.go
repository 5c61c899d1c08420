package accesspath

import (
	"errors"
	"slices"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// EndedByRestore returns the kinds of memos that a restore must drop.
func EndedByRestore() (memos []string) {
	for _, k := range kinds(nil) {
		if k.table.Is(record.EndedByRestore) {
			memos = append(memos, k.table.Kind)
		}
	}
	return memos
}

// InBackup lists the access paths in a backup's state, by kind: those that a restore ends, and those
// that return with it.
func InBackup(v *state.View) (ended, restored []admin.AccessPath, err error) {
	var accounts []*storepb.Account
	if err := v.Accounts(0, func(a *storepb.Account) bool { accounts = append(accounts, a); return true }); err != nil {
		return nil, nil, err
	}
	ended, restored = []path{}, []path{}
	for _, k := range kinds(nil) {
		owners, into := accounts, &restored
		if k.table.Is(record.EndedByRestore) { // the site, too, has such memos: admin tokens that were created on a node
			owners, into = slices.Concat([]*storepb.Account{{}}, accounts), &ended
		}
		for _, a := range owners {
			paths, failure := k.pathsOf(v, a)
			*into, err = append(*into, paths...), errors.Join(err, failure)
		}
	}
	return ended, restored, err
}
