package node

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/cluster/transport"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/authority"
	"github.com/quorumail/quorumail/ops/certificate"
	"github.com/quorumail/quorumail/ops/certificate/renewal"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/directory"
	"github.com/quorumail/quorumail/ops/directory/ldapsource"
	"github.com/quorumail/quorumail/ops/directory/lists"
	"github.com/quorumail/quorumail/ops/frontend/gateway"
	"github.com/quorumail/quorumail/ops/nameserver/office"
	"github.com/quorumail/quorumail/ops/node/identity"
	"github.com/quorumail/quorumail/ops/node/machine"
	"github.com/quorumail/quorumail/ops/node/supervisor"
	"github.com/quorumail/quorumail/protocol/jmap/jmapd"
	"github.com/quorumail/quorumail/protocol/jmap/push"
	"github.com/quorumail/quorumail/protocol/membudget"
	"github.com/quorumail/quorumail/protocol/sieve/scripts"
	"github.com/quorumail/quorumail/protocol/web/access"
	"github.com/quorumail/quorumail/queue/filter"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/kv"
	"github.com/quorumail/quorumail/store/replica"
	"github.com/quorumail/quorumail/store/textindex"
)

// Options are what the command line says besides the configuration.
type Options struct {
	Init       bool   // first start: found a new cluster
	Join       string // first start: join a cluster with this token
	ConfigFile string // where the configuration is, for hints
	Version    string // of the program
}

// node is a running node: its parts, in the order of their start. Each owns its fields, and is given the parts that it stands on.
type node struct {
	*host
	*storage
	memory    *membudget.Budget // for the requests of all protocols
	replica   *replica.Replica  // this node's copy of the state: reads it, and proposes changes
	readiness *readiness
	keys      *clusterKeys
	rules     *siteRules
	sources   *ldapsource.Service
	directory *directory.Directory
	lists     *lists.Lists
	access    *access.Keeper
	scripts   *scripts.Keeper
	rates     *sendRates
	admin     administration
	member    *member
	mailflow  *mailflow
	gateway   *gateway.Gateway
	watch     watch
	backups   backups
	names     nameServer
	jmap      *jmapd.Server
	office    *office.Resolver
	pusher    *push.Pusher
	texts     *textindex.Index // nil: searches read every message

	certificate *certificate.Keeper // that mail clients see
	renewal     *renewal.Service
	supervisor  *supervisor.Notifier
	assembled   atomic.Bool // all parts are there; other nodes can call before
}

// Serve starts the parts of a node in their order, runs until ctx ends, and stops them in the reverse order.
func Serve(ctx context.Context, cfg *config.Config, o Options) (err error) {
	n := &node{host: newHost(cfg, o.Version)}
	slog.SetDefault(n.log)
	if err := CheckRole(cfg, o); err != nil {
		return err
	}
	release, err := n.checkStart()
	if err != nil {
		return err
	}
	defer release()
	n.supervisor = supervisor.Start(ctx, n.log)
	defer n.supervisor.Close()
	if cfg.FrontEnd() {
		return n.serveFrontEnd(ctx, o)
	}
	creds, j, err := n.identify(ctx, o)
	if err != nil {
		return err
	}
	available := config.AvailableMemory()
	n.memory = membudget.New(cfg.Limits.RequestBudget(available))
	cache := kv.NewCache(cfg.Limits.Cache.Of(available))
	defer cache.Close()
	paceCollector(cache.Bytes)
	limitHeap(n.memory.Size(), cache.Bytes)
	if n.storage, err = openStorage(n.host, cache); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, n.storage.Close()) }()
	if err := n.checkRename(); err != nil {
		return err
	}
	if err := n.openCluster(ctx, creds, j); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, n.member.cluster.Close()) }()
	n.openTexts(cache)
	defer func() { err = errors.Join(err, n.closeTexts()) }()
	n.log.Info("the node takes part", "pkg", "node", "node", cfg.Name, "id", n.id.ID)
	return n.run(ctx, j)
}

