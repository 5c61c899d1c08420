package state

import (
	"errors"
	"hash/crc32"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// kindOwner stands for a kind of memo in aclCache.changedAt. A collision only costs a new search.
func kindOwner(kind string) uint64 { return 1<<63 | uint64(crc32.ChecksumIEEE([]byte(kind))) }

// MemoOwners lists the accounts that have the memo of a kind with an empty key. It may include
// accounts whose memo has ended. It searches all accounts only after such a memo was written.
func (v *View) MemoOwners(kind string) (accounts []*storepb.Account, err error) {
	ids, err := v.of.acls.memoOwners.get(v, kindOwner(kind), kind, func() (ids []uint64, _ int, err error) {
		check := func(id, _ []byte) (bool, error) {
			found, err := has(v, memoKey(lastNumber(id), kind, nil))
			if found {
				ids = append(ids, lastNumber(id))
			}
			return true, err
		}
		// An undelete restores the memos of an account without writing them.
		err = errors.Join(each(v, key(tabAccount), check), each(v, key(tabRemoved), check))
		return ids, 0, err
	})
	for _, id := range ids {
		a, failure := v.Account(store.AccountID(id))
		if err = errors.Join(err, store.IgnoreNotFound(failure)); failure == nil {
			accounts = append(accounts, a)
		}
	}
	return accounts, err
}
