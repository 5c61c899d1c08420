package authority

import (
	"context"
	"errors"
	"slices"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/calstore"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
)

// isOutside reports whether an account exists in a domain that the scope does not manage.
func isOutside(v *state.View, scope admin.Scope, id store.AccountID) (bool, error) {
	a, err := v.Account(id)
	return err == nil && !scope.Manages(a.Address), store.IgnoreNotFound(err)
}

// outsideCalendarShares lists the shares that show the events of calendars outside a scope: those
// that an administrator granted, or the others.
func outsideCalendarShares(v *state.View, scope admin.Scope, byAdmin bool) (list []calstore.Grant, err error) {
	db, err := calstore.Read(v)
	if err != nil {
		return nil, err
	}
	grants, err := db.Grants()
	for _, g := range grants {
		if outside, err := isOutside(v, scope, g.Calendar.Owner); err != nil {
			return nil, err
		} else if !outside {
			continue
		}
		c, failure := db.Calendar(g.Calendar)
		if c != nil && slices.ContainsFunc(c.Shares, func(s calstore.Share) bool {
			return s.Grantee == g.Grantee && s.ByAdmin == byAdmin && s.Level >= calstore.ReadOnly
		}) {
			list = append(list, g)
		}
		err = errors.Join(err, failure)
	}
	return list, err
}

// fromCalendars starts at the accounts and groups that an administrator has given a calendar or a
// room outside the scope. A user's own share is not a start, for the same reason as forwarding.
func (b *trustBuilder) fromCalendars() error {
	if b.allDomains {
		return nil
	}
	grants, grantsErr := outsideCalendarShares(b.v, b.scope, true)
	rooms, err := calstore.Resources.List(b.v, record.Site, "")
	var accounts []store.AccountID
	for _, g := range grants {
		b.add(byDomain, g.Grantee.Group)
		accounts = append(accounts, g.Grantee.Account)
	}
	for _, room := range rooms {
		outside, failure := isOutside(b.v, b.scope, room.Value.Account)
		if err = errors.Join(err, failure); outside {
			accounts = append(accounts, room.Value.Managers...)
		}
	}
	for _, id := range accounts {
		a, failure := b.v.Account(id)
		b.add(byDomain, a.GetAddress())
		err = errors.Join(err, store.IgnoreNotFound(failure))
	}
	return errors.Join(grantsErr, err)
}

// protectCalendars refuses a change that would give the caller a calendar which a user outside the
// scope has shared with an address or its groups. A new login ends the account's own shares instead.
func (a *Authority) protectCalendars(ctx context.Context, v *state.View, address string, g gain) error {
	m, err := a.trustMapOf(ctx, v)
	if err != nil || m.allDomains || g > gainsLogin {
		return err
	}
	account, accountErr := v.AccountByAddress(address)
	grants, err := outsideCalendarShares(v, m.scope, false)
	groups := append(m.groupsOf(address), address)
	if slices.ContainsFunc(grants, func(s calstore.Grant) bool {
		return slices.Contains(groups, s.Grantee.Group) || g == gainsAll && accountErr == nil && s.Grantee.Account == store.AccountID(account.Id)
	}) {
		return i18n.Errorf(store.ErrDenied, "authority.foreign-calendar", "%s has access to a calendar in a domain that you do not administer: ask a site administrator", address)
	}
	return errors.Join(err, store.IgnoreNotFound(accountErr))
}

// revokeOutsideCalendars ends the shares that users outside the caller's scope have with an account.
func (a *Authority) revokeOutsideCalendars(ctx context.Context, address string) error {
	v := a.cfg.Store.View()
	account, accountErr := accountAt(v, address)
	grants, err := outsideCalendarShares(v, admin.CallerOf(ctx).Scope, false)
	if v.Close(); err != nil || accountErr != nil {
		return errors.Join(err, store.IgnoreNotFound(accountErr))
	}
	isOthers := func(g calstore.Grant) bool { return g.Grantee.Account != store.AccountID(account.Id) }
	return calstore.Revoke(ctx, a.cfg.Store, slices.DeleteFunc(grants, isOthers)...)
}
