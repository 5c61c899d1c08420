package node

import (
	"net/netip"

	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/internal/applications/webhook"
)

func (n *node) webhooks() *webhook.Service {
	dialer := n.publicDialer(func() []netip.AddrPort { return config.WebhookPrivateServers.From(n.directory.Lookup) })
	return &webhook.Service{Store: n.replica, Sealer: &n.keys.Sealer, Dialer: dialer,
		IsLeader: n.roster.IsLeader, Now: n.roster.Now, Logger: n.log}
}
