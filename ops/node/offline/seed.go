package offline

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"

	"github.com/quorumail/quorumail/ops/backup"
	"github.com/quorumail/quorumail/ops/membership/join"
	"github.com/quorumail/quorumail/ops/node/identity"
	"github.com/quorumail/quorumail/ops/node/trust"
	"github.com/quorumail/quorumail/store/blob"
	"github.com/quorumail/quorumail/store/durable"
	"github.com/quorumail/quorumail/store/state"
)

var errForeignSeed = errors.New("the backup is not from the cluster that issued the join token, or is older than that cluster's " +
	"last restore, recovery or CA rotation: use a current backup of that cluster, or join without --seed")

// Seed copies the bodies of a backup into the data directory of a stopped replica that joins with a
// token. It refuses the backup of another cluster. progress may be nil.
func Seed(ctx context.Context, dataDir, token string, from backup.Reader, progress func(done, total int64)) (r backup.SeedReport, err error) {
	invite, _, err := join.ParseToken(token)
	if err != nil {
		return r, err
	}
	release, err := identity.Lock(dataDir)
	if err != nil {
		return r, err
	}
	defer release()
	scratch := filepath.Join(dataDir, "seed-scratch") // a fixed name, so that the next attempt removes it after a crash
	if err := errors.Join(os.RemoveAll(scratch), durable.MkdirAll(scratch, 0o700)); err != nil {
		return r, err
	}
	defer os.RemoveAll(scratch)
	bodies, err := blob.Open(blob.Config{Dir: identity.Bodies(dataDir), OnFatal: func(error) {}}) // later calls return the error
	if err != nil {
		return r, inUse(dataDir, err)
	}
	defer func() { err = errors.Join(err, bodies.Close()) }()
	return backup.Seed{From: from, Scratch: scratch, To: bodies, Progress: progress, Check: func(v *state.View) error {
		pins, err := trust.Pins(v)
		if err == nil && !slices.Contains(pins, invite.Pin) {
			err = errForeignSeed
		}
		return err
	}}.Run(ctx)
}
