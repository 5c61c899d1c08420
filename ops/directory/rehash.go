package directory

import (
	"context"
	"errors"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/quorumail/quorumail/protocol/sasl"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// rehash updates the stored form of a password that a login has just verified. The login does not
// depend on it: what fails, or is skipped because other logins are waiting, is done at a later one.
func (d *Directory) rehash(ctx context.Context, l *login, used *storepb.Credential, password string) {
	if l.checkedByLDAP(used) || d.secrets.hasher.Waiting() > 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, d.cfg.Barrier)
	defer cancel()
	if sasl.IsImported(used.GetArgon2()) {
		if err := d.replaceHash(ctx, l.account, used, password); err != nil {
			d.secrets.log.Warn("failed to upgrade an imported password hash; will retry at the next login", "account", l.account.GetAddress(), "err", err)
		}
	} else if err := d.addVerifiers(ctx, l, used, password); err != nil {
		d.secrets.log.Warn("failed to upgrade a SCRAM verifier; will retry at the next login", "account", l.account.GetAddress(), "err", err)
	}
}

// checkedByLDAP reports whether c only stands in for a password that an LDAP directory checks. It
// must never get a verifier, because SCRAM logins would bypass the directory.
func (l *login) checkedByLDAP(c *storepb.Credential) bool {
	return l.account.GetSource() != nil && c.GetKind() != kindApp
}

// addVerifiers stores the SCRAM verifiers that a credential lacks.
func (d *Directory) addVerifiers(ctx context.Context, l *login, used *storepb.Credential, password string) (err error) {
	t := d.secrets.tuning.Load()
	if !t.severalVerifiers {
		return nil
	}
	wanted := t.wantedParams(withoutImported(l.credentials))
	if !slices.ContainsFunc(wanted, func(p scramParams) bool { return !hasVerifier(used, p) }) {
		return nil
	}
	if used.GetKind() == kindApp {
		password = sasl.CanonicalAppPassword(password)
	}
	cred := proto.CloneOf(used)
	if cred.Scram, err = d.secrets.completeVerifiers(ctx, password, used, wanted); err != nil {
		return err
	}
	return d.putRehashed(ctx, l.account, cred)
}

// putRehashed stores another form of the same password. It ends no session, and does nothing if the
// password was changed or removed in the meantime.
func (d *Directory) putRehashed(ctx context.Context, a *storepb.Account, cred *storepb.Credential) error {
	_, err := d.propose(ctx, "replace the hash of "+a.GetAddress(), func(cmd *storepb.Command) {
		cmd.Op = &storepb.Command_PutCredential{PutCredential: &storepb.PutCredential{Account: a.GetId(), Credential: cred, Rehash: true}}
	})
	if errors.Is(err, store.ErrConflict) {
		return nil
	}
	return err
}
