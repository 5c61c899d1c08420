package node

import (
	"context"
	"net/netip"

	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/internal/webhook"
)

func (n *node) webhooks() *webhook.Service {
	dialer := n.publicDialer(func() []netip.AddrPort { return config.WebhookPrivateServers.From(n.directory.Lookup) })
	return &webhook.Service{Store: n.replica, Sealer: &n.keys.Sealer, Dialer: dialer,
		IsLeader: n.roster.IsLeader, Now: n.roster.Now, Logger: n.log}
}

// runWebhooks waits for the key that decrypts the URLs and the signing secrets.
func (n *node) runWebhooks(ctx context.Context) error {
	n.secretsKey.Await(ctx)
	return n.webhooks().Run(ctx)
}
