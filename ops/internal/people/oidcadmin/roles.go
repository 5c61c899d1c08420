package oidcadmin

import (
	"context"
	"slices"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/authority"
	"github.com/quorumail/quorumail/protocol/web/oidc"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// groupsValidFor is how long the groups of a login count, unless sessions last longer. Without a
// limit, a user who has left a group and never logs in again would keep their admin tokens.
const groupsValidFor = 7 * 24 * time.Hour

// scopeOf returns the role that a rule grants, and false if the rule names none.
func scopeOf(p *oidc.Provider, rule oidc.RoleRule) (admin.Scope, bool) {
	switch rule.Role {
	case admin.OIDCSiteAdmin, admin.OIDCSiteHelpdesk:
		return admin.Scope{Site: true, Helpdesk: rule.Role == admin.OIDCSiteHelpdesk}, len(rule.Domains) == 0
	case admin.OIDCDomainAdmin, admin.OIDCHelpdesk:
		if len(rule.Domains) == 0 {
			rule.Domains = p.Domains
		}
		return admin.Scope{Domains: rule.Domains, Helpdesk: rule.Role == admin.OIDCHelpdesk}, true
	}
	return admin.Scope{}, false
}

// reach returns the rights that the provider's operator is trusted with.
func reach(p *oidc.Provider) admin.Scope {
	if p.SiteWide {
		return admin.Scope{Site: true}
	}
	return admin.Scope{Domains: p.Domains}
}

func applyRoles(v *state.View, p *oidc.Provider, rules *[]admin.OIDCRoleRule) (err error) {
	if rules != nil {
		if err := checkLength("roles", len(*rules)); err != nil {
			return err
		}
		p.Roles = nil
		for _, rule := range *rules {
			if rule.Domains, err = localDomains(v, rule.Domains); err != nil {
				return err
			}
			p.Roles = append(p.Roles, oidc.RoleRule(rule))
		}
	}
	for _, rule := range p.Roles {
		if err := checkTexts("group", rule.Group); err != nil {
			return err
		}
		if role, ok := scopeOf(p, rule); !ok {
			return i18n.Errorf(store.ErrInvalid, "oidc.bad-role", "the role of group %s must be admin or helpdesk, or site-admin or site-helpdesk without domains", rule.Group)
		} else if !reach(p).Covers(role) {
			return i18n.Errorf(store.ErrInvalid, "oidc.role-too-wide", "the role of group %s reaches beyond the provider's domains: only a site-wide provider can grant it", rule.Group)
		}
	}
	return nil
}

// roleFor returns the role that a binding's groups map to, or nil. An account has one role, so the
// domains of equal roles are joined, and an administrator's role replaces a helpdesk role.
func (s *Service) roleFor(p *oidc.Provider, b oidc.Binding) (role *admin.Scope) {
	if !b.ActiveAt(p) || s.Now().Sub(b.LastLogin) > max(groupsValidFor, p.SessionLifetime()) {
		return nil
	}
	for _, rule := range p.Roles {
		granted, _ := scopeOf(p, rule)
		switch {
		case !slices.Contains(b.Groups, rule.Group):
		case role == nil || role.Helpdesk && !granted.Helpdesk:
			role = &granted
		case role.Helpdesk != granted.Helpdesk:
		case role.Site || granted.Site:
			role.Site, role.Domains = true, nil
		default:
			role.Domains = slices.Compact(slices.Sorted(slices.Values(slices.Concat(role.Domains, granted.Domains))))
		}
	}
	return role
}

// roleUpdate is what brings an account's role in line with its binding.
type roleUpdate struct {
	provider *oidc.Provider // nil: the account's domain has none
	role     *admin.Scope   // nil: the role is withdrawn
	changes  []record.Change
}

func (s *Service) planRole(v *state.View, a *storepb.Account) (u roleUpdate, err error) {
	binding, p, err := oidc.BindingOf(v, a)
	if err != nil {
		return u, err
	}
	u.provider, u.role = p, s.roleFor(p, binding.Value)
	u.changes, err = authority.MapRole(v, store.AccountID(a.Id), u.role)
	return u, err
}

// SyncRole implements oidc.Accounts. It checks again after a change, in case the binding or the
// provider changed meanwhile.
func (s *Service) SyncRole(ctx context.Context, account store.AccountID) error {
	return record.Retry(ctx, func() error {
		var a *storepb.Account
		var u roleUpdate
		err := s.read(ctx, func(v *state.View) (err error) {
			if a, err = v.Account(account); err == nil {
				u, err = s.planRole(v, a)
			}
			return err
		})
		if err != nil || len(u.changes) == 0 {
			return store.IgnoreNotFound(err)
		}
		method, details := "role.remove", map[string]any(nil)
		if u.role != nil {
			method, details = "role.set", roleDetails(*u.role)
		}
		if err := s.audit(ctx, u.provider, method, a.Address, details, func() error {
			_, err := record.Commit(ctx, s.Store, u.changes...)
			return err
		}); err != nil {
			return err
		}
		return store.ErrConflict // makes Retry check again
	})
}

// roleDetails returns the fields that the audit log has for role.set.
func roleDetails(role admin.Scope) map[string]any {
	details := map[string]any{"domains": role.Domains}
	if role.Site {
		details = map[string]any{"site": true}
	}
	if role.Helpdesk {
		details["helpdesk"] = true
	}
	return details
}
