package directory

import (
	"context"
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/web/access"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

var mustChangePassword = denied(i18n.Stored("directory.must-change-password",
	"the password must be changed in webmail before mail clients can use it"))

// SetTemporaryPassword is SetPassword for a password that the user must change at the next login.
// Until then, mail clients cannot log in with it.
func (d *Directory) SetTemporaryPassword(ctx context.Context, address, password string) error {
	a, err := d.find(ctx, address)
	if err == nil {
		_, err = d.setPassword(ctx, a, password, true)
	}
	return err
}

// setMustChange sets or clears the flag on the account's current password. The error is
// store.ErrConflict if the password was replaced in the meantime.
func (d *Directory) setMustChange(ctx context.Context, a *storepb.Account, on bool) error {
	l, err := d.lookUp(ctx, a.GetAddress())
	if err != nil || l == nil {
		return err
	}
	own := l.credential(passwordID)
	if own.GetMustChange() == on {
		return nil
	}
	if on {
		err = checkLocalPassword(a)
	} else if access.MustChange(a, own) {
		err = d.endBrowserSessions(ctx, a) // only the flag keeps them out, so they would return
	}
	if err != nil {
		return err
	}
	if own == nil {
		return i18n.Errorf(store.ErrInvalid, "directory.no-password", "%s has no password: set one first", a.GetAddress())
	}
	own = proto.CloneOf(own)
	own.MustChange = on
	_, err = d.propose(ctx, fmt.Sprintf("set whether %s must change the password", a.GetAddress()), func(cmd *storepb.Command) {
		cmd.Op = &storepb.Command_PutCredential{PutCredential: &storepb.PutCredential{Account: a.GetId(), Credential: own, Rehash: true}}
	})
	return err
}

// checkLocalPassword refuses an account whose password an LDAP directory manages.
func checkLocalPassword(a *storepb.Account) error {
	return keptElsewhere(i18n.New("directory.password-of", "the password of %s", a.GetAddress()), a.GetSource().GetDirectory())
}
