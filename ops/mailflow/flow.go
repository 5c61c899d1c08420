package mailflow

import (
	"context"
	"log/slog"
	"net"
	"net/netip"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/adminapi"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/directory"
	"github.com/quorumail/quorumail/ops/dnsplan"
	"github.com/quorumail/quorumail/ops/health/survey"
	"github.com/quorumail/quorumail/ops/seal"
	"github.com/quorumail/quorumail/ops/spamsetup"
	"github.com/quorumail/quorumail/protocol/sharedcount"
	"github.com/quorumail/quorumail/protocol/sieve/scripts"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/protocol/smtp/smtpd"
	"github.com/quorumail/quorumail/queue"
	"github.com/quorumail/quorumail/queue/approval"
	"github.com/quorumail/quorumail/queue/filter"
	"github.com/quorumail/quorumail/queue/filter/bulk"
	"github.com/quorumail/quorumail/queue/filter/greylist"
	"github.com/quorumail/quorumail/queue/filter/learn"
	"github.com/quorumail/quorumail/queue/lists"
	"github.com/quorumail/quorumail/queue/quarantine"
	"github.com/quorumail/quorumail/queue/remote"
	"github.com/quorumail/quorumail/queue/reports"
	"github.com/quorumail/quorumail/queue/route"
	"github.com/quorumail/quorumail/queue/route/dns"
	"github.com/quorumail/quorumail/queue/route/tlspolicy"
	"github.com/quorumail/quorumail/queue/rules"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/replica"
	"github.com/quorumail/quorumail/store/state"
)

// Config lists what a Flow depends on. All fields except Dial are required.
type Config struct {
	Node        *config.Config
	ID          store.ServerID // of this node
	Version     string         // of this binary
	Replica     *replica.Replica
	Directory   *directory.Directory
	Scripts     *scripts.Keeper
	Sealer      *seal.Sealer
	Cluster     queue.Cluster
	Members     func() []string // the cluster addresses of all nodes
	FrontEnds   func() []admin.FrontEnd
	Greylist    *greylist.List
	Bulk        *bulk.Detector
	Outbound    *sharedcount.Counter // counts for the outbound limits across all nodes
	AccountRate smtpd.Rate           // as in smtpd.Config; nil: no limit
	// WebURL and AuditList are lists.Config.WebURL and lists.Config.Audit.
	WebURL    func() string
	AuditList func(ctx context.Context, e lists.Event, do func() error) error
	// Dial connects to remote servers, as in remote.Config.
	Dial         func(ctx context.Context, local netip.Addr, to netip.AddrPort) (net.Conn, error)
	Restrictions Restrictions // nil: no account is restricted
	// AuditDecision is approval.Config.Audit.
	AuditDecision func(ctx context.Context, r approval.Request, d approval.Decision, do func() error) error

	QueueMetrics  *queue.Metrics
	RemoteMetrics *remote.Metrics
	RulesMetrics  *rules.Metrics
	FilterMetrics *filter.Metrics
	Logger        *slog.Logger
}

// Flow is the mail flow of one node.
type Flow struct {
	Config

	Sorter   *rules.Sorter     // runs the users' Sieve filters; set by New
	SpamSite *learn.Site       // what the spam filter has learned; set by New
	Queue    *queue.Manager    // set by Open
	Reporter *reports.Reporter // for DMARC and TLS reports; set by Open

	Approvals *approval.Desk     // for messages that wait for a decision; set by New
	Lists     *lists.Service     // runs the mailing lists; set by New
	SpamSetup *spamsetup.Service // offers block lists and local scanners; set by New

	filters  filters
	routes   routes
	refusals survey.Refusals
	client   *remote.Client
	sts      *tlspolicy.STS
	signers  *adminapi.DKIMSigners
}

// New returns a Flow that does not use the cluster or the network yet.
func New(cfg Config) *Flow {
	f := &Flow{Config: cfg, SpamSite: learn.New(queueStore{cfg.Replica})}
	lookup, c := cfg.Directory.Lookup, &f.filters
	c.trusted = func() []netip.Prefix { return config.SMTPTrustedNetworks.From(lookup) }
	c.scanners = &scanners{hostname: cfg.Node.Hostname, metrics: cfg.FilterMetrics}
	c.auth = &senderAuth{hostname: cfg.Node.Hostname, lookup: lookup, names: cfg.Directory.OwnNames,
		split: func() []string { return f.routes.table().SplitDomains() }}
	c.attachments = filter.Attachments{Endings: func() []string { return config.ChecksAttachments.From(lookup) },
		Macros: func() bool { return config.ChecksMacros.From(lookup) }, Found: func() filter.Action { return virusAction(lookup) },
		Hint: i18n.Stored("scan.exemption-hint", "to exempt an authenticated sender, run: quorumail policy add --action allow-attachments --from DOMAIN")}
	c.spam = newSpamFilter(&f.Config, f.SpamSite)
	f.SpamSetup = &spamsetup.Service{Node: cfg.Node.Name, Settings: cfg.Directory, Filter: spamState{c.spam, c.scanners}}
	c.outbound, c.checkRoutes = f.newLimiter(), f.checkRoutes
	c.auto = f.newAutoTrainer()
	f.Approvals = f.newApprovals()
	f.Lists = f.newLists()
	f.Sorter = &rules.Sorter{Store: queueStore{cfg.Replica}, Scripts: cfg.Scripts, Directory: queueResolver{cfg.Directory}, Limiter: c.outbound, Restrictions: cfg.Restrictions,
		Policy: c.policy, Letters: f.Letters(), Version: cfg.Version, Metrics: cfg.RulesMetrics, Logger: cfg.Logger, Scan: c.scan, Budget: cfg.Replica,
		Rate: cfg.AccountRate, SizeLimit: func() int64 { return config.SMTPMaxMessageBytes.From(lookup) },
		Members: f.memberCheck, Zone: func() *time.Location { return config.SiteTimeZone.From(lookup) }}
	return f
}

