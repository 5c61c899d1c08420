package node

import (
	"context"

	"github.com/quorumail/quorumail/queue/letter"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// announceForwarding sends a letter, which passes no rules: so the script of which it tells cannot hide it.
func (n *node) announceForwarding(ctx context.Context, owner *storepb.Account, addresses []string, memos []*storepb.MemoChange) error {
	return n.mailflow.letters().Send(ctx, letter.Letter{To: []state.Recipient{{Account: store.AccountID(owner.Id), Address: owner.Address}},
		Text: letter.Forwarding(addresses), Memo: memos[0], MoreMemos: memos[1:]})
}
