package accesspath

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/directory"
	"github.com/quorumail/quorumail/ops/internal/people/reach"
	"github.com/quorumail/quorumail/protocol/sieve/scripts"
	"github.com/quorumail/quorumail/protocol/web/access"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/replica"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// List ends access paths in a running cluster. All fields are required.
type List struct {
	Store     *replica.Replica
	Directory *directory.Directory
	Access    *access.Keeper
	Scripts   *scripts.Keeper
	Reaches   []*reach.Way // of all features
	Logger    *slog.Logger
}

const (
	// maxPasses bounds how often endAll searches for paths that were added while it worked.
	maxPasses = 10
	// endsAtOnce bounds the commands in flight. An account can have thousands of shares.
	endsAtOnce = 32
	// stepTimeout bounds a read barrier, and the ending of one path. It outlasts an election.
	stepTimeout = 15 * time.Second
)

// EndFor ends the paths of an account that an event ends.
func (l *List) EndFor(ctx context.Context, a *storepb.Account, e Event) error {
	_, err := l.endAll(ctx, idOf(a), l.kindsEndedBy(e))
	return err
}

// endAll ends paths until a search finds none, and returns them. It searches again because a
// request in flight, or a guest who may share a mailbox, can add a path while it works.
func (l *List) endAll(ctx context.Context, account store.AccountID, kinds []kind) (ended []path, err error) {
	seen := map[[2]string]bool{}
	for range maxPasses {
		a, found, err := l.find(ctx, account, kinds)
		if err != nil {
			return ended, err
		}
		if len(found) == 0 {
			return ended, nil
		}
		for _, k := range kinds {
			for _, p := range found[k.name] {
				if key := [2]string{p.Kind, p.ID}; !seen[key] {
					seen[key], ended = true, append(ended, p)
				}
			}
			// A path that cannot be ended must not protect the other kinds. A conflict is tried again.
			switch failure := l.endPaths(ctx, a, k, found[k.name]); {
			case errors.Is(failure, store.ErrUnavailable):
				return ended, failure
			case !errors.Is(failure, store.ErrConflict):
				err = cmp.Or(err, failure)
			}
		}
		if err != nil {
			return ended, err
		}
	}
	return ended, i18n.Errorf(store.ErrUnavailable, "node.access-keeps-growing", "new access to the account keeps being added: suspend the account and try again")
}

// find reads an account and its paths by kind, behind a read barrier.
func (l *List) find(ctx context.Context, account store.AccountID, kinds []kind) (*storepb.Account, map[string][]path, error) {
	if err := record.BarrierWithin(ctx, stepTimeout, l.Store); err != nil {
		return nil, nil, store.Errorf(store.ErrUnavailable, "read the account's access paths: %w", err)
	}
	v := l.Store.View()
	defer v.Close()
	a, err := v.Account(account)
	if err != nil {
		return nil, nil, err
	}
	found, err := findIn(v, a, kinds)
	return a, found, err
}

func findIn(v *state.View, a *storepb.Account, kinds []kind) (map[string][]path, error) {
	found := map[string][]path{}
	for _, k := range kinds {
		paths, err := k.pathsOf(v, a)
		if err != nil {
			return nil, fmt.Errorf("list the access paths (%s) of %s: %w", k.name, a.Address, err)
		}
		if len(paths) > 0 {
			found[k.name] = paths
		}
	}
	return found, nil
}

// endPaths ends paths of one kind, up to the first failure.
func (l *List) endPaths(ctx context.Context, a *storepb.Account, k kind, paths []path) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(1)
	if k.parallel {
		group.SetLimit(endsAtOnce)
	}
	for _, p := range paths {
		group.Go(func() error { return l.endPath(ctx, a, k, p) })
	}
	return group.Wait()
}

// endPath logs each path, so that a record remains if the caller never gets the answer.
func (l *List) endPath(ctx context.Context, a *storepb.Account, k kind, p path) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	if err := k.end(l, ctx, a, p); err != nil && !errors.Is(err, store.ErrNotFound) {
		return fmt.Errorf("revoke the %s %q of %s: %w", k.name, p.Name, a.Address, err)
	}
	l.Logger.Info("revoked access to an account", "pkg", "accesspath", "account", a.Address, "kind", k.name, "name", p.Name, "to", p.To)
	return nil
}
