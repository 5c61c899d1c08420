package record

import (
	"context"
	"errors"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/scope"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// Owned is a record under Site that belongs to a domain, a group or an account, or names one.
type Owned struct {
	Kind  string
	Owner scope.Scope
	end   Change // deletes the record, or removes the name from it
}

// Selector chooses records by their owner.
type Selector func(Declaration, scope.Scope) bool

// Select calls f for the chosen records under Site, until f returns false. It calls f once for each
// chosen scope that a record names. Records under an account need no search: Apply deletes them.
func (ts Tables) Select(v *state.View, chosen Selector, f func(Owned) bool) error {
	more := true
	for _, t := range ts {
		d := t.Declaration()
		if !more || d.prune == nil && d.Owner(Site, "") == scope.Site {
			continue
		}
		var failed error
		err := v.EachMemo(Site, d.Kind, nil, func(key []byte, m *storepb.Memo) bool {
			var owners []scope.Scope
			var end Change
			owners, end, failed = d.ending(string(key), m, chosen)
			for _, owner := range owners {
				more = more && f(Owned{d.Kind, owner, end})
			}
			return more && failed == nil
		})
		if err := errors.Join(err, failed); err != nil {
			return err
		}
	}
	return nil
}

// ending returns the chosen scopes of a record, and the change that leaves none of them.
func (d Declaration) ending(key string, m *storepb.Memo, chosen Selector) (owners []scope.Scope, end Change, err error) {
	take := func(s scope.Scope) bool {
		if s == scope.Site || s == "" || !chosen(d, s) {
			return false
		}
		owners = append(owners, s)
		return true
	}
	if take(d.Owner(Site, key)) {
		end = Strings(d.Kind, 0).Delete(Site, key).IfRevision(m.Revision)
	} else if d.prune != nil {
		end, err = d.prune(key, m, take)
	}
	return owners, end, err
}

// Orphans is Select for the records whose owner is gone. It asks wanted only about such owners.
func (ts Tables) Orphans(v *state.View, wanted func(scope.Scope) bool, f func(Owned) bool) error {
	var failed error
	existing := map[scope.Scope]bool{} // a large group is slow to read, and has a record for each member
	err := ts.Select(v, func(d Declaration, owner scope.Scope) bool {
		if existing[owner] {
			return false
		}
		exists, err := owner.Exists(v)
		existing[owner] = exists
		if id := owner.AccountID(); !exists && err == nil && id != 0 && d.Is(Undeleted) {
			_, err = v.RemovedAccount(id)
			exists, err = err == nil, store.IgnoreNotFound(err)
		}
		failed = errors.Join(failed, err)
		return !exists && err == nil && wanted(owner)
	}, f)
	return errors.Join(err, failed)
}

// Sweep deletes the Orphans in bounded commands. Each is conditional on what it has read, so any
// node may sweep at any time, and an interrupted sweep is completed by the next.
func (ts Tables) Sweep(ctx context.Context, s Store, wanted func(scope.Scope) bool) error {
	for {
		revision, err := Transact(store.Essential(ctx), s, func(v *state.View) (changes []Change, err error) {
			size := 0
			err = ts.Orphans(v, wanted, func(o Owned) bool {
				if len(changes) == 0 || changes[len(changes)-1].memo != o.end.memo {
					changes, size = append(changes, o.end), size+len(o.end.memo.Key)+len(o.end.memo.Value)
				}
				return len(changes) < state.MaxMemoChanges && size < state.MaxMemoBytes
			})
			return changes, err
		})
		if revision == 0 || err != nil {
			return err
		}
	}
}

// Forget deletes the records of one owner if it is gone. Domains and groups are known by name, so
// this comes both after a removal and before a creation: a new one then inherits nothing, even if
// the node that removed its predecessor failed in between.
func (ts Tables) Forget(ctx context.Context, s Store, owner scope.Scope) error {
	var possible Tables
	for _, t := range ts {
		d := t.Declaration()
		if kind := d.Owner(Site, "").Kind(); kind == "" || kind == owner.Kind() || d.prune != nil {
			possible = append(possible, t)
		}
	}
	if possible == nil {
		return nil
	}
	return possible.Sweep(ctx, s, func(gone scope.Scope) bool { return gone == owner })
}
