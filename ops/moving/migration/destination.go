package migration

import (
	"context"
	"fmt"
	"io"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/moving/intake"
	"github.com/quorumail/quorumail/store"
)

// destination is a moving.Caller that stores mail in one account of this node, without a network.
type destination struct {
	intake  *intake.Intake
	account store.AccountID
}

// Call implements moving.Caller.
func (d destination) Call(ctx context.Context, method string, req, res any) (err error) {
	switch r := req.(type) {
	case admin.ImportFoldersRequest:
		out := res.(*admin.AccountFolders)
		if *out, err = d.intake.Folders(ctx, r); err == nil && out.Account != uint64(d.account) {
			return fmt.Errorf("%s now belongs to another account", r.Address)
		}
	case admin.ImportKnownRequest:
		*res.(*admin.ImportKnown), err = d.intake.Known(ctx, r)
	default:
		return fmt.Errorf("a migration cannot call %s", method)
	}
	return err
}

// Upload implements moving.Caller.
func (d destination) Upload(ctx context.Context, _ string, req any, body io.Reader, _ int64, res any) (err error) {
	*res.(*admin.ImportedMessage), err = d.intake.Message(ctx, req.(admin.MovedMessage), body)
	return err
}
