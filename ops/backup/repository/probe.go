package repository

import (
	"context"
	"crypto/rand"
	"errors"
	"io"
	"strings"

	"github.com/quorumail/quorumail/ops/backup/objects"
)

// Probe reports why Init would fail, without claiming the place. It writes and deletes a small
// object, whose name Init ignores if it cannot be deleted.
func Probe(ctx context.Context, c Config, owner string, adopt bool) error {
	r, err := connect(c)
	if err != nil {
		return err
	}
	if err := r.checkClaim(ctx, owner, adopt); err != nil {
		return err
	}
	const content = "Quorumail tested this backup target.\n"
	name := labelName + objects.Unfinished + rand.Text()
	if err := r.objects.Put(ctx, name, io.NewSectionReader(strings.NewReader(content), 0, int64(len(content)))); err != nil {
		return err
	}
	if err := r.objects.Delete(ctx, name); !errors.Is(err, objects.ErrDenied) { // backups also work with a key that cannot delete
		return err
	}
	return nil
}
