package directory

import (
	"context"
	"errors"
	"fmt"
	"net/netip"

	"github.com/quorumail/quorumail/ops/seal"
	"github.com/quorumail/quorumail/protocol/web/access"
	"github.com/quorumail/quorumail/protocol/web/selfservice"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// WebAuth is the directory as the HTTPS server asks it.
func (d *Directory) WebAuth() access.Directory { return webAuth{d} }

type webAuth struct{ d *Directory }

// OwnPassword implements access.Directory. An app password would be a way around the second factor.
func (a webAuth) OwnPassword(ctx context.Context, remote netip.Addr, user, password string) (access.Login, error) {
	return a.logIn(ctx, Origin{remote, "web"}, user, password, func(l *login, used *storepb.Credential) (Identity, error) {
		if used.GetKind() != kindPassword {
			return Identity{}, needsOwnPassword
		}
		return l.identity(used)
	})
}

// ProgramPassword implements access.Directory.
func (a webAuth) ProgramPassword(ctx context.Context, remote netip.Addr, user, password string) (access.Login, error) {
	return a.logIn(ctx, Origin{remote, access.Protocol(ctx)}, user, password, (*login).admitProgram)
}

// logIn takes the stamp from the very credential that was checked, which may be replaced a moment later.
func (a webAuth) logIn(ctx context.Context, from Origin, user, password string, admit admission) (access.Login, error) {
	var stamp string
	id, err := a.d.authenticate(ctx, from, user, password, func(l *login, used *storepb.Credential) (Identity, error) {
		stamp = access.Stamp(used)
		return admit(l, used)
	})
	return access.Login{Account: id.Account, Address: id.Address, Stamp: stamp}, err
}

// TrySecondFactor implements access.Directory. Codes have a count of their own: that of passwords is cleared by the right one, which their guesser has.
func (a webAuth) TrySecondFactor(remote netip.Addr, address string, check func() error) error {
	_, err := a.d.attemptAs("code\x00"+address, Origin{remote, "web"}, address, "", func() (Identity, error) {
		err := check()
		if errors.Is(err, store.ErrDenied) {
			err = fmt.Errorf("%w: %w", wrongCode, err)
		}
		return Identity{}, err
	})
	return err
}

// SelfService is the directory as people change their own passwords in it.
func (d *Directory) SelfService() selfservice.Passwords { return ownPasswords{d} }

type ownPasswords struct{ *Directory }

// AppPasswords implements selfservice.Passwords.
func (p ownPasswords) AppPasswords(ctx context.Context, address string) ([]access.Grant, error) {
	info, err := p.Account(ctx, address)
	return each(info.AppPasswords, func(a AppPassword) access.Grant { return access.Grant{ID: a.ID, Label: a.Label, Created: a.Created} }), err
}

// AddAppPassword implements selfservice.Passwords.
func (p ownPasswords) AddAppPassword(ctx context.Context, address, label string) (id, password string, err error) {
	made, err := p.Directory.AddAppPassword(ctx, address, label)
	return made.ID, made.Password, err
}

// endAccess ends what must not return when a suspension is lifted or a removal is undone.
func (d *Directory) endAccess(ctx context.Context, a *storepb.Account, removing bool) error {
	if d.cfg.EndAccess != nil {
		return d.cfg.EndAccess(ctx, a, removing)
	}
	return d.endBrowserSessions(ctx, a)
}

func (d *Directory) endBrowserSessions(ctx context.Context, a *storepb.Account) error {
	op := &storepb.ChangeMemos{}
	err := d.local(func(v *state.View) error { return access.RemoveSessions(v, op, store.AccountID(a.GetId()), "") })
	if err != nil || len(op.Changes) == 0 {
		return err
	}
	_, err = d.propose(ctx, "end the sessions of "+a.GetAddress(), func(c *storepb.Command) { c.Op = &storepb.Command_ChangeMemos{ChangeMemos: op} })
	return err
}

// SealedTOTP lists the secrets of all authenticator apps.
func SealedTOTP(v *state.View) (secrets []seal.Secret, err error) {
	err = eachAccount(v, func(a *storepb.Account) error {
		name, sealed, err := access.SealedTOTP(v, store.AccountID(a.GetId()))
		if sealed != nil {
			secrets = append(secrets, seal.Secret{What: "the authenticator app of " + a.GetAddress(), Name: name, Sealed: sealed})
		}
		return err
	})
	return secrets, err
}