// openCluster puts the parts that stand on the state together, and begins to take part in the cluster.
func (n *node) openCluster(ctx context.Context, creds identity.Credentials, j *joiner) (err error) {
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
	if j != nil && !j.hasState {
		if err := j.fetchState(ctx, port, n.cfg.DataDir, machine.Of(n.machine), n.platform.fs); err != nil {
			return fmt.Errorf("fetch the state of the cluster: %w", err)
		}
		// From here on this is a node; node.json comes last.
		if err := errors.Join(creds.Save(n.cfg.DataDir), n.id.Save(n.cfg.DataDir)); err != nil {
			return err
		}
	}
	log, peers := &replicatedLog{}, newPeers(n.log)
	if err := n.openReplica(log, peers); err != nil {
		return err
	}
	return n.member.open(ctx, port, func(c *cluster.Node) {
		log.n = c
		peers.open(c)
		n.openTrust(c, creds)
		n.keys.startKeeper(c, n.rules.follow)
		n.answerSurveys(c)
		c.Handle(methodRefused, n.answerRefused)
		n.member.openMembership(n.rates.hear, n.directory.Lookup)
		n.member.openMaintenance()
	})
}

// openReplica makes the replica and what reads and writes the state by it. Nothing is proposed before the cluster is open.
func (n *node) openReplica(log replica.Log, peers replica.Peers) (err error) {
	n.replica, err = replica.New(replica.Config{Self: store.ServerID(n.id.ID), DataIncarnation: n.id.Incarnation(), Boot: n.id.Starts,
		Name: n.cfg.Name, Address: n.cfg.Cluster.Advertise, Machine: n.machine, Blobs: n.blobs, Log: log, Peers: peers,
		SpoolDir: filepath.Join(n.cfg.DataDir, "blobs"), FreeBytes: n.freeBytes, MinFreeBytes: n.cfg.Limits.MinFreeDiskBytes,
		Lag: func() uint64 { return n.member.lag() }, Undelete: func() time.Duration { return config.MailboxUndeleteWindow.From(n.directory.Lookup) }, Metrics: n.figures.replica, Logger: n.log})
	if err != nil {
		return err
	}
	n.readiness = &readiness{replica: n.replica}
	n.keys = &clusterKeys{host: n.host, replica: n.replica}
	n.rules = &siteRules{host: n.host, replica: n.replica, keys: n.keys}
	n.rules.checks.scanners = &scanners{hostname: n.cfg.Hostname, metrics: n.figures.checks}
	if n.sources, err = n.newSources(); err != nil {
		return err
	}
	n.directory, err = directory.New(directory.Config{Store: n.replica, Administrators: authority.Administrators, EndAccess: n.endAccess, Sources: n.sources, SaltKey: n.keys.saltKey, Elsewhere: n.rules.elsewhere, Seal: n.keys.sealer.Seal, Try: n.rules.checks.try, Metrics: n.figures.directory, Logger: n.log,
		Node: n.cfg.Name, RefusedElsewhere: func(ctx context.Context, id store.AccountID) ([]admin.RefusedLogin, []string) {
			return n.member.refusedElsewhere(ctx, id)
		}})
	if err != nil {
		return err
	}
	n.lists = lists.New(lists.Config{Store: n.replica, Directory: n.directory, Logger: n.log})
	n.scripts = n.newScripts()
	n.access = n.newAccess()
	n.renewal = n.newRenewal()
	n.gateway = n.newGateway()
	n.certificate = n.newCertificate()
	n.rules.checks.origin = &origins{hostname: n.cfg.Hostname, lookup: n.directory.Lookup, names: n.directory.OwnNames}
	n.rules.checks.attachments = filter.Attachments{Endings: func() []string { return config.ChecksAttachments.From(n.directory.Lookup) },
		Macros: func() bool { return config.ChecksMacros.From(n.directory.Lookup) }, Found: func() filter.Action { return infected(n.directory.Lookup) }}
	n.rules.checks.trusted = func() []netip.Prefix { return config.SMTPTrustedNetworks.From(n.directory.Lookup) }
	if n.rates, err = newSendRates(n.directory); err != nil {
		return err
	}
	n.member = &member{host: n.host, storage: n.storage, replica: n.replica, keys: n.keys, readiness: n.readiness, clientAddresses: n.clientAddresses, gateway: n.gateway}
	n.rules.checks.spam = n.newSpamFilter()
	n.rates.greylist = n.rules.checks.spam.greylist
	n.mailflow = &mailflow{host: n.host, replica: n.replica, directory: n.directory, keys: n.keys, rules: n.rules, member: n.member}
	n.rules.checks.outbound = n.newLimiter()
	n.mailflow.sorter = n.newSorter()
	return nil
}

