package authority

import (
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

const maxDomains = 200 // of a role or a token

// roleTable has one record, with an empty key, for each account that is an administrator.
var roleTable = record.Table[admin.Scope]{Kind: "admin-role"}

func (a *Authority) registerRoles(s *admin.Server) {
	s.Describe([]admin.Method{
		{Name: "role.list", Summary: "List the administrators", Effect: admin.Reads, Who: admin.SiteAdmins},
		{Name: "role.set", Summary: "Make an account an administrator", Effect: admin.Changes, Who: admin.SiteAdmins, Subject: "address", Logged: "site domains", Needs: admin.JustLoggedIn},
		{Name: "role.remove", Summary: "Remove an account's administrator role", Effect: admin.Changes, Who: admin.SiteAdmins, Subject: "address"},
	}...)
	admin.Handle(s, "role.list", a.listRoles)
	admin.Handle(s, "role.set", a.setRole)
	admin.Handle(s, "role.remove", a.removeRole)
}

// RoleOf is nil for an account that administers nothing.
func RoleOf(v *state.View, account store.AccountID) (*admin.Scope, error) {
	row, err := roleTable.Get(v, account, "")
	if err != nil || !row.Exists() {
		return nil, err
	}
	return &row.Value, nil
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
		return r, i18n.Errorf(store.ErrInvalid, "authority.role-scope", "a role must cover either the whole site or a list of domains")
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
		return r, i18n.Errorf(store.ErrDenied, "authority.role-too-high", "you cannot grant a role with more rights than your own")
	}
	r.Address = account.Address
	return r, a.changeRole(ctx, v, store.AccountID(account.Id), &role)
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
		return none, i18n.Errorf(store.ErrNotFound, "authority.not-administrator", "%s is not an administrator", account.Address)
	}
	return none, a.changeRole(ctx, v, store.AccountID(account.Id), nil)
}

// changeRole sets an account's role, or removes it if role is nil. It revokes the tokens that the
// old and the new role do not both cover, so that a token never regains rights that it has lost.
func (a *Authority) changeRole(ctx context.Context, v *state.View, account store.AccountID, role *admin.Scope) error {
	after, change := admin.Scope{}, roleTable.Delete(account, "")
	if role != nil {
		after, change = *role, roleTable.Put(account, "", *role)
	}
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
	changes := []record.Change{change}
	for _, t := range tokens {
		changes = append(changes, t.removal())
	}
	return a.change(ctx, changes...)
}

func accountAt(v *state.View, address string) (*storepb.Account, error) {
	parsed, err := smtp.ParseAddress(strings.TrimSpace(address))
	if err != nil {
		return nil, i18n.Errorf(store.ErrInvalid, "api.bad-address", "%q is not a valid address: %w", address, err)
	}
	account, err := v.AccountByAddress(parsed.Canonical())
	if err != nil {
		return nil, admin.AccountError(address, err)
	}
	return account, nil
}

// knownDomains makes names canonical, and refuses one that the site does not have.
func knownDomains(v *state.View, names []string) (domains []string, err error) {
	if len(names) > maxDomains {
		return nil, i18n.Errorf(store.ErrInvalid, "authority.too-many-domains", "too many domains (%d): the limit is %d", len(names), maxDomains)
	}
	for _, name := range names {
		domain, err := smtp.ParseDomain(strings.TrimSpace(name))
		if err != nil {
			return nil, i18n.Errorf(store.ErrInvalid, "api.bad-domain", "%q is not a valid domain: %w", name, err)
		}
		if _, err := v.Domain(domain); err != nil {
			return nil, admin.DomainError(name, err)
		}
		domains = append(domains, domain)
	}
	slices.Sort(domains)
	return slices.Compact(domains), nil
}
