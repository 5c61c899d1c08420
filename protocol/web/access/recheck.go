package access

import (
	"context"

	"github.com/quorumail/quorumail/store/state"
)

type sessionCheckKey struct{}

// onBehalfOf marks ctx as that of a change which a browser session asked for.
func (k *Keeper) onBehalfOf(ctx context.Context, l Login) context.Context {
	if l.Session == "" {
		return ctx
	}
	return context.WithValue(ctx, sessionCheckKey{}, func(v *state.View) error {
		_, _, err := k.admit(v, sessions, l.Account, l.Session)
		return err
	})
}

// CheckSession returns store.ErrDenied if ctx is that of a change under Keeper.Telling, and the
// session that asked for it has ended in v. Call it just before proposing a new credential.
func CheckSession(ctx context.Context, v *state.View) error {
	if check, ok := ctx.Value(sessionCheckKey{}).(func(*state.View) error); ok {
		return check(v)
	}
	return nil
}
