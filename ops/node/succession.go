package node

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"time"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/cluster/transport"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/health"
	"github.com/quorumail/quorumail/ops/membership/succession"
	"github.com/quorumail/quorumail/ops/merge"
	"github.com/quorumail/quorumail/ops/metrics"
	"github.com/quorumail/quorumail/ops/node/identity"
	"github.com/quorumail/quorumail/ops/node/internal/process"
	"github.com/quorumail/quorumail/ops/node/internal/serving"
	"github.com/quorumail/quorumail/ops/node/internal/status"
	"github.com/quorumail/quorumail/ops/node/offline"
	"github.com/quorumail/quorumail/store"
)

// openSuccession reads whether the node was superseded before this start.
func (n *node) openSuccession() (err error) {
	n.member, err = succession.NewMember(succession.MemberConfig{ID: n.id.ID, Name: n.cfg.Name, DataDir: n.cfg.DataDir,
		Peers: n.otherMembers, Removed: n.wasRemoved, Logger: n.log})
	return err
}

// checkSuccession asks the other members whether the cluster has been superseded. It needs the Raft
// log, and runs before the node serves clients or DNS, sends mail or takes backups.
func (n *node) checkSuccession(ctx context.Context) {
	if n.member.Check(ctx); n.member.Notice() != nil {
		n.restartSuperseded()
	}
}

// restartSuperseded does not return. An orderly stop would go on accepting and delivering mail for
// minutes.
func (n *node) restartSuperseded() {
	n.ports.Sockets.Cut()
	n.port.Load().Close()
	n.log.Error("restarting without mail service, because a recovered cluster has replaced this one", "pkg", "node", "successor", n.member.Notice().Name)
	n.restart()
	os.Exit(3)
}

func (n *node) otherMembers() (peers []succession.Peer) {
	for _, s := range n.cluster.LatestServers() {
		if s.ID != n.id.ID && !n.wasRemoved(s.ID) {
			peers = append(peers, succession.Peer{ID: s.ID, Name: n.roster.Name(s.ID), Addresses: n.cluster.Addresses(s.ID)})
		}
	}
	return peers
}

func (n *node) wasRemoved(id cluster.ServerID) bool {
	v := n.machine.View()
	defer v.Close()
	record, _ := v.Server(store.ServerID(id)) // a node that has just joined has none
	return record.GetRemoved()
}

// startSuccession starts both roles: any node may be a successor, and may be superseded.
func (n *node) startSuccession(ctx context.Context, parts *serving.Group) {
	port := n.port.Load()
	n.successor = succession.NewSuccessor(succession.SuccessorConfig{Name: n.cfg.Name, Address: n.cfg.Cluster.Advertise, DataDir: n.cfg.DataDir, Logger: n.log}, port)
	port.Handle(transport.ProtoSuccession, n.member.Serve)
	parts.Start(ctx, "former members", n.successor.Run)
	parts.Start(ctx, "succession", func(ctx context.Context) error {
		if n.member.AwaitNotice(ctx, func(id cluster.ServerID) bool {
			with, tried := n.cluster.Contacts()[id]
			return tried && with.Trouble == ""
		}) {
			n.restartSuperseded()
		}
		return nil
	})
}

// serveSuperseded is the rest of Serve on a superseded node. It opens no port for clients and runs
// no job. It only reports its status, tells the other former members, and hands its mail to a merge.
func (n *node) serveSuperseded(ctx context.Context, creds identity.Credentials) (err error) {
	notice := n.member.Notice()
	report := func() health.Report {
		return health.SupersededReport(n.cfg.Name, notice.Name, notice.Address, notice.Recovered, time.Now())
	}
	found := report().Findings[0]
	n.log.Error("this node is superseded and serves no mail", "pkg", "node", "problem", found.Problem.EN, "remedy", found.Remedy.EN)

	port, err := transport.Open(transport.Config{Listen: n.cfg.Cluster.Listen, CertPEM: creds.Cert, KeyPEM: creds.Key, CAPEM: creds.CA, Logger: n.log})
	if err != nil {
		return err
	}
	ctx, fail := context.WithCancelCause(ctx)
	mail := offline.NewOldNode(n.cfg, n.id.ID, n.machine, n.blobs, n.log)
	port.Handle(transport.ProtoSuccession, func(c transport.Conn) {
		n.member.ServeWithData(c, func(c net.Conn) { merge.ServeSource(ctx, c, mail) })
	})
	parts := serving.Group{Fail: fail}
	defer func() { fail(nil); port.Close(); parts.Wait(); err = errors.Join(err, mail.Close()) }()
	parts.Go(port.Serve)
	if err := n.startSupersededServices(ctx, &parts, report); err != nil {
		return err
	}
	n.supervisor.Ready(func() string { return "not serving: " + found.Problem.EN })
	resume, err := n.member.AwaitOriginal(ctx)
	if !resume {
		return errors.Join(err, stopped(ctx))
	}
	n.log.Warn("restarting with mail service: the recovered node does not replace this cluster, because its original is running or was removed", "pkg", "node", "node", notice.Name)
	n.restart()
	return errors.New("this node is no longer superseded: start it again")
}

func (n *node) startSupersededServices(ctx context.Context, parts *serving.Group, report func() health.Report) error {
	s, err := admin.New(n.cfg.DataDir, n.log)
	if err != nil {
		return err
	}
	why := report().Findings[0].Problem.EN
	s.Lacking = fmt.Sprintf(`%s. Run this command on the new cluster, and see "quorumail status"`, why)
	process.RegisterLogLevel(s, n.level, n.log)
	status.Register(s, func(context.Context, admin.Empty) (admin.Status, error) {
		return admin.Status{Name: n.cfg.Name, ID: string(n.id.ID), State: admin.StateSuperseded, NotReady: why, Warnings: []string{why},
			Members: []admin.Member{}, Listeners: n.ports.Addresses(), Version: n.version, HasHealth: true}, nil
	})
	admin.Handle(s, "health", func(context.Context, admin.HealthRequest) (health.Report, error) { return report(), nil })
	admin.Handle(s, "doctor", func(context.Context, admin.Empty) (admin.Diagnosis, error) { return admin.Diagnose(report()), nil })
	return n.startConfigured(ctx, parts, append(n.adminServices(s), service{"metrics", func(context.Context) (func(context.Context) error, error) {
		return n.serveMetrics(metrics.Config{Ready: func() error { return store.Errorf(store.ErrUnavailable, "%s", why) }, Logger: n.log})
	}}))
}
