package directory

import (
	"context"
	"fmt"

	"github.com/quorumail/quorumail/protocol/web/access"
)

// LoginPasswords returns the directory as it stores the passwords that users choose during a login.
func (d *Directory) LoginPasswords() access.Passwords { return loginPasswords{d} }

type loginPasswords struct{ d *Directory }

// MinLength implements access.Passwords.
func (p loginPasswords) MinLength() int { return p.d.secrets.tuning.Load().minPassword }

// Check implements access.Passwords.
func (p loginPasswords) Check(ctx context.Context, who access.Login, password string) error {
	l, err := p.find(ctx, who)
	if err != nil {
		return err
	}
	if err := p.d.newPassword(password); err != nil {
		return err
	}
	own := l.credential(passwordID)
	if !access.MustChange(l.account, own) {
		return nil
	}
	same, err := p.d.secrets.hasher.Verify(ctx, own.GetArgon2(), password)
	switch {
	case err != nil:
		return fmt.Errorf("compare the new password with the current one: %w", unavailable(err))
	case same:
		return access.ErrSamePassword
	}
	return nil
}

// Set implements access.Passwords.
func (p loginPasswords) Set(ctx context.Context, who access.Login, password string) (stamp string, err error) {
	l, err := p.find(ctx, who)
	if err != nil {
		return "", err
	}
	cred, err := p.d.setPassword(ctx, l.account, password, false)
	return access.Stamp(cred), err
}

// find returns access.ErrExpired if the login's address no longer belongs to its account.
func (p loginPasswords) find(ctx context.Context, who access.Login) (*login, error) {
	l, err := p.d.lookUp(ctx, who.Address)
	if err == nil && (l == nil || l.account.GetId() != uint64(who.Account)) {
		return nil, access.ErrExpired
	}
	return l, err
}
