package node

import (
	"context"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/jmapd"
	"github.com/quorumail/quorumail/protocol/sieve/scripts"
	"github.com/quorumail/quorumail/protocol/web/access"
	"github.com/quorumail/quorumail/queue/letter"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// newScripts creates the keeper of Sieve scripts.
func (n *node) newScripts() *scripts.Keeper {
	return scripts.New(scripts.Config{Store: n.replica, Announce: n.announceForwarding, HasSecondFactor: access.HasSecondFactor})
}

// announceForwarding sends a letter, which passes no rules: so the script of which it tells cannot hide it.
func (n *node) announceForwarding(ctx context.Context, owner *storepb.Account, addresses []string, memos []*storepb.MemoChange) error {
	return n.mailflow.letters().Send(ctx, letter.Letter{To: []state.Recipient{{Account: store.AccountID(owner.Id), Address: owner.Address}},
		Text: letter.Forwarding(addresses), Memo: memos[0], MoreMemos: memos[1:]})
}

// mayForward keeps filters from being a way round the password that the mail page wants for forwarding.
// Package scripts guards what mail clients change.
func (n *node) mayForward(_ context.Context, c *jmapd.Call) error {
	if c.User.Session == "" || n.access.Confirmed(c.User.Account, c.User.Session) {
		return nil
	}
	return jmap.Fail("passwordRequired", "give the password again to save rules that forward mail")
}