// Open creates the queue and connects it to the state, the DNS and the network.
func (f *Flow) Open(resolver *dns.Client) error {
	f.Reporter = f.newReporter(resolver)
	f.filters.auth.open(resolver, f.Reporter)
	if err := f.filters.spam.open(resolver); err != nil {
		return err
	}
	router, err := route.NewRouter(route.RouterConfig{Resolver: resolver, Table: f.routes.table, Self: f.self, Local: f.local, Port: uint16(f.Node.Delivery.Port),
		IPVersions: func() route.IPVersions { return dnsplan.IPVersions(f.Node, f.Directory.Lookup) }})
	if err != nil {
		return err
	}
	f.client, err = remote.New(remote.Config{Hostname: f.Node.Hostname, LocalAddrs: f.Node.Delivery.SourceAddrs(), Dial: f.Dial, Logger: f.Logger, Metrics: f.RemoteMetrics})
	if err != nil {
		return err
	}
	if f.sts, err = tlspolicy.NewSTS(tlspolicy.STSConfig{Resolver: resolver, Store: policyStore{f.Replica}, Logger: f.Logger}); err != nil {
		return err
	}
	f.signers = adminapi.NewDKIMSigners(f.Replica.View, f.Sealer)
	f.refusals.Sender = &queue.Mail{Router: router, Client: f.client, Sign: f.sign, Return: f.Directory.ReturnAddress, Protect: f.protection(resolver).Protect,
		MemberCopy: f.Lists.MemberCopy, RewriteFrom: f.Lists.RewriteFrom}
	f.Queue, err = queue.New(queue.Config{Self: f.ID, Store: queueStore{f.Replica}, Sender: decisionSender{&f.refusals}, Gate: f.Restrictions, Lists: f.Lists,
		Resolver: queueResolver{f.Directory}, Judge: &f.filters, Members: f.queuedMemberCheck, SenderDecisions: f.senderDecisions, Cluster: f.Cluster,
		Notices: queue.Notices{Hostname: f.Node.Hostname, From: f.postmaster, Languages: f.languages, Zone: f.readersZone}, Policy: f.queuePolicy, Junk: f.Directory.Junk,
		Scheduled: scheduledSenders{f}, Rules: f.Sorter, PerDestination: func() int { return config.QueuePerDestination.From(f.Directory.Lookup) }, Metrics: f.QueueMetrics, Logger: f.Logger})
	if err != nil {
		return err
	}
	f.Replica.OnSettings(func() { f.filters.scanners.follow(f.Directory.Lookup) })
	f.Replica.OnQueued(f.Queue.Queued)
	f.Replica.OnCredentials(f.Queue.AccountChanged)
	f.Replica.OnSettings(func() { f.Queue.AccountChanged(0) }) // for example, the default quota
	f.Replica.OnRules(f.Reload)
	// Load after setting the hooks, or a node that is catching up could miss a change.
	f.Reload()
	f.filters.scanners.follow(f.Directory.Lookup)
	return nil
}

// RunQueue works on this node's queue until ctx ends.
func (f *Flow) RunQueue(ctx context.Context) error {
	defer f.client.Close()
	return f.Queue.Run(ctx)
}

// AwaitReplies waits, when the node stops, for remote servers that have received a whole message but
// have not replied. No other node can receive those replies, so the messages would be sent again.
// It gives up after queue.shutdown_timeout or on a second stop signal. If it has to wait, it first
// calls onWait with the longest wait.
func (f *Flow) AwaitReplies(ctx context.Context, onWait func(time.Duration)) {
	longest := config.QueueAnswerWait.From(f.Directory.Lookup)
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), longest)
	defer cancel()
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM)
	defer stop()
	if k := f.Queue.Unanswered(); k > 0 {
		f.Logger.Info("waiting for remote servers to confirm messages; a second stop signal ends the wait, but the messages may then be delivered twice",
			"pkg", "node", "count", k, "longest", longest)
		onWait(longest)
	}
	unanswered, err := f.Queue.AwaitAnswers(ctx)
	if unanswered > 0 {
		f.Logger.Warn("remote servers failed to confirm messages, which may be delivered twice", "pkg", "node", "count", unanswered)
	}
	if err != nil {
		f.Logger.Warn("failed to hand over the rest of the queue", "pkg", "node", "err", err)
	}
}

// Quarantine returns the keeper of quarantined mail.
func (f *Flow) Quarantine() *quarantine.Keeper {
	resolve := func(ctx context.Context, a smtp.Address) ([]state.Recipient, error) {
		boxes, _, err := queueResolver{f.Directory}.Resolve(ctx, a)
		return boxes, err
	}
	return quarantine.New(quarantine.Config{Store: queueStore{f.Replica}, Leads: f.Cluster.IsLeader, Resolve: resolve, Postmaster: f.Directory.Postmaster,
		Letters: f.Letters(), Now: f.localNow, RecipientsRelease: func() bool { return config.ChecksRelease.From(f.Directory.Lookup) == "recipient" },
		OpenBody: f.Replica.OpenBody, Logger: f.Logger})
}

func (f *Flow) queuePolicy() queue.Policy {
	p := queue.Policy{MaxAge: config.QueueMaxAge.From(f.Directory.Lookup), WarnAfter: config.QueueWarnAfter.From(f.Directory.Lookup),
		QuotaGrace: config.DeliveryQuotaGrace.From(f.Directory.Lookup), Steps: config.QueueRetrySteps.From(f.Directory.Lookup)}
	if p.WarnAfter == 0 {
		p.WarnAfter = -1
	}
	return p
}
