package accesspath

import (
	"context"
	"slices"

	"github.com/quorumail/quorumail/protocol/membudget"
	"github.com/quorumail/quorumail/protocol/sieve/scripts"
	"github.com/quorumail/quorumail/protocol/web/selfservice"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// ForOwner implements selfservice.AccessPaths.
func (l *List) ForOwner(ctx context.Context, account store.AccountID) ([]selfservice.AccessPath, error) {
	kinds, list := l.kindsEndedBy(ownerRequest), []selfservice.AccessPath{}
	_, found, err := l.findForOwner(ctx, account, kinds)
	for _, k := range kinds {
		for _, p := range found[k.name] {
			list = append(list, selfservice.AccessPath{Kind: p.Kind, ID: p.ID, Name: p.Name, To: append([]string{}, p.To...)})
		}
	}
	return list, err
}

// EndForOwner implements selfservice.AccessPaths. It ends only a path that ForOwner lists.
func (l *List) EndForOwner(ctx context.Context, account store.AccountID, kindName, id string) error {
	kinds := slices.DeleteFunc(l.kindsEndedBy(ownerRequest), func(k kind) bool { return k.name != kindName })
	if len(kinds) == 0 {
		return store.Errorf(store.ErrInvalid, "%.50q is not a kind of access that can be revoked here", kindName)
	}
	a, found, err := l.findForOwner(ctx, account, kinds)
	if err != nil {
		return err
	}
	return l.endPaths(ctx, a, kinds[0], slices.DeleteFunc(found[kindName], func(p path) bool { return p.ID != id }))
}

// findForOwner is find within the memory budget, because listing a script compiles it.
func (l *List) findForOwner(ctx context.Context, account store.AccountID, kinds []kind) (*storepb.Account, map[string][]path, error) {
	v := l.Store.View()
	index, err := scripts.ReadIndex(v, account)
	if v.Close(); err != nil {
		return nil, nil, err
	}
	memory := membudget.From(ctx).Scratch()
	defer memory.Release()
	if err := memory.Need(index.SendingMemory()); err != nil {
		return nil, nil, err
	}
	return l.find(ctx, account, kinds)
}
