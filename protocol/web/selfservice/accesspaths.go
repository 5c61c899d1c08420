package selfservice

import (
	"context"

	"github.com/quorumail/quorumail/protocol/jmap/jmapd"
	"github.com/quorumail/quorumail/store"
)

// AccessPath is a way to an account's mail that is not a login, such as a shared mailbox.
type AccessPath struct {
	Kind string   `json:"kind"`
	ID   string   `json:"id"`
	Name string   `json:"name"`
	To   []string `json:"to"` // who gets mail or access by it
}

// AccessPaths lists and ends the access paths that an account's owner manages.
type AccessPaths interface {
	ForOwner(ctx context.Context, account store.AccountID) ([]AccessPath, error)
	// EndForOwner succeeds if the path has ended already. An unknown kind is store.ErrInvalid.
	EndForOwner(ctx context.Context, account store.AccountID, kind, id string) error
}

type byKindAndID struct {
	byID
	Kind string `json:"kind"`
}

func (s Service) removeAccessPath(ctx context.Context, u jmapd.User, args *byKindAndID) (done, error) {
	if s.AccessPaths == nil {
		return done{}, nil
	}
	return done{}, s.AccessPaths.EndForOwner(ctx, u.Account, args.Kind, args.ID)
}
