package authority

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

const (
	roleKind   = "admin-role"
	maxDomains = 200 // of a role or a token
)

func (a *Authority) registerRoles(s *admin.Server) {
	s.Describe([]admin.Method{
		{Name: "role.list", Summary: "List the administrators", Effect: admin.Reads, Who: admin.SiteAdmins},
		{Name: "role.set", Summary: "Make an account an administrator", Effect: admin.Changes, Who: admin.SiteAdmins, Subject: "address", Logged: "site domains", Needs: admin.JustLoggedIn},
		{Name: "role.remove", Summary: "Take a role away", Effect: admin.Changes, Who: admin.SiteAdmins, Subject: "address"},
	}...)
	admin.Handle(s, "role.list", a.listRoles)
	admin.Handle(s, "role.set", a.setRole)
	admin.Handle(s, "role.remove", a.removeRole)
}

// RoleOf is nil for an account that administers nothing.
func RoleOf(v *state.View, account store.AccountID) (*admin.Scope, error) {
	m, err := v.Memo(account, roleKind, nil)
	if err != nil || m == nil {
		return nil, err
	}
	role := &admin.Scope{}
	return role, json.Unmarshal(m.Value, role)
}

// Roles lists the administrators.
func Roles(v *state.View) ([]admin.Role, error) {
	roles := []admin.Role{}
	var failed error
	err := v.Accounts(0, func(account *storepb.Account) bool {
		var role *admin.Scope
		if role, failed = RoleOf(v, store.AccountID(account.Id)); role != nil {
			roles = append(roles, admin.Role{Address: account.Address, Site: role.Site, Domains: role.Domains})
		}
		return failed == nil
	})
	return roles, errors.Join(err, failed)
}

// Administrators lists the roles, followed by the scopes of the tokens as roles without an address.
func Administrators(v *state.View) ([]admin.Role, error) {
	roles, err := Roles(v)
	if err != nil {
		return nil, err
	}
	tokens, err := tokensWhere(v, func(t token) bool { return !t.ReadOnly })
	for _, t := range tokens {
		roles = append(roles, admin.Role{Site: t.Site, Domains: t.Domains})
	}
	return roles, err
}

func (a *Authority) listRoles(ctx context.Context, _ admin.Empty) ([]admin.Role, error) {
	v, err := a.latest(ctx)
	if err != nil {
		return nil, err
	}
	defer v.Close()
	return Roles(v)
}

func (a *Authority) setRole(ctx context.Context, r admin.Role) (admin.Role, error) {
	if r.Site == (len(r.Domains) > 0) {
		return r, fmt.Errorf("a role is either of the whole site or of some domains: %w", store.ErrInvalid)
	}
	v, err := a.latest(ctx)
	if err != nil {
		return r, err
	}
	defer v.Close()
	account, err := accountAt(v, r.Address)
	if err != nil {
		return r, err
	}
	if r.Domains, err = knownDomains(v, r.Domains); err != nil {
		return r, err
	}
	role := admin.Scope{Site: r.Site, Domains: r.Domains}
	if !admin.CallerOf(ctx).Covers(role) {
		return r, admin.Denied("that role allows more than you may do")
	}
	value, err := json.Marshal(role)
	if err != nil {
		return r, err
	}
	r.Address = account.Address
	return r, a.changeRole(ctx, v, role, &storepb.MemoChange{Account: account.Id, Kind: roleKind, Value: value})
}

func (a *Authority) removeRole(ctx context.Context, r admin.Role) (none admin.Empty, err error) {
	v, err := a.latest(ctx)
	if err != nil {
		return none, err
	}
	defer v.Close()
	account, err := accountAt(v, r.Address)
	if err != nil {
		return none, err
	}
	role, err := RoleOf(v, store.AccountID(account.Id))
	if err != nil {
		return none, err
	}
	if role == nil {
		return none, fmt.Errorf("%s is no administrator: %w", account.Address, store.ErrNotFound)
	}
	return none, a.changeRole(ctx, v, admin.Scope{}, &storepb.MemoChange{Account: account.Id, Kind: roleKind, Remove: true})
}

// changeRole leaves an account only the tokens that its role covers both before and after, so that one which has lost its rights never gets them back.
func (a *Authority) changeRole(ctx context.Context, v *state.View, after admin.Scope, change *storepb.MemoChange) error {
	account := store.AccountID(change.Account)
	before, err := RoleOf(v, account)
	if err != nil {
		return err
	}
	tokens, err := tokensWhere(v, func(t token) bool {
		return t.Account == account && (before == nil || !before.Covers(t.Scope) || !after.Covers(t.Scope))
	})
	if err != nil {
		return err
	}
	changes := []*storepb.MemoChange{change}
	for _, t := range tokens {
		changes = append(changes, t.removal())
	}
	return a.change(ctx, changes...)
}

func accountAt(v *state.View, address string) (*storepb.Account, error) {
	parsed, err := smtp.ParseAddress(strings.TrimSpace(address))
	if err != nil {
		return nil, fmt.Errorf("address %q: %w: %w", address, err, store.ErrInvalid)
	}
	account, err := v.AccountByAddress(parsed.Canonical())
	if err != nil {
		return nil, fmt.Errorf("account %s: %w", address, err)
	}
	return account, nil
}

// knownDomains makes names canonical, and refuses one that the site does not have.
func knownDomains(v *state.View, names []string) (domains []string, err error) {
	if len(names) > maxDomains {
		return nil, fmt.Errorf("%d domains, at most %d: %w", len(names), maxDomains, store.ErrInvalid)
	}
	for _, name := range names {
		domain, err := smtp.ParseDomain(strings.TrimSpace(name))
		if err != nil {
			return nil, fmt.Errorf("domain %q: %w: %w", name, err, store.ErrInvalid)
		}
		if _, err := v.Domain(domain); err != nil {
			return nil, fmt.Errorf("domain %s: %w", name, err)
		}
		domains = append(domains, domain)
	}
	slices.Sort(domains)
	return slices.Compact(domains), nil
}
