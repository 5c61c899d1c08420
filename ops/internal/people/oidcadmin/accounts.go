package oidcadmin

import (
	"context"
	"crypto/rand"
	"errors"
	"strings"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/authority"
	"github.com/quorumail/quorumail/ops/directory"
	"github.com/quorumail/quorumail/protocol/web/oidc"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// Permit implements oidc.Accounts.
func (s *Service) Permit(v *state.View, p *oidc.Provider, a *storepb.Account) error {
	if p.SiteWide {
		return nil
	}
	if auditor, err := authority.AuditorOf(v, store.AccountID(a.Id)); err != nil {
		return err
	} else if auditor != nil {
		return store.Errorf(store.ErrDenied, "%s is an auditor, and provider %s is not site-wide", a.Address, p.Name)
	}
	role, err := authority.RoleOf(v, store.AccountID(a.Id))
	if err == nil && role != nil && !reach(p).Covers(*role) {
		return store.Errorf(store.ErrDenied, "%s has a role beyond the domains of provider %s, which is not site-wide", a.Address, p.Name)
	}
	return err
}

// Create implements oidc.Accounts. The state machine enforces the domain's quota.
func (s *Service) Create(ctx context.Context, p *oidc.Provider, address, name string) error {
	if err := s.protect(ctx, p, address); err != nil {
		return err
	}
	err := s.audit(ctx, p, "account.add", address, nil, func() error {
		_, err := s.Directory.CreateAccount(ctx, address, unknownPassword(), directory.AccountChange{Name: &name})
		return err
	})
	switch {
	case errors.Is(err, store.ErrExists):
		return store.ErrConflict // another login was faster
	case errors.Is(err, store.ErrOverQuota), errors.Is(err, store.ErrInvalid), errors.Is(err, store.ErrNotFound):
		return store.Errorf(store.ErrDenied, "failed to create %s at its first login: %s", address, err.Error())
	}
	return err
}

// Bind implements oidc.Accounts.
func (s *Service) Bind(ctx context.Context, p *oidc.Provider, a *storepb.Account, subject string, commit func() error) error {
	if err := s.protect(ctx, p, a.Address); err != nil {
		return err
	}
	return s.audit(ctx, p, "oidc.bind", a.Address, map[string]any{"issuer": p.Issuer, "subject": subject}, func() error {
		if err := s.ensurePassword(ctx, a); err != nil {
			return err
		}
		return commit()
	})
}

// ensurePassword gives an account without a password one that nobody knows. Sessions and tokens
// are tied to the password, so that a password reset ends them.
func (s *Service) ensurePassword(ctx context.Context, a *storepb.Account) error {
	var credentials []*storepb.Credential
	err := s.read(ctx, func(v *state.View) (err error) { credentials, err = v.Credentials(store.AccountID(a.Id)); return err })
	if err != nil || a.Source != nil || directory.OwnHash(credentials) != "" {
		return err
	}
	return s.Directory.SetPassword(ctx, a.Address, unknownPassword())
}

// unknownPassword returns a random password that satisfies any minimum length.
func unknownPassword() string { return strings.Repeat(rand.Text(), 5) }

// protect refuses an address that an administrator of the provider's domains could not take over.
func (s *Service) protect(ctx context.Context, p *oidc.Provider, address string) error {
	if p.SiteWide {
		return nil
	}
	err := s.server.Protect(admin.WithCaller(ctx, callerFor(p, "oidc.bind")), address)
	if errors.Is(err, store.ErrDenied) {
		return store.Errorf(store.ErrDenied, "provider %s is not site-wide: %w", p.Name, err)
	}
	return err
}

// callerFor returns the caller in whose name a provider acts. The provider may be nil.
func callerFor(p *oidc.Provider, method string) admin.Caller {
	if p == nil {
		return admin.Caller{Name: "single sign-on", Via: admin.ViaOIDC, Scope: admin.Scope{Site: true}, Method: method}
	}
	return admin.Caller{Name: "identity provider " + p.Name, Via: admin.ViaOIDC, Scope: reach(p), Method: method}
}

func (s *Service) audit(ctx context.Context, p *oidc.Provider, method, address string, details map[string]any, do func() error) error {
	call := admin.Call{Caller: callerFor(p, method), Method: admin.Method{Name: method, Effect: admin.Changes}, Subject: address, Details: details}
	return s.server.Audit(ctx, call, do)
}
