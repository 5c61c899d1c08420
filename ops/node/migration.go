package node

import (
	"github.com/quorumail/quorumail/ops/moving/intake"
	"github.com/quorumail/quorumail/ops/moving/migration"
)

func (n *node) openMigrations() {
	n.migrations = migration.New(migration.Config{Store: n.replica, Intake: intake.New(n.replica), Sealer: &n.keys.Sealer,
		IsLeader: n.roster.IsLeader, Now: n.roster.Now, Logger: n.log})
}
