package node

import (
	"net/netip"

	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/moving/fetching"
	"github.com/quorumail/quorumail/ops/node/identity"
)

func (n *node) openFetching() {
	lookup := n.directory.Lookup
	n.fetching = fetching.New(fetching.Config{Store: n.replica, Sealer: &n.keys.Sealer, Settings: lookup,
		Dialer: n.publicDialer(func() []netip.AddrPort { return config.FetchPrivateServers.From(lookup) }),
		Scan:   n.mailflow.Sorter.Scan, Rules: n.mailflow.Sorter, Confirmed: n.access.Confirmed,
		Hostname: n.cfg.Hostname, SpoolDir: identity.Bodies(n.cfg.DataDir), IsLeader: n.roster.IsLeader, Now: n.roster.Now, Logger: n.log})
}
