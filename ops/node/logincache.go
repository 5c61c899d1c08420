package node

import (
	"context"
	"slices"
	"time"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/internal/logincache"
	"github.com/quorumail/quorumail/ops/node/internal/ready"
	"github.com/quorumail/quorumail/ops/node/internal/tlstickets"
	"github.com/quorumail/quorumail/store"
)

// This file wires what store nodes share in memory, so that clients reconnect quickly after a failover.

func (n *node) openLoginCache() {
	n.logins = logincache.New(logincache.Config{Self: n.id.ID, Barrier: n.replica.ReadBarrier, Now: time.Now, OnSize: n.meters.Directory.Shared.Set,
		Peers: func() []cluster.ServerID {
			return slices.DeleteFunc(n.roster.Others(), func(id cluster.ServerID) bool { return n.roster.Role(id) != store.RoleStore })
		},
		Call: func(ctx context.Context, to cluster.ServerID, method string, req []byte) ([]byte, error) {
			return n.cluster.Call(ctx, to, method, req)
		},
		Leaving: func() bool { return n.ready.Stage() == ready.Drained || n.ready.Stage() == ready.Stopping },
		Enabled: func() bool {
			return n.role == store.RoleStore && config.AuthShareCache.From(n.directory.Lookup) && config.AuthRememberLogins.From(n.directory.Lookup) > 0
		},
		Current: func(account store.AccountID, stamp string) bool { return n.directory.AdmitsClients(account, stamp) }})
	n.replica.OnRevoked(n.logins.Drop)
	n.replica.OnSettings(n.logins.Wake)
}

func (n *node) shareLogins() {
	n.tickets = tlstickets.New(n.storeNodes())
	if n.role == store.RoleStore {
		n.cluster.Handle(logincache.Method, n.logins.Answer)
		n.cluster.Handle(tlstickets.Method, n.tickets.Answer)
	}
}
