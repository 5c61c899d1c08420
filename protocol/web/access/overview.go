package access

import (
	"context"
	"errors"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
)

// Overview is what leads into an account besides its passwords. It has no secrets.
type Overview struct {
	Sessions      []Grant   `json:"sessions"`
	Tokens        []Grant   `json:"tokens"`
	Passkeys      []Passkey `json:"passkeys"`
	TOTP          bool      `json:"totp"`
	RecoveryCodes int       `json:"recoveryCodes"` // that are left
}

// Overview lists the sessions, tokens and second factors of an account.
func (k *Keeper) Overview(ctx context.Context, account store.AccountID) (Overview, error) {
	v, err := k.view(ctx)
	if err != nil {
		return Overview{}, err
	}
	defer v.Close()
	f, err := loadFactors(v, account)
	if err != nil {
		return Overview{}, err
	}
	o := Overview{Tokens: []Grant{}, Passkeys: []Passkey{}, TOTP: f.TOTP != nil, RecoveryCodes: len(f.RecoveryCodes)}
	for _, p := range f.Passkeys {
		o.Passkeys = append(o.Passkeys, p.Passkey)
	}
	if o.Sessions, err = k.liveSessions(v, account); err != nil {
		return Overview{}, err
	}
	list, err := tokens.list(v, account)
	for _, g := range list {
		o.Tokens = append(o.Tokens, g.Grant)
	}
	return o, err
}

func (k *Keeper) liveSessions(v *state.View, account store.AccountID) ([]Grant, error) {
	own, err := owner(v, account)
	if err != nil && !errors.Is(err, store.ErrDenied) { // a suspended account has no stamp, and so no sessions
		return nil, err
	}
	live := []Grant{}
	list, err := sessions.list(v, account)
	for _, g := range list {
		if !k.ended(g, own) {
			live = append(live, g.Grant)
		}
	}
	return live, err
}
