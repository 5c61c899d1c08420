package accesspath

import (
	"context"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/admin"
)

// Register serves the admin method "account.secure".
func (l *List) Register(s *admin.Server) {
	s.Describe(admin.Method{Name: "account.secure", Summary: "Revoke all access to a compromised account", Effect: admin.Changes, Who: admin.DomainAdmins, Subject: "address"})
	admin.HandleLong(s, "account.secure", l.secure)
}

// secure continues when the caller hangs up. It creates no credential, so it gives the caller no
// access.
func (l *List) secure(ctx context.Context, r admin.SecureRequest) (admin.Secured, error) {
	account, err := l.Directory.Account(ctx, r.Address)
	if err != nil {
		return admin.Secured{}, err
	}
	ended, err := l.endAll(context.WithoutCancel(ctx), account.ID, kinds(l.Reaches))
	if err != nil {
		return admin.Secured{}, i18n.Errorf(nil, "node.partly-secured", "%s is only partly secured, so run the command again: %w", account.Address, err)
	}
	return admin.Secured{Address: account.Address, Ended: append([]path{}, ended...), Directory: account.Source.GetDirectory(),
		Suspended: account.Suspended || account.Source != nil}, nil
}
