package directory

import (
	"context"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/protocol/web/access"
	"github.com/quorumail/quorumail/store"
)

// registerTokens serves the method that creates an account's bearer tokens.
func (d *Directory) registerTokens(s *admin.Server, k *access.Keeper) {
	s.Describe(admin.Method{Name: "account.token.add", Summary: "Create an API token for an account",
		Effect: admin.Changes, Who: admin.DomainAdmins, Subject: "address", Logged: "label full_access"})
	admin.Handle(s, "account.token.add", func(ctx context.Context, r admin.AccountTokenRequest) (t admin.AccountToken, _ error) {
		a, err := d.find(ctx, r.Address)
		if err != nil {
			return t, err
		}
		add := k.AddSendToken
		if r.FullAccess {
			add = k.AddToken
		}
		t.ID, t.Secret, err = add(ctx, store.AccountID(a.GetId()), r.Label)
		return t, err
	})
}
