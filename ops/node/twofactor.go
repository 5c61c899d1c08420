package node

import (
	"context"

	"github.com/quorumail/quorumail/ops/internal/people/twofactor"
	"github.com/quorumail/quorumail/protocol/web/access"
	"github.com/quorumail/quorumail/store"
)

func (n *node) twoFactor() *twofactor.Service {
	return &twofactor.Service{Store: n.replica, Audit: n.audit.Record, Now: n.roster.Now, Logger: n.log}
}

// onAccessEvent implements access.Config.Tell.
func (n *node) onAccessEvent(ctx context.Context, l access.Login, e access.Event) {
	n.mailflow.NotifyAccessChange(ctx, l, e)
	n.twoFactor().NoteEvent(ctx, l, e)
}

func (n *node) sweepTwoFactor(ctx context.Context) error {
	return n.twoFactor().Sweep(store.Essential(ctx))
}
