package node

import (
	"context"

	"github.com/quorumail/quorumail/ops/moving/intake"
	"github.com/quorumail/quorumail/ops/moving/migration"
)

func (n *node) openMigrations() {
	n.migrations = migration.New(migration.Config{Store: n.replica, Intake: intake.New(n.replica), Sealer: &n.keys.Sealer,
		IsLeader: n.roster.IsLeader, Now: n.roster.Now, Logger: n.log})
}

// runMigrations waits for the key that decrypts the passwords for the old servers.
func (n *node) runMigrations(ctx context.Context) error {
	n.secretsKey.Await(ctx)
	return n.migrations.Run(ctx)
}
