package access

import (
	"context"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
)

// Overview is what leads into an account besides its passwords. It has no secrets.
type Overview struct {
	Sessions       []Grant   `json:"sessions"`
	Tokens         []Grant   `json:"tokens"`
	Passkeys       []Passkey `json:"passkeys"`
	TOTP           bool      `json:"totp"`
	RecoveryCodes  int       `json:"recoveryCodes"`            // that are left
	FactorRequired bool      `json:"factorRequired,omitempty"` // the last factor cannot be removed
}

// Overview lists the sessions, tokens and second factors of an account.
func (k *Keeper) Overview(ctx context.Context, account store.AccountID) (Overview, error) {
	v, err := k.view(ctx)
	if err != nil {
		return Overview{}, err
	}
	defer v.Close()
	o, err := Stored(v, account)
	if err == nil {
		o.Sessions, err = k.liveSessions(v, account)
	}
	return o, err
}

// SessionMemos is the kind of the memos that hold browser sessions.
const SessionMemos = string(sessions)

// Stored is Overview as a view has it. It includes sessions that are not valid now, because lifting
// a suspension could make them valid again.
func Stored(v *state.View, account store.AccountID) (Overview, error) {
	f, err := loadFactors(v, account)
	if err != nil {
		return Overview{}, err
	}
	obligation, err := Obligations.Get(v, account, "")
	if err != nil {
		return Overview{}, err
	}
	o := Overview{FactorRequired: obligation.Value.Required, Passkeys: []Passkey{}, TOTP: f.TOTP != nil, RecoveryCodes: len(f.RecoveryCodes)}
	for _, p := range f.Passkeys {
		o.Passkeys = append(o.Passkeys, p.Passkey)
	}
	if o.Sessions, err = sessions.grants(v, account); err == nil {
		o.Tokens, err = allTokens(v, account)
	}
	return o, err
}

func (kind grantKind) grants(v *state.View, account store.AccountID) ([]Grant, error) {
	grants := []Grant{}
	list, err := kind.list(v, account)
	for _, g := range list {
		grants = append(grants, g.Grant)
	}
	return grants, err
}

func (k *Keeper) liveSessions(v *state.View, account store.AccountID) ([]Grant, error) {
	live := []Grant{}
	list, err := sessions.list(v, account)
	for _, g := range list {
		if ok, err := k.isLive(v, account, g); err != nil {
			return nil, err
		} else if ok {
			live = append(live, g.Grant)
		}
	}
	return live, err
}
