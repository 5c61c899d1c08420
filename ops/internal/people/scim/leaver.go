package scim

import (
	"context"
	"errors"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/authority"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// coveringRoles returns the context in which to suspend an account or store its profile, and to do
// nothing else. A token covers no role, but these changes give it no access. So if the account has
// roles, and all lie within the token's domains, the caller gets the scope of the site.
func (s *Service) coveringRoles(ctx context.Context, a *storepb.Account) (context.Context, error) {
	caller := admin.CallerOf(ctx)
	within := func(role *admin.Scope) bool { return role == nil || admin.Scope{Domains: caller.Domains}.Covers(*role) }
	err := s.read(ctx, func(v *state.View) error {
		role, roleErr := authority.RoleOf(v, store.AccountID(a.Id))
		auditor, err := authority.AuditorOf(v, store.AccountID(a.Id))
		if err = errors.Join(roleErr, err); err == nil && (role != nil || auditor != nil) && within(role) && within(auditor) {
			caller.Scope = admin.Scope{Site: true}
		}
		return err
	})
	return admin.WithCaller(ctx, caller), err
}

// protectProfile refuses a profile for an account with a role outside the token's domains.
func (s *Service) protectProfile(ctx context.Context, a *storepb.Account) error {
	ctx, err := s.coveringRoles(ctx, a)
	if err != nil {
		return err
	}
	return s.protect(ctx, "account.set", a.Address)
}
