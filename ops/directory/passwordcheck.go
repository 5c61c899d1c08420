package directory

import (
	"context"

	"github.com/quorumail/quorumail/internal/i18n"
)

// CheckNewPassword reports why SetPassword would refuse a password for an account, or nil.
func (d *Directory) CheckNewPassword(ctx context.Context, address, password string) error {
	a, err := d.find(ctx, address)
	if err != nil {
		return err
	}
	if err := keptElsewhere(i18n.New("directory.password-of",
		"the password of %s", a.GetAddress()), a.GetSource().GetDirectory()); err != nil {
		return err
	}
	return d.newPassword(password)
}
