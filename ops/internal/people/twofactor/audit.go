package twofactor

import (
	"context"
	"maps"
	"slices"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/protocol/web/access"
)

// maxAuditedAddresses bounds the accounts that one entry of the audit log names.
const maxAuditedAddresses = 20

// noteLapses logs each account whose grace period has ended, and audits them by domain.
func (s *Service) noteLapses(ctx context.Context, changed []standing) {
	byDomain := map[string][]string{}
	for _, st := range changed {
		if domain := admin.DomainOf(st.address); st.lapses() {
			s.Logger.Info("grace period for two-factor authentication has ended", "pkg", "twofactor", "account", st.address)
			byDomain[domain] = append(byDomain[domain], st.address)
		}
	}
	for _, domain := range slices.Sorted(maps.Keys(byDomain)) {
		addresses := byDomain[domain]
		s.audit(ctx, admin.Call{Caller: admin.Caller{Name: "two-factor requirement", Via: admin.ViaLocal, Scope: admin.Scope{Site: true}},
			Method: admin.Method{Name: "two-factor.enforce"}, Subject: domain,
			Details: map[string]any{"count": len(addresses), "addresses": addresses[:min(len(addresses), maxAuditedAddresses)]}})
	}
}

// NoteEvent audits a new second factor of an account that is required to have one.
func (s *Service) NoteEvent(ctx context.Context, l access.Login, e access.Event) {
	if o, err := access.Obligations.Local(s.Store, l.Account, ""); e != access.FactorAdded || err == nil && !o.Value.Required {
		return
	}
	user := admin.Caller{Name: l.Address, Via: admin.ViaSession, Account: l.Account, Scope: admin.Scope{Domains: []string{admin.DomainOf(l.Address)}}}
	s.audit(ctx, admin.Call{Caller: user, Method: admin.Method{Name: "two-factor.enrol"}, Subject: l.Address})
}

// audit records what has already happened.
func (s *Service) audit(ctx context.Context, c admin.Call) {
	if err := s.Audit(ctx, c, func() error { return nil }); err != nil {
		s.Logger.Warn("failed to write to the audit log", "pkg", "twofactor", "method", c.Method.Name, "subject", c.Subject, "err", err)
	}
}
