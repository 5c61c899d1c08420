package accesspath

import (
	"context"
	"fmt"
	"slices"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/authority"
	"github.com/quorumail/quorumail/ops/directory"
	"github.com/quorumail/quorumail/ops/internal/people/reach"
	"github.com/quorumail/quorumail/protocol/web/access"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

func idOf(a *storepb.Account) store.AccountID { return store.AccountID(a.Id) }

func findPassword(v *state.View, a *storepb.Account) ([]path, error) {
	switch {
	case a.Source == nil:
		return findCredentials(v, a, "password")
	case a.Source.SuspendedHere:
		return nil, nil
	}
	return []path{{Name: "in the directory " + a.Source.Directory}}, nil
}

// endPassword suspends an LDAP account, whose password only its directory can change.
func (l *List) endPassword(ctx context.Context, a *storepb.Account, p path) error {
	if a.Source != nil {
		return l.Directory.SetAccount(ctx, a.Address, directory.AccountChange{Suspended: new(true)})
	}
	return l.removeCredential(ctx, a, p)
}

func findAppPasswords(v *state.View, a *storepb.Account) ([]path, error) {
	return findCredentials(v, a, "app")
}

func findCredentials(v *state.View, a *storepb.Account, kind string) (paths []path, err error) {
	credentials, err := v.Credentials(idOf(a))
	for _, c := range credentials {
		if c.Kind == kind {
			paths = append(paths, path{ID: c.Id, Name: c.Label})
		}
	}
	return paths, err
}

func (l *List) removeCredential(ctx context.Context, a *storepb.Account, p path) error {
	_, err := l.Store.Propose(ctx, func(c *storepb.Command) {
		c.Op = &storepb.Command_RemoveCredential{RemoveCredential: &storepb.RemoveCredential{Account: a.Id, Id: p.ID}}
	})
	return err
}

func findSessions(v *state.View, a *storepb.Account) ([]path, error) {
	o, err := access.Stored(v, idOf(a))
	return reach.Paths(o.Sessions, grantPath), err
}

func findTokens(v *state.View, a *storepb.Account) ([]path, error) {
	o, err := access.Stored(v, idOf(a))
	return reach.Paths(slices.DeleteFunc(o.Tokens, func(g access.Grant) bool { return g.SendOnly }), grantPath), err
}

func findSendTokens(v *state.View, a *storepb.Account) ([]path, error) {
	o, err := access.Stored(v, idOf(a))
	return reach.Paths(slices.DeleteFunc(o.Tokens, func(g access.Grant) bool { return !g.SendOnly }), grantPath), err
}

func grantPath(g access.Grant) path {
	p := path{ID: g.ID, Name: g.Label}
	if g.From.IsValid() {
		p.To = []string{g.From.String()}
	}
	return p
}

func (l *List) revokeGrant(ctx context.Context, a *storepb.Account, p path) error {
	return l.Access.Revoke(ctx, idOf(a), p.ID)
}

func findAdminTokens(v *state.View, a *storepb.Account) ([]path, error) {
	tokens, err := authority.TokensOf(v, idOf(a))
	return reach.Paths(tokens, func(t admin.Token) path { return path{ID: t.ID, Name: t.Name} }), err
}

func (l *List) revokeAdminToken(ctx context.Context, a *storepb.Account, p path) error {
	return authority.RevokeTokenOf(ctx, l.Store, idOf(a), p.ID)
}

func findPasskeys(v *state.View, a *storepb.Account) ([]path, error) {
	o, err := access.Stored(v, idOf(a))
	return reach.Paths(o.Passkeys, func(p access.Passkey) path { return path{ID: p.ID, Name: p.Label} }), err
}

func findAuthenticatorApp(v *state.View, a *storepb.Account) ([]path, error) {
	if o, err := access.Stored(v, idOf(a)); err != nil || !o.TOTP {
		return nil, err
	}
	return []path{{}}, nil
}

func findRecoveryCodes(v *state.View, a *storepb.Account) ([]path, error) {
	o, err := access.Stored(v, idOf(a))
	if err != nil || o.RecoveryCodes == 0 {
		return nil, err
	}
	return []path{{Name: fmt.Sprint(o.RecoveryCodes, " unused")}}, nil
}

// resetFactors removes all 2FA methods at once, for they share one record.
func (l *List) resetFactors(ctx context.Context, a *storepb.Account, _ path) error {
	return l.Access.ResetFactors(ctx, access.Login{Account: idOf(a), Address: a.Address})
}

// findResetLinks returns one path for all password reset links of the account.
func findResetLinks(v *state.View, a *storepb.Account) ([]path, error) {
	if exist, err := access.HasResetLinks(v, idOf(a)); err != nil || !exist {
		return nil, err
	}
	return []path{{}}, nil
}

func (l *List) revokeResetLinks(ctx context.Context, a *storepb.Account, _ path) error {
	return l.Access.RevokeResetLinks(ctx, idOf(a))
}
