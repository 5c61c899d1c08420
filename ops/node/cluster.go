package node

import (
	"context"
	"net"
	"os"
	"time"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/cluster/transport"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/health"
	"github.com/quorumail/quorumail/ops/internal/peercall"
	"github.com/quorumail/quorumail/ops/internal/rejections"
	"github.com/quorumail/quorumail/ops/membership"
	"github.com/quorumail/quorumail/ops/membership/join"
	"github.com/quorumail/quorumail/ops/membership/maintenance"
	"github.com/quorumail/quorumail/ops/node/identity"
	"github.com/quorumail/quorumail/ops/node/internal/adapt"
	"github.com/quorumail/quorumail/ops/node/internal/clusterkeys"
	"github.com/quorumail/quorumail/ops/node/internal/process"
	"github.com/quorumail/quorumail/ops/node/internal/ready"
	"github.com/quorumail/quorumail/ops/node/internal/roster"
	"github.com/quorumail/quorumail/ops/node/internal/statecheck"
	"github.com/quorumail/quorumail/ops/node/internal/status"
	"github.com/quorumail/quorumail/ops/node/machine"
	"github.com/quorumail/quorumail/ops/node/trust"
	"github.com/quorumail/quorumail/ops/seal"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/replica"
)

// openCluster creates the parts that depend on the state, and starts to take part in the cluster.
func (n *node) openCluster(ctx context.Context, creds identity.Credentials, j *join.Joiner) (err error) {
	port, err := transport.Open(transport.Config{Listen: n.cfg.Cluster.Listen, CertPEM: creds.Cert, KeyPEM: creds.Key, CAPEM: creds.CA, Network: n.platform.network, Logger: n.log})
	if err != nil {
		return err
	}
	n.port.Store(port)
	defer func() {
		if err != nil {
			port.Close()
		}
	}()
	if j != nil {
		if err := j.FetchState(ctx, port, n.cfg.DataDir, creds, machine.Of(n.machine), n.platform.fs); err != nil {
			return err
		}
	}
	if err := n.rebuildState(ctx, port); err != nil {
		return err
	}
	log, peers := &adapt.Log{}, adapt.NewPeers(n.log)
	if err := n.openReplica(log, peers); err != nil {
		return err
	}
	entries := uint64(n.cfg.Raft.SnapshotEntries)
	_, err = cluster.Open(ctx, tuned(n.platform, cluster.Config{ID: n.id.ID, DataDir: n.cfg.DataDir, Advertise: n.cfg.Cluster.Advertise, Start: n.id.Starts,
		Machine: machine.Of(n.machine), Port: port, LogStore: n.cfg.Raft.LogStore, Heartbeat: n.cfg.Raft.Heartbeat, Logger: n.log, OnFatal: n.fatal,
		SnapshotEntries: entries, TrailingEntries: 4 * entries, FS: n.storeFS(), Refuse: n.roster.RejectRemoved,
		MinFreeBytes: n.cfg.Limits.MinFreeDiskBytes, LogBytes: n.footprint().logBytes, SegmentBytes: n.footprint().logSegmentBytes,
		IsWitness: n.roster.IsWitness, Resting: func() []cluster.ServerID { return n.maintenance.Drained() },
		Join: func(ctx context.Context, from net.Addr, req []byte) ([]byte, error) {
			return n.joins.Admit(ctx, from, req)
		},
		IsOffsite: n.isOffsite, OffsiteBandwidth: func() int64 { return config.ReplicaBytesPerSecond(n.directory.Lookup) },
		Before: func(c *cluster.Node) error {
			log.Node = c
			peers.Attach(c)
			n.attachCluster(c, creds)
			if err := statecheck.RestoreInlineBodies(n.machine, n.blobs, n.replica, c, n.log); err != nil {
				return err
			}
			if point, err := n.replica.RecoveryPoint(store.ServerID(n.id.ID)); err == nil { // only a replica has one
				return c.ApplyCommitted(point.Index) // so that a backup has it while the main site is unreachable
			}
			return nil
		}}))
	return err
}

func (n *node) isOffsite(id cluster.ServerID) bool {
	return n.replica.RoleOf(store.ServerID(id)) == store.RoleReplica
}

// stragglerWait lets a test choose how long a delivery waits for the last copy of its body. A late
// copy costs another command, so counts of work would depend on the machine. Zero is the default.
func stragglerWait() time.Duration {
	wait, _ := time.ParseDuration(os.Getenv("QUORUMAIL_TEST_STRAGGLER_WAIT"))
	return wait
}

// openReplica creates the replica and the parts that use it. They propose nothing before the
// cluster is open.
func (n *node) openReplica(log replica.Log, peers replica.Peers) (err error) {
	n.openReceipts()
	n.replica, err = replica.New(tuned(n.platform, replica.Config{Self: store.ServerID(n.id.ID), DataIncarnation: n.id.Incarnation(), Boot: n.id.Starts,
		Name: n.cfg.Name, Address: n.cfg.Cluster.Advertise, Machine: n.machine, Blobs: n.blobs, Log: log, Peers: peers, Tier: n.tierReader,
		Leader:  func() store.ServerID { return n.roster.Leader() },
		DataDir: n.cfg.DataDir, FS: n.platform.fs, Intervals: replica.Intervals{Straggler: stragglerWait()},
		SpoolDir: identity.Bodies(n.cfg.DataDir), FreeBytes: n.leastFreeBytes, BodyFreeBytes: n.bodyFreeBytes, MinFreeBytes: n.cfg.Limits.MinFreeDiskBytes,
		OnAccepted: n.receipts.Record, Lag: func() uint64 { return n.roster.Lag() }, Metrics: n.meters.Replica, Logger: n.log,
		Undelete: func() time.Duration { return config.MailboxUndeleteWindow.From(n.directory.Lookup) }}))
	if err != nil {
		return err
	}
	n.ready = &ready.State{Replica: n.replica}
	n.keys = &clusterkeys.Keys{DataDir: n.cfg.DataDir, Replica: n.replica}
	n.roster = &roster.Roster{Node: n.cfg, ID: n.id.ID, Version: n.version, Replica: n.replica, Ready: n.ready, Logger: n.log,
		ClientAddresses: n.ports.Configured(n.clientListeners()),
		RemoveFrontEnd:  func(ctx context.Context, name string) (string, error) { return n.gateway.Remove(ctx, name) }}
	if err := n.openDirectory(); err != nil {
		return err
	}
	n.openRejections()
	n.openSite()
	return n.newMailflow()
}

