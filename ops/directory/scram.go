package directory

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/quorumail/quorumail/ops/directory/internal/loginname"
	"github.com/quorumail/quorumail/protocol/sasl"
	"github.com/quorumail/quorumail/store/storepb"
)

// SCRAMParameters returns the salt and iteration count of an account's verifiers. For an unknown
// user, or an account without verifiers, it invents values that are the same on every node.
// Errors wrap store.ErrUnavailable.
func (d *Directory) SCRAMParameters(ctx context.Context, user string) (salt []byte, iterations int, err error) {
	name := loginname.Canonical(user)
	l, err := d.lookUp(ctx, name)
	if err != nil {
		return nil, 0, fmt.Errorf("look up SCRAM keys: %w", unavailable(err))
	}
	if l != nil {
		if p, ok := activeParams(l.credentials); ok {
			return []byte(p.salt), p.iterations, nil
		}
	}
	if salt, iterations, err = d.fakeParameters(name); err != nil {
		return nil, 0, fmt.Errorf("look up SCRAM keys: %w", unavailable(err))
	}
	return salt, iterations, nil
}

func (d *Directory) fakeParameters(name string) (salt []byte, iterations int, err error) {
	key, err := d.saltKey()
	if err != nil {
		return nil, 0, err
	}
	// The position comes from a second keyed hash, so that a client cannot compute it from the salt.
	position := binary.BigEndian.Uint32(sasl.FakeSalt(key, "iterations\x00"+name))
	iterations, err = d.plausibleIterations(float64(position) / (1 << 32))
	return sasl.FakeSalt(key, name), iterations, err
}

func (d *Directory) saltKey() ([]byte, error) {
	if d.cfg.SaltKey == nil {
		return d.ownSaltKey, nil
	}
	return d.cfg.SaltKey()
}

// FinishSCRAM ends a login: proves tells whether the client showed that it knows the password of these keys. Errors are those of Authenticate;
// failures count as those of a password do.
func (d *Directory) FinishSCRAM(ctx context.Context, from Origin, user string, proves func(sasl.SCRAM) bool) (Identity, error) {
	name := loginname.Canonical(user)
	find := func(l *login) *storepb.Credential { return l.provenAppPassword(proves) }
	if id, done, err := d.pastThrottle(ctx, from, name, find, (*login).admitProgram); done {
		return id, err
	}
	return d.attempt(from, name, "", func() (Identity, error) {
		l, err := d.lookUp(ctx, name)
		switch {
		case err != nil:
			return Identity{}, err
		case l == nil:
			return Identity{}, d.notAnAccount(name)
		}
		for _, c := range l.credentials {
			if slices.ContainsFunc(verifiers(c), proves) {
				return l.admitProgram(c)
			}
		}
		active, ok := activeParams(l.credentials)
		switch {
		case l.account.Source != nil:
			return Identity{}, noSCRAMForSourced
		case !ok:
			return Identity{}, noSCRAMKeys
		case withoutVerifier(l.credentials, active) > 0:
			return Identity{}, wrongForSCRAM
		}
		return Identity{}, wrongPassword
	})
}

// provenAppPassword is the app password that the client knows; nil: none.
func (l *login) provenAppPassword(proves func(sasl.SCRAM) bool) *storepb.Credential {
	for _, c := range l.credentials {
		if c.GetKind() == kindApp && slices.ContainsFunc(verifiers(c), proves) {
			return c
		}
	}
	return nil
}

// newSaltKey is for a directory that was given none.
func newSaltKey() []byte { return []byte(rand.Text()) }
