package selfservice

import (
	"context"
	"errors"

	"github.com/quorumail/quorumail/protocol/jmap/jmapd"
	"github.com/quorumail/quorumail/protocol/web/access"
	"github.com/quorumail/quorumail/store"
)

// Passwords is the directory, which names accounts by their addresses.
type Passwords interface {
	SetPassword(ctx context.Context, address, password string) error
	// PasswordElsewhere tells whether an LDAP directory keeps the password, so that it cannot be set here.
	PasswordElsewhere(ctx context.Context, address string) (bool, error)
	AppPasswords(ctx context.Context, address string) ([]access.Grant, error)
	AddAppPassword(ctx context.Context, address, label string) (id, password string, err error)
	RemoveAppPassword(ctx context.Context, address, id string) error
}

type overview struct {
	access.Overview
	AppPasswords      []access.Grant `json:"appPasswords"`
	ThisSession       string         `json:"thisSession"`
	MinPasswordLength int            `json:"minPasswordLength"`
	PasswordElsewhere bool           `json:"passwordElsewhere,omitempty"`
	AccessPaths       []AccessPath   `json:"accessPaths"`

	Recovery access.RecoveryStatus `json:"recovery"`
}

func (s Service) overview(ctx context.Context, u jmapd.User, _ *inAccount) (o overview, err error) {
	o.ThisSession, o.MinPasswordLength = u.Session, s.MinPasswordLength()
	if o.Overview, err = s.Access.Overview(ctx, u.Account); err == nil {
		o.AppPasswords, err = s.Passwords.AppPasswords(ctx, u.Address)
	}
	if err == nil {
		o.PasswordElsewhere, err = s.Passwords.PasswordElsewhere(ctx, u.Address)
	}
	if err == nil {
		o.Recovery, err = s.Access.RecoveryStatus(ctx, u.Account)
	}
	if o.AccessPaths = []AccessPath{}; err == nil && s.AccessPaths != nil {
		o.AccessPaths, err = s.AccessPaths.ForOwner(ctx, u.Account)
	}
	return o, err
}

type withPassword struct {
	inAccount
	Password string `json:"password"`
}

func (s Service) confirmPassword(ctx context.Context, u jmapd.User, args *withPassword) (done, error) {
	return done{}, s.Access.Confirm(ctx, loginOf(u), u.Remote, args.Password)
}

// setPassword ends this session like all others: its cookie may be what was stolen.
func (s Service) setPassword(ctx context.Context, u jmapd.User, args *withPassword) (done, error) {
	return done{}, s.Access.Telling(ctx, loginOf(u), access.PasswordChanged, func(ctx context.Context) error {
		return s.Passwords.SetPassword(ctx, u.Address, args.Password)
	})
}

type withLabel struct {
	inAccount
	Label string `json:"label"`
}

// shownOnce is a new app password or token.
type shownOnce struct {
	ID     string `json:"id"`
	Secret string `json:"secret"`
}

func (s Service) addAppPassword(ctx context.Context, u jmapd.User, args *withLabel) (made shownOnce, err error) {
	err = s.Access.Telling(ctx, loginOf(u), access.ProgramAdded, func(ctx context.Context) (err error) {
		made.ID, made.Secret, err = s.Passwords.AddAppPassword(ctx, u.Address, args.Label)
		return err
	})
	return made, err
}

func (s Service) removeAppPassword(ctx context.Context, u jmapd.User, args *byID) (done, error) {
	err := s.Passwords.RemoveAppPassword(ctx, u.Address, args.ID)
	if errors.Is(err, store.ErrNotFound) { // the request may have been repeated
		err = nil
	}
	return done{}, err
}

func (s Service) addToken(ctx context.Context, u jmapd.User, args *withLabel) (made shownOnce, err error) {
	err = s.Access.Telling(ctx, loginOf(u), access.ProgramAdded, func(ctx context.Context) (err error) {
		made.ID, made.Secret, err = s.Access.AddToken(ctx, u.Account, args.Label)
		return err
	})
	return made, err
}

func (s Service) revoke(ctx context.Context, u jmapd.User, args *byID) (done, error) {
	return done{}, s.Access.Revoke(ctx, u.Account, args.ID)
}

func (s Service) endOtherSessions(ctx context.Context, u jmapd.User, _ *inAccount) (done, error) {
	return done{}, s.Access.EndSessions(ctx, u.Account, u.Session)
}
