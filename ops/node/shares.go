package node

import (
	"context"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// announceShare is imapd.Config.AnnounceShare.
func (n *node) announceShare(ctx context.Context, actor store.AccountID, op *storepb.SetRights) error {
	// Without the barrier, a grantee that this node does not know yet would not be announced.
	if err := n.replica.ReadBarrier(ctx); err != nil {
		return err
	}
	return n.mailflow.letters().AnnounceShare(ctx, n.replica.View, actor, op)
}
