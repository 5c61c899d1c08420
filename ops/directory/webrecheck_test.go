package directory

import (
	"context"
	"errors"
	"testing"

	"github.com/quorumail/quorumail/protocol/web/access"
	"github.com/quorumail/quorumail/store"
)

// An intruder's request is still in flight when their session is ended.
func TestEndedSessionCreatesNoCredential(t *testing.T) {
	s := newWebSite(t)
	k, passwords := s.nodes[0].keeper, s.nodes[0].SelfService()
	for name, create := range map[string]func(context.Context, access.Login) error{
		"password": func(ctx context.Context, _ access.Login) error {
			return passwords.SetPassword(ctx, mai, "the intruder's password")
		},
		"app password": func(ctx context.Context, _ access.Login) error {
			_, _, err := passwords.AddAppPassword(ctx, mai, "phone")
			return err
		},
		"token": func(ctx context.Context, l access.Login) error {
			_, _, err := k.AddToken(ctx, l.Account, "robot")
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			must(t, s.nodes[0].SetPassword(t.Context(), mai, maisPassword))
			step, err := k.LogIn(t.Context(), access.Client{}, mai, maisPassword)
			must(t, err)
			l, err := k.ByCookie(t.Context(), access.Client{}.Remote, step.Cookie)
			must(t, err)
			err = k.Telling(t.Context(), l, access.ProgramAdded, func(ctx context.Context) error {
				must(t, k.LogOut(t.Context(), step.Cookie))
				return create(ctx, l)
			})
			if !errors.Is(err, store.ErrDenied) {
				t.Errorf("got %v, want a refusal", err)
			}
		})
	}
}
