package accesspath

import (
	"context"
	"fmt"
	"slices"

	"github.com/quorumail/quorumail/protocol/web/selfservice"
	"github.com/quorumail/quorumail/store"
)

// ForOwner implements selfservice.AccessPaths.
func (l *List) ForOwner(ctx context.Context, account store.AccountID) ([]selfservice.AccessPath, error) {
	kinds, list := kindsEndedBy(ownerRequest), []selfservice.AccessPath{}
	_, found, err := l.find(ctx, account, kinds)
	for _, k := range kinds {
		for _, p := range found[k.name] {
			list = append(list, selfservice.AccessPath{Kind: p.Kind, ID: p.ID, Name: p.Name, To: append([]string{}, p.To...)})
		}
	}
	return list, err
}

// EndForOwner implements selfservice.AccessPaths. It ends only a path that ForOwner lists.
func (l *List) EndForOwner(ctx context.Context, account store.AccountID, kindName, id string) error {
	kinds := slices.DeleteFunc(kindsEndedBy(ownerRequest), func(k kind) bool { return k.name != kindName })
	if len(kinds) == 0 {
		return fmt.Errorf("%.50q is not a kind of access path that can be removed here: %w", kindName, store.ErrInvalid)
	}
	a, found, err := l.find(ctx, account, kinds)
	if err != nil {
		return err
	}
	return l.endPaths(ctx, a, kinds[0], slices.DeleteFunc(found[kindName], func(p path) bool { return p.ID != id }))
}
