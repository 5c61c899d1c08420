package directory

import (
	"context"
	"slices"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/web/oidc"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/storepb"
)

// RenameAccount gives a local account another address, and turns the former one into an alias. The
// new address must be free, or an alias of this account alone. Otherwise it returns store.ErrExists.
func (d *Directory) RenameAccount(ctx context.Context, address, newAddress string) error {
	to, err := d.accountAddress(newAddress)
	if err != nil {
		return err
	}
	return record.Retry(ctx, func() error {
		a, err := d.find(ctx, address)
		if err != nil {
			return err
		}
		if err := keptElsewhere(i18n.Literal(a.Address), a.Source.GetDirectory()); err != nil {
			return err
		}
		alias, err := d.alias(ctx, to.Canonical(), false)
		if err != nil || alias.Source != "" || !slices.Equal(alias.Targets, []string{a.Address}) {
			if err := d.free(ctx, to.Canonical()); err != nil {
				return err
			}
		}
		if err := oidc.LeaveAddress(ctx, d.cfg.Store, store.AccountID(a.Id), d.cfg.Now()); err != nil {
			return err
		}
		a.Address = to.Canonical()
		_, err = d.propose(ctx, "rename account "+address, func(cmd *storepb.Command) {
			cmd.Op = &storepb.Command_PutAccount{PutAccount: &storepb.PutAccount{Account: a, Rename: true}}
		})
		return err
	})
}