// attachCluster creates the parts that need the cluster. It runs before the cluster serves other
// nodes, which would mistake a missing call for an older version.
func (n *node) attachCluster(c *cluster.Node, creds identity.Credentials) {
	n.cluster = c
	n.keys.Trust = trust.New(trust.Config{ID: n.id.ID, DataDir: n.cfg.DataDir, Credentials: creds, Port: n.port.Load(), Store: n.replica,
		Sealer: &n.keys.Sealer, Call: c.Call, IsLeader: c.IsLeader, OnSigner: n.certificate.FollowSigner, Now: n.roster.Now, Logger: n.log})
	c.Handle(trust.Method, n.keys.Trust.Answer)
	n.secretsKey = seal.NewKeeper(seal.Config{DataDir: n.cfg.DataDir, Store: n.replica, Sealer: &n.keys.Sealer, Logger: n.log,
		OnKey: n.mailflow.Reload, Call: c.Call, Others: n.roster.Others})
	c.Handle(seal.Method, n.secretsKey.Answer)
	n.status = &status.Reporter{Node: n.cfg, Version: n.version, Cluster: c}
	n.status.ServeSurveys()
	n.openComparer()
	n.openMembership()
	n.openMaintenance()
	n.stateCheck = statecheck.New(n.machine, c)
	n.openVerify(c)
	n.openTier(c)
	n.openStatistics()
	n.shareLogins()
	c.Handle(rejections.Method, peercall.Handler(n.rejections.Search))
	process.ServeUsage(c)
}

func (n *node) openMembership() {
	c, st := n.cluster, roster.Store{Replica: n.replica}
	n.manager = membership.New(membership.Config{Self: n.id.ID, Cluster: c, State: st, Bodies: n.replica, Calls: c, Logger: n.log,
		AgreedSince: n.comparer.AgreedSince,
		RaiseAfter:  func() time.Duration { return config.ClusterFinishUpgradeAfter.From(n.directory.Lookup) }})
	n.manager.Register()
	n.talker = membership.NewTalker(tuned(n.platform, membership.TalkConfig{Self: n.id.ID, Name: n.cfg.Name, Listen: n.cfg.Cluster.GossipListen,
		Advertise: n.cfg.Cluster.GossipAdvertise, Members: c, Keys: st, Calls: c, Logger: n.log, Health: n.roster.Health,
		Refuse:    func(id string) error { return n.roster.RejectRemoved(cluster.ServerID(id)) },
		IsOffsite: n.isOffsite,
		Deliver: func(batch []byte) {
			if err := n.rates.Receive(batch); err != nil {
				n.log.Debug("failed to read another node's rate limit counters", "pkg", "node", "err", err)
			}
		}}))
	n.talker.Register()
	n.roster.Attach(c, n.manager, n.talker)
	n.roster.ServeRefusedLogins(n.directory.RefusedHere)
	n.site.Cluster, n.site.Talker = c, n.talker
	n.presence = membership.NewPresence(membership.PresenceConfig{Name: n.cfg.Name, DataDir: n.cfg.DataDir, Contacts: c.Contacts, NameOf: n.roster.Name, Logger: n.log})
}

func (n *node) openMaintenance() {
	n.joins = &join.Server{ID: n.id.ID, Node: n.cfg, Version: n.version, Replica: n.replica, Cluster: n.cluster, Authority: n.keys.Trust.Authority,
		WaitAuthority: n.keys.WaitAuthority, SecretsKey: n.keys.Sealer.FileContent, InviteFrontEnd: n.gateway.Invite,
		VotersDown: n.roster.VotersDown, Limiter: n.joinLimiter, Now: n.roster.Now, Logger: n.log}
	n.maintenance = maintenance.New(maintenance.Config{Self: string(n.id.ID), Store: n.replica, Cluster: n.cluster, Membership: n.manager,
		Gossip: n.talker.Member, InviteAs: n.joins.InviteWithHash, RequireAgreement: n.comparer.RequireAgreement, Upgraded: n.orphans().Sweep, Logger: n.log})
	n.joins.Maintenance = n.maintenance
	n.duty = &maintenance.Duty{Service: n.maintenance, Program: n.version, Ready: n.ready.Check, Quorum: n.ready.ServesReaders,
		Role: n.role, Copying: n.copyingFirst, FrontEnds: n.gateway.List,
		Transfer: func() *health.Transfer { return status.Transfer(n.cluster, n.replica) }}
	n.cluster.Handle(maintenance.MethodReport, n.duty.Answer)
	n.cluster.Handle(maintenance.MethodFitness, n.answerFitness)
}
