package directory

import (
	"context"
	"slices"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/protocol/web/access"
	"github.com/quorumail/quorumail/store"
)

// RegisterAccess serves the methods about sessions, tokens and second factors. Each answers with what the account had before.
func (d *Directory) RegisterAccess(s *admin.Server, k *access.Keeper) {
	d.registerTokens(s, k)
	admin.Handle(s, "account.access", func(ctx context.Context, r admin.AccountRequest) (admin.Access, error) {
		_, had, err := d.accessTo(ctx, k, r.Address)
		return had, err
	})
	admin.Handle(s, "account.second-factor.reset", func(ctx context.Context, r admin.AccountRequest) (admin.Access, error) {
		owner, had, err := d.accessTo(ctx, k, r.Address)
		if err != nil {
			return had, err
		}
		if had.SecondFactors.Required && admin.CallerOf(ctx).Account == owner.Account { // it would restart their own grace period
			return had, access.ErrFactorRequired
		}
		return had, k.ResetFactors(ctx, owner)
	})
	admin.Handle(s, "account.session.end", func(ctx context.Context, r admin.AccountRequest) (admin.Access, error) {
		owner, had, err := d.accessTo(ctx, k, r.Address)
		if err != nil {
			return had, err
		}
		ids := each(had.Sessions, func(s admin.Session) string { return s.ID })
		if r.ID == "" {
			return had, k.Revoke(ctx, owner.Account, ids...)
		}
		if !slices.Contains(ids, r.ID) {
			return had, i18n.Errorf(store.ErrNotFound, "directory.no-session",
				"session or token %s of %s does not exist", r.ID, owner.Address)
		}
		return had, k.Revoke(ctx, owner.Account, r.ID)
	})
}

func (d *Directory) accessTo(ctx context.Context, k *access.Keeper, address string) (access.Login, admin.Access, error) {
	a, err := d.find(ctx, address)
	if err != nil {
		return access.Login{}, admin.Access{}, err
	}
	owner := access.Login{Account: store.AccountID(a.GetId()), Address: a.GetAddress()}
	o, err := k.Overview(ctx, owner.Account)
	factors := admin.SecondFactors{App: o.TOTP, Passkeys: each(o.Passkeys, func(p access.Passkey) string { return p.Label }), RecoveryCodes: o.RecoveryCodes,
		Required: o.FactorRequired}
	return owner, admin.Access{Sessions: append(adminSessions("browser", o.Sessions), adminSessions("token", o.Tokens)...), SecondFactors: factors}, err
}

func adminSessions(kind string, list []access.Grant) []admin.Session {
	return each(list, func(g access.Grant) admin.Session {
		s := admin.Session{ID: g.ID, Kind: kind, Label: g.Label, Created: g.Created, LastUsed: g.LastUsed, From: string(g.From.AppendTo(nil))}
		if g.SendOnly {
			s.Kind = "send_token"
		}
		return s
	})
}
