package node

import (
	"context"
	"errors"
	"fmt"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/adminapi"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/directory/ruletrial"
	"github.com/quorumail/quorumail/ops/moving/intake"
	"github.com/quorumail/quorumail/ops/undelete"
)

// openAdmin serves administrators.
func (n *node) openAdmin(context.Context) (func(context.Context) error, error) {
	s := n.admin.server
	address := n.cfg.Listeners.Admin
	l, err := admin.Listen(address)
	if err != nil {
		return nil, fmt.Errorf("listen for admin: %s", config.PortTrouble(address, err))
	}
	n.addresses.add("admin", address)
	return func(ctx context.Context) error { return s.Serve(ctx, l) }, nil
}

// registerAdmin says who answers which method.
func (n *node) registerAdmin(s *admin.Server) {
	describeMethods(s)
	n.sources.Register(s)
	n.directory.Register(s)
	n.lists.Register(s)
	ruletrial.Register(s, n.directory)
	n.directory.RegisterAccess(s, n.access)
	n.accessPaths().Register(s)
	api := adminapi.New(adminapi.Config{Store: n.replica, Self: string(n.id.ID), Secrets: &n.keys.sealer, Reporter: n.mailflow.reporter, Logger: n.log})
	api.Register(s)
	api.RegisterSpam(s, n.rules.checks.spam.site, n.directory.Lookup)
	api.RegisterSieve(s, n.scripts, n.mailflow.sorter)
	n.backups.register(s)
	intake.New(n.replica).Register(s)
	undelete.New(n.replica).Register(s)
	n.dnsPlanner().Register(s)
	n.names.zones.Register(s)
	admin.Handle(s, "status", n.status)
	n.watch.register(s)
	admin.Handle(s, "account.resume", n.resumeAccount)
	admin.Handle(s, "invite", n.member.makeInvite)
	// These read everything that this node's state holds: with a million messages that takes minutes.
	admin.HandleLong(s, "state-hash", n.stateHash)
	admin.HandleLong(s, "state-hash.all", n.member.stateHashes)
	admin.HandleLong(s, "check", func(context.Context, admin.Empty) (admin.Empty, error) { return admin.Empty{}, n.machine.Check() })
	n.member.maintenance.Register(s)
	admin.Handle(s, "node.remove", n.removeNode)
	admin.Handle(s, "node.address", n.member.nodeAddress)
	admin.Handle(s, "cluster.rotate-keys", func(ctx context.Context, _ admin.Empty) (admin.Empty, error) {
		return admin.Empty{}, n.member.talker.RotateKeys(ctx)
	})
	n.keys.trust.Register(s)
	n.renewal.Register(s)
	admin.Handle(s, "profile", admin.TakeProfile)
	admin.Handle(s, "spent", n.member.spent)
	admin.Handle(s, "log-level", n.logLevel)
}

func (n *node) status(ctx context.Context, _ admin.Empty) (admin.Status, error) {
	s := n.member.cluster.Status()
	v := n.replica.View()
	defer v.Close()
	known, err := v.Servers()
	if err != nil {
		return admin.Status{}, err
	}
	names := map[cluster.ServerID]string{}
	for _, x := range known {
		names[cluster.ServerID(x.Id)] = x.Name
	}
	queues, err := adminapi.QueueCounts(v)
	if err != nil {
		return admin.Status{}, err
	}
	missing, err := n.replica.ToFetch(10000)
	if err != nil {
		return admin.Status{}, err
	}
	out := admin.Status{Name: n.cfg.Name, ID: string(n.id.ID), State: s.State, Leader: names[s.Leader], Term: s.Term, Last: s.Last, Commit: s.Commit, Applied: s.Applied,
		Missing: missing, Queues: queues, Listeners: n.addresses.all(), Version: n.version, Ready: true, HasHealth: true, CertificateUntil: n.certificate.Until()}
	if err := n.readiness.check(); err != nil {
		out.Ready, out.NotReady, out.Drained = false, err.Error(), errors.Is(err, errDrained)
	}
	for _, removed := range n.member.presence.Findings() {
		out.Ready, out.NotReady = false, removed.Problem.EN
	}
	out.Members = n.member.memberList(ctx, names)
	out.FrontEnds = n.gateway.List()
	out.Warnings = n.warnings(ctx, s.Leader)
	return out, nil
}