// run serves until ctx ends.
func (n *node) run(ctx context.Context, j *joiner) (err error) {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	background, stop := context.WithCancel(context.WithoutCancel(ctx)) // goes on while sessions end
	parts := group{fail: fail}
	defer func() { stop(); parts.Wait(); err = errors.Join(err, n.replica.Close()) }()
	parts.start(background, "replica", n.replica.Run)
	parts.start(background, "index for searches", n.runTexts)
	parts.start(background, "membership", n.member.manager.Run)
	parts.start(background, "replacements", n.member.maintenance.Run)
	parts.start(background, "gossip", n.member.talker.Run)
	parts.start(background, "presence", n.member.presence.Run)
	parts.start(background, "gossip's ports", n.member.watchGossip)
	parts.start(background, "counts", func(ctx context.Context) error { return n.rates.share(ctx, n.member) })
	if err := n.openResolver(); err != nil {
		return err
	}
	n.openNameServer()
	parts.start(background, "resolver", n.office.Run)
	parts.start(background, "zones", n.names.zones.Run)
	if err := n.mailflow.open(); err != nil {
		return err
	}
	if err := n.openJMAP(); err != nil {
		return err
	}
	n.openBackups()
	n.openWatch()
	n.assembled.Store(true)
	n.watch.start(background, &parts)
	parts.start(background, "queue", n.mailflow.serve)
	parts.start(background, "submissions", n.mailflow.submissions.Run)
	parts.start(background, "spam filter", n.rules.checks.spam.run)
	parts.start(background, "imported passwords", n.lists.Run)
	parts.start(background, "directories", n.sources.Run)
	parts.start(background, "backups", n.backups.jobs.Run)
	parts.start(background, "reports", n.mailflow.reporter.Run)
	parts.start(background, "policies", n.mailflow.tendPolicies)
	parts.start(background, "checkers", func(ctx context.Context) error {
		return n.rules.checks.scanners.watch(ctx, n.mailflow.queue.RetryChecks)
	})
	parts.start(background, "quarantine", n.mailflow.quarantine().Run)
	parts.start(background, "push", func(ctx context.Context) error { return n.pusher.Run(ctx, n.jmap) })
	parts.start(background, "certificates between nodes", n.keys.trust.Run)
	parts.start(background, "secrets key", n.keys.keeper.Run)
	if err := n.makeAdmin(); err != nil {
		return err
	}
	parts.start(background, "audit log", n.admin.audit.Run)
	if err := n.startServices(background, &parts); err != nil {
		return err
	}
	n.supervisor.Ready(n.member.condition)
	if err := n.enterCluster(ctx, j); err != nil {
		return err
	}
	if err := n.certificate.Open(ctx); err != nil {
		return err
	}
	parts.start(background, "certificate", n.certificate.Run)
	parts.start(background, "front ends", func(ctx context.Context) error { return n.gateway.Run(ctx, n.port.Load()) })
	parts.start(background, "certificate by ACME", n.renewal.Run)
	parts.start(background, "name for the DNS", n.announceName)
	if err := n.serveClients(ctx, &tls.Config{MinVersion: tls.VersionTLS12, GetCertificate: n.certificate.Get}, fail); err != nil {
		return err
	}
	n.mailflow.awaitAnswers(ctx, n.supervisor)
	n.mailflow.flushReports(ctx)
	n.flushTally(ctx)
	return stopped(ctx)
}

// enterCluster makes this node part of the cluster, at its first start.
func (n *node) enterCluster(ctx context.Context, j *joiner) error {
	if j != nil {
		return j.becomeMember(ctx, n.cfg.DataDir, n.log)
	}
	return n.member.foundCluster(ctx)
}

// startServices opens the listeners that are no clients' and serves them.
func (n *node) startServices(ctx context.Context, parts *group) error {
	for _, s := range n.services() {
		if n.cfg.Listeners.ByName()[s.name] == "" {
			continue
		}
		serve, err := s.open(ctx)
		if err != nil {
			return err
		}
		parts.start(ctx, s.name, serve)
	}
	return nil
}

// group is what runs side by side. The first part that fails ends the node.
type group struct {
	sync.WaitGroup
	fail context.CancelCauseFunc
}

func (g *group) start(ctx context.Context, name string, serve func(context.Context) error) {
	g.Go(func() {
		if err := serve(ctx); err != nil {
			g.fail(fmt.Errorf("%s: %w", name, err)) // changes nothing once the node stops
		}
	})
}

// stopped is why the node stops: nil when it was told to.
func stopped(ctx context.Context) error {
	if cause := context.Cause(ctx); !errors.Is(cause, context.Canceled) {
		return cause
	}
	return nil
}
