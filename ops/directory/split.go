package directory

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// notMoved marks the accounts whose mail split delivery still passes to the old server.
var notMoved = record.DeclareStrings(state.MemoNotMoved, record.OfAccount, record.Ledger)

// marksPerCommand keeps a command for a large domain below the limit on changes.
const marksPerCommand = state.MaxMemoChanges / 4

// prepareSplit checks that a domain is local, before it gets a split delivery route.
func (d *Directory) prepareSplit(ctx context.Context, domain string) error {
	err := d.read(ctx, func(v *state.View) error {
		_, err := v.Domain(domain)
		return ifNotFound(err, noSuchDomain(domain))
	})
	if err != nil {
		return err
	}
	return d.forgetNotMoved(ctx, domain)
}

// SetMoved says whether accounts get their mail here (true) or still on the old server. A name is an
// account's address, or a domain for all of its accounts. Nothing changes if a name is unknown or its
// domain has no split delivery. It returns the number of accounts named.
func (d *Directory) SetMoved(ctx context.Context, names []string, moved bool) (int, error) {
	var ids []store.AccountID
	err := d.read(ctx, func(v *state.View) error {
		for _, name := range names {
			more, err := splitAccounts(v, name)
			if err != nil {
				return err
			}
			ids = append(ids, more...)
		}
		return nil
	})
	if err != nil {
		return 0, err
	}
	slices.Sort(ids)
	ids = slices.Compact(ids)
	return len(ids), d.mark(ctx, ids, moved)
}

func (d *Directory) mark(ctx context.Context, ids []store.AccountID, moved bool) error {
	for chunk := range slices.Chunk(ids, marksPerCommand) {
		var changes []record.Change
		for _, id := range chunk {
			if moved {
				changes = append(changes, notMoved.Delete(id, ""))
			} else {
				changes = append(changes, notMoved.Put(id, "", "1"))
			}
		}
		if _, err := record.Commit(ctx, d.cfg.Store, changes...); err != nil {
			return err
		}
	}
	return nil
}

// splitAccounts returns the accounts that an address or a domain stands for.
func splitAccounts(v *state.View, name string) (ids []store.AccountID, err error) {
	name = strings.TrimPrefix(strings.TrimSpace(name), "@")
	domain, err := canonicalDomain(smtp.DomainOf("@" + name))
	if err != nil {
		return nil, err
	}
	if split, err := v.HasSplitDelivery(domain); err != nil {
		return nil, err
	} else if !split {
		return nil, i18n.Errorf(store.ErrConflict, "directory.no-split-delivery",
			"%s has no split delivery: start it with \"quorumail route set DOMAIN --smarthost OLD-SERVER --split-delivery\"", domain)
	}
	if !strings.Contains(name, "@") {
		err := eachAccount(v, func(a *storepb.Account) error {
			if smtp.DomainOf(a.Address) == domain {
				ids = append(ids, store.AccountID(a.Id))
			}
			return nil
		})
		return ids, err
	}
	address, err := canonical(name)
	if err != nil {
		return nil, err
	}
	a, err := v.AccountByAddress(address.Canonical())
	if errors.Is(err, store.ErrNotFound) {
		return nil, i18n.Errorf(err, "directory.split-no-account", "account %s does not exist; mail for unknown addresses always goes to the old server", address)
	}
	return []store.AccountID{store.AccountID(a.GetId())}, err
}

// forgetNotMoved removes the marks that an earlier migration left in a domain. They have no effect
// while it has no split delivery.
func (d *Directory) forgetNotMoved(ctx context.Context, domain string) error {
	var ids []store.AccountID
	err := d.read(ctx, func(v *state.View) error {
		if split, err := v.HasSplitDelivery(domain); err != nil || split {
			return err
		}
		return eachNotMoved(v, func(a *storepb.Account) error {
			if smtp.DomainOf(a.Address) == domain {
				ids = append(ids, store.AccountID(a.Id))
			}
			return nil
		})
	})
	if err != nil {
		return err
	}
	return d.mark(ctx, ids, true)
}

func eachNotMoved(v *state.View, f func(*storepb.Account) error) error {
	return eachAccount(v, func(a *storepb.Account) error {
		if row, err := notMoved.Get(v, store.AccountID(a.Id), ""); err != nil || !row.Exists() {
			return err
		}
		return f(a)
	})
}

// NotMoved lists the known addresses whose mail goes to the old server: pending accounts, and targets
// of aliases and groups that do not exist here.
func (d *Directory) NotMoved(ctx context.Context) ([]string, error) {
	list := []string{}
	err := d.read(ctx, func(v *state.View) error {
		note := func(address string) error {
			if split, err := v.HasSplitDelivery(smtp.DomainOf(address)); err != nil || !split {
				return err
			}
			boxes, err := v.Resolve(address)
			if len(boxes) == 1 && boxes[0].Remote && !boxes[0].List && boxes[0].Address == address {
				list = append(list, address)
			}
			return store.IgnoreNotFound(err)
		}
		if err := eachNotMoved(v, func(a *storepb.Account) error { return note(a.Address) }); err != nil {
			return err
		}
		return eachAlias(v, func(a *storepb.Alias) (err error) {
			for _, target := range a.Targets {
				err = cmp.Or(err, note(target))
			}
			return err
		})
	})
	slices.Sort(list)
	return slices.Compact(list), err
}

func (d *Directory) registerSplitDelivery(s *admin.Server) {
	admin.Handle(s, "route.pending", func(ctx context.Context, _ admin.Empty) ([]string, error) { return d.NotMoved(ctx) })
	admin.Handle(s, "route.moved", func(ctx context.Context, r admin.MovedRequest) (admin.MovedResult, error) {
		n, err := d.SetMoved(ctx, r.Names, !r.Pending)
		return admin.MovedResult{Accounts: n}, err
	})
}
