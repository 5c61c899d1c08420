package directory

import "context"

// CheckNewPassword reports why SetPassword would refuse a password for an account, or nil.
func (d *Directory) CheckNewPassword(ctx context.Context, address, password string) error {
	a, err := d.find(ctx, address)
	if err != nil {
		return err
	}
	if err := checkLocalPassword(a); err != nil {
		return err
	}
	return d.newPassword(password)
}
