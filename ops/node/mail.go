package node

import (
	"crypto/tls"
	"net/netip"
	"path/filepath"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/adminapi"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/mailflow"
	"github.com/quorumail/quorumail/ops/node/identity"
	"github.com/quorumail/quorumail/ops/node/internal/adapt"
	"github.com/quorumail/quorumail/ops/node/internal/rates"
	"github.com/quorumail/quorumail/ops/node/internal/serving"
	"github.com/quorumail/quorumail/protocol/imap/imapd"
	"github.com/quorumail/quorumail/protocol/jmap/submission"
	"github.com/quorumail/quorumail/protocol/smtp/smtpd"
	"github.com/quorumail/quorumail/queue/filter/greylist"
	"github.com/quorumail/quorumail/store"
)

func (n *node) newMailflow() (err error) {
	grey := greylist.Open(filepath.Join(n.cfg.DataDir, "greylist"))
	if n.rates, err = rates.New(n.directory, grey); err != nil {
		return err
	}
	n.mailflow = mailflow.New(tuned(n.platform, mailflow.Config{Node: n.cfg, ID: store.ServerID(n.id.ID), Version: n.version, Replica: n.replica,
		Directory: n.directory, Scripts: n.scripts, Sealer: &n.keys.Sealer, Cluster: n.roster, Members: n.roster.Addresses,
		WebURL: func() string { return n.site.Describe().Web }, AuditList: n.auditListEvent,
		FrontEnds: n.gateway.List, Greylist: grey, Bulk: n.rates.Bulk, Outbound: n.rates.Outbound, QueueMetrics: n.meters.Queue,
		Restrictions: n.restrictions, AccountRate: n.rates.PerAccount(), AuditDecision: n.auditDecision,
		RemoteMetrics: n.meters.Remote, RulesMetrics: n.meters.Rules, FilterMetrics: n.meters.Filter, Logger: n.log}))
	n.connectApprovals()
	return nil
}

func (n *node) smtpServer(mode smtpd.Mode) func(*tls.Config) (serving.Server, error) {
	return func(tc *tls.Config) (serving.Server, error) { return smtpd.New(n.smtpConfig(mode, tc)) }
}

// openSubmissions creates the service that sends the mail of JMAP clients.
func (n *node) openSubmissions() error {
	server, err := smtpd.New(n.smtpConfig(smtpd.JMAP, nil))
	n.submissions = submission.New(submission.Config{Store: n.replica, SMTP: server, MaySendAs: n.directory.MaySendAs, Now: time.Now, Logger: n.log})
	return err
}

// smtpConfig configures an SMTP listener. Settings are read on each use.
func (n *node) smtpConfig(mode smtpd.Mode, tc *tls.Config) smtpd.Config {
	lookup := n.directory.Lookup
	return smtpd.Config{Mode: mode, Hostname: n.cfg.Hostname, Node: n.cfg.Name, TLS: tc, AllowPlainAuth: n.cfg.InsecureLoopbackAuth, WithholdSCRAM: n.withholdSCRAM,
		Counts: func() smtpd.Counts { return smtpCounts(listenerNames[mode], n.cfg.Limits.MaxConnections, lookup) }, Store: adapt.SMTP(n.replica), Resolver: n.directory, Auth: n.directory.SMTPAuth(),
		SpoolRoom: func() smtpd.SpoolRoom { return n.replica.NewRoom() }, SpoolMemory: n.replica.SpoolMemory(),
		SpoolDir: identity.Bodies(n.cfg.DataDir), NewSummarizer: adapt.NewSummarizer, Checks: n.mailflow.Filters(), Junk: n.directory.Junk, Rules: n.mailflow.Sorter,
		TrustedNetworks: func() []netip.Prefix { return config.SMTPTrustedNetworks.From(lookup) },
		QuotaGrace:      func() time.Duration { return config.DeliveryQuotaGrace.From(lookup) },
		VerifyForUsers:  func() bool { return config.SMTPVerifyForUsers.From(lookup) },
		GreetDelay:      func() time.Duration { return config.SMTPGreetDelay.From(lookup) },

		OfferChannelBinding: func() bool { return config.SMTPSCRAMPlus.From(lookup) }, OnCrowded: n.directory.Crowded("smtp"),
		URLs:        imapd.URLResolver{Store: adapt.IMAP(n.replica), Keys: n.urlKeys(), Memory: n.memory, Now: time.Now},
		AccountRate: n.rates.PerAccount(), AddressRate: n.rates.PerAddress(),
		Probes:     func(secret string) store.AccountID { return n.drills.ProbeAccount(secret) },
		Delegation: n.directory.Delegation,
		Restrict:   n.restrictions.FilterRecipients,
		Rewrite:    n.signatures.Rewriter,
		Lists:      n.mailflow.Lists,
		Traps:      n.mailflow.Traps(), OnRejection: n.rejections.Record,
		Metrics: n.meters.SMTP, Logger: n.log}
}

// listenerNames are the listeners' names in the configuration. JMAP and sendmail have the limits of port 465.
var listenerNames = map[smtpd.Mode]string{smtpd.MX: "smtp", smtpd.Submission: "submission", smtpd.Submissions: "submissions", smtpd.LMTP: "lmtp",
	smtpd.JMAP: "submissions", smtpd.Sendmail: "submissions"}

// smtpCounts returns a listener's limits from the settings. Most is the node's connection limit.
func smtpCounts(listener string, most int, lookup config.Lookup) smtpd.Counts {
	of := func(s config.SettingOf[config.PerListener]) int { return s.From(lookup).Of(listener) }
	connections := of(config.SMTPMaxConnections)
	if connections == 0 {
		connections = most
	}
	return smtpd.Counts{Connections: min(connections, most), ConnectionsPerAddress: of(config.SMTPMaxConnectionsPerAddress), ConnectionsPerUser: of(config.SMTPMaxConnectionsPerUser),
		MessageBytes: config.SMTPMaxMessageBytes.From(lookup), Recipients: of(config.SMTPMaxRecipients), Commands: of(config.SMTPMaxCommands),
		Errors: of(config.SMTPMaxErrors), Unrecognised: of(config.SMTPMaxUnrecognised), FailedLogins: of(config.SMTPMaxFailedLogins)}
}

func (n *node) registerMailFlow(s *admin.Server) {
	api := adminapi.New(adminapi.Config{Store: n.replica, Self: string(n.id.ID), Secrets: &n.keys.Sealer, Reporter: n.mailflow.Reporter, Logger: n.log,
		Rejections: n.gatherRejections, OpenBody: n.replica.OpenBody, Outbox: &n.calendarMail})
	api.Register(s)
	api.RegisterSpam(s, n.mailflow.SpamSite, n.directory.Lookup)
	api.RegisterSieve(s, n.scripts, n.mailflow.Sorter)
	n.mailflow.Register(s)
}
