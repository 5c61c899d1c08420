package access

import (
	"cmp"
	"context"
	"errors"
	"net/netip"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// Login is who sent a request, and by what right.
type Login struct {
	Account store.AccountID
	Address string // canonical
	Stamp   string // of the password that it rests on; "" for a token
	Session string // the id of a browser's session, or ""
	Token   string // the id of a token, or ""
}

// Client is where a login comes from.
type Client struct {
	Remote   netip.Addr
	Agent    string // the header User-Agent
	Host     string // the header Host, to whose name passkeys are bound
	Remember bool   // the session is to outlast the browser
}

// Step is how far a login has come: there is either a Cookie, or a Ticket to bring back with one of the Factors.
type Step struct {
	Address string   `json:"address"`
	Cookie  string   `json:"-"`
	Ticket  string   `json:"ticket,omitempty"`
	Factors []string `json:"factors,omitempty"` // "passkey", "totp", "recovery"
}

// Stamp stands for a password as it is stored now, and says nothing about it. It changes even if the same password is set again,
// but not when an imported hash is replaced by ours.
func Stamp(c *storepb.Credential) string { return hash(cmp.Or(c.GetStamp(), c.GetArgon2())) }

// LogIn is the first step of a browser's login, and without a second factor the last.
func (k *Keeper) LogIn(ctx context.Context, c Client, user, password string) (step Step, err error) {
	l, err := k.cfg.Directory.OwnPassword(ctx, c.Remote, user, password)
	if err != nil {
		return Step{}, err
	}
	err = k.change(ctx, func(v *state.View) ([]record.Change, error) {
		f, err := loadFactors(v, l.Account)
		if err != nil {
			return nil, err
		}
		if f.on() {
			step = Step{Address: l.Address, Factors: f.kinds()}
			step.Ticket, err = k.issue(v, ticket{For: forSecondFactor, Login: l})
			return nil, err
		}
		var changes []record.Change
		step, changes, err = k.openSession(v, l, c)
		return append(changes, f.save()), err // conflicts if two-factor authentication is being enabled
	})
	return step, err
}

// ByPassword checks what a program sent by Basic authentication.
func (k *Keeper) ByPassword(ctx context.Context, remote netip.Addr, user, password string) (Login, error) {
	return k.cfg.Directory.ProgramPassword(ctx, remote, user, password)
}

// Credential names what was logged in with, the same at each node. It is no secret.
func (l Login) Credential() string {
	switch {
	case l.Session != "":
		return string(sessions) + ":" + l.Session
	case l.Token != "":
		return string(tokens) + ":" + l.Token
	}
	return l.Stamp
}

// Check tells whether a login's Credential is still good, as far as this node knows: store.ErrDenied if not. It is for what outlasts a request.
func (k *Keeper) Check(account store.AccountID, credential string) error {
	v := k.cfg.Store.View()
	defer v.Close()
	if kind, id, ok := strings.Cut(credential, ":"); ok {
		_, _, err := k.admit(v, grantKind(kind), account, id)
		return err
	}
	return checkProgram(v, Login{Account: account, Stamp: credential})
}

func checkProgram(v *state.View, l Login) error {
	own, err := owner(v, l.Account)
	if err != nil {
		return err
	}
	if l.Stamp == own.Stamp {
		if on, err := HasSecondFactor(v, l.Account); err != nil || !on {
			return err
		}
		return denied("the account now requires two-factor authentication")
	}
	credentials, err := v.Credentials(l.Account)
	if err == nil && !slices.ContainsFunc(credentials, func(c *storepb.Credential) bool { return Stamp(c) == l.Stamp }) {
		return denied("the password was changed or removed")
	}
	return err
}

// owner is the login that the account's own password gives now; store.ErrDenied if nobody may log in to it.
func owner(v *state.View, id store.AccountID) (Login, error) {
	a, err := v.Account(id)
	if errors.Is(err, store.ErrNotFound) || a.GetSuspended() {
		return Login{}, denied("the account is suspended or was removed")
	}
	if err != nil {
		return Login{}, err
	}
	if a.GetSource().GetState() != "" { // such as a shared mailbox, which is not suspended
		return Login{}, denied("the account's LDAP directory allows no login")
	}
	credentials, err := v.Credentials(id)
	if err != nil {
		return Login{}, err
	}
	for _, c := range credentials {
		if c.GetKind() == "password" {
			return Login{Account: id, Address: a.GetAddress(), Stamp: Stamp(c)}, nil
		}
	}
	return Login{}, denied("the account has no password")
}
