package state

import (
	"encoding/binary"
	"errors"
	"strings"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/kv"
	"github.com/quorumail/quorumail/store/storepb"
)

// An account with a name under "Shared/" is nobody's: its mailboxes are the office's, and who may do what there is said by their rights alone.

// checkShared refuses a name under "Shared/" that is none, or another account's.
func (b *batch) checkShared(a *storepb.Account) (*storepb.Result, error) {
	if a.Shared == "" {
		return nil, nil
	}
	if name, ok := CanonicalName(a.Shared); !ok || name != a.Shared || strings.Contains(name, Separator) || len(name) > maxSharedNameBytes {
		return refuse(store.ErrInvalid, "%q is not a valid name for a shared mailbox", a.Shared), nil
	}
	raw, err := b.Get(key(tabSharedName, a.Shared))
	if errors.Is(err, kv.ErrNotFound) || err == nil && binary.BigEndian.Uint64(raw) == a.Id && a.Id != 0 {
		return nil, nil
	}
	return refuse(store.ErrExists, "the name %q is taken", a.Shared), err
}

// nameShared notes an account's name under "Shared/" instead of the one that it had.
func (b *batch) nameShared(a *storepb.Account, was string) error {
	if a.Shared == was {
		return nil
	}
	b.touchSharing()
	if was != "" {
		if err := b.Delete(key(tabSharedName, was)); err != nil {
			return err
		}
	}
	if a.Shared == "" {
		return nil
	}
	return b.Set(key(tabSharedName, a.Shared), binary.BigEndian.AppendUint64(nil, a.Id))
}

// AccountByShared finds the account of a name under "Shared/".
func (v *View) AccountByShared(name string) (*storepb.Account, error) {
	raw, err := v.Get(key(tabSharedName, name))
	if errors.Is(err, kv.ErrNotFound) {
		return nil, store.ErrNotFound
	}
	if err != nil {
		return nil, err
	}
	return v.Account(store.AccountID(binary.BigEndian.Uint64(raw)))
}

// SharedAccounts lists the accounts that have a name under "Shared/", by that name.
func (v *View) SharedAccounts() (out []*storepb.Account, err error) {
	err = each(v, key(tabSharedName), func(_, raw []byte) (bool, error) {
		a, err := v.Account(store.AccountID(binary.BigEndian.Uint64(raw)))
		out = append(out, a)
		return true, err
	})
	return out, err
}
