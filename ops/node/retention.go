package node

import (
	"context"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/internal/records/erasure"
	"github.com/quorumail/quorumail/ops/internal/records/legalhold"
	"github.com/quorumail/quorumail/ops/internal/records/orphans"
	"github.com/quorumail/quorumail/ops/retention"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/replica"
)

// auditJob records what a job does in the audit log, which opens after the methods are registered.
func (n *node) auditJob(ctx context.Context, c admin.Call, do func() error) error {
	return n.admin.Audit(ctx, c, do)
}

func (n *node) retention() *retention.Service {
	return &retention.Service{Store: n.replica, Now: n.roster.Now, Audit: n.auditJob, Logger: n.log}
}

func (n *node) legalHolds() *legalhold.Service {
	return &legalhold.Service{Store: n.replica, Now: n.roster.Now, Audit: n.auditJob}
}

func (n *node) orphans() orphans.Service { return orphans.Service{Store: n.replica, Tables: tables()} }

// registerRetention adds the admin methods for retention, legal holds and erasure.
func (n *node) registerRetention(s *admin.Server) {
	n.retention().Register(s)
	n.legalHolds().Register(s)
	(&erasure.Service{Store: n.replica, Tables: tables(), RemoveAccount: n.directory.RemoveAccount, Now: n.roster.Now}).Register(s)
}

// runRetention extends the legal holds before each step, so that a new member of a held group loses nothing.
func (n *node) runRetention(ctx context.Context) error {
	holds, rules := n.legalHolds(), n.retention()
	task.OnLeader(ctx, retention.StepInterval, n.roster.IsLeader, func(ctx context.Context) error {
		if err := holds.AddNewMembers(ctx); err != nil && ctx.Err() == nil {
			n.log.Warn("failed to add new group members to a legal hold", "pkg", "node", "err", err)
		}
		return rules.Step(store.Essential(replica.Background(ctx)))
	}, func(err error) {
		n.log.Warn("failed to apply the retention rules", "pkg", "node", "err", err)
	})
	return nil
}
