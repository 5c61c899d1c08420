package node

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/adminapi"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/directory"
	"github.com/quorumail/quorumail/ops/health/survey"
	"github.com/quorumail/quorumail/protocol/jmap/submission"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/protocol/smtp/smtpd"
	"github.com/quorumail/quorumail/queue"
	"github.com/quorumail/quorumail/queue/dsn"
	"github.com/quorumail/quorumail/queue/letter"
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
	"github.com/quorumail/quorumail/store/storepb"
)

// mailflow is how mail leaves this node.
type mailflow struct {
	*host
	replica   *replica.Replica
	directory *directory.Directory
	keys      *clusterKeys
	rules     *siteRules
	member    *member
	resolver  *dns.Client
	sorter    *rules.Sorter
	queue     *queue.Manager
	refusals  survey.Refusals
	client    *remote.Client
	sts       *tlspolicy.STS
	reporter  *reports.Reporter
	signers   *adminapi.DKIMSigners

	submissions *submission.Service
}

// open makes the queue and connects it with the state, the DNS and the network.
func (f *mailflow) open() error {
	resolver := f.resolver
	f.reporter = f.newReporter(resolver)
	f.rules.checks.origin.open(resolver, f.reporter)
	if err := f.rules.checks.spam.open(resolver); err != nil {
		return err
	}
	router, err := route.NewRouter(route.RouterConfig{Resolver: resolver, Table: f.rules.table, Self: f.self, Local: f.local, Port: uint16(f.cfg.Delivery.Port)})
	if err != nil {
		return err
	}
	f.client, err = remote.New(remote.Config{Hostname: f.cfg.Hostname, LocalAddrs: f.cfg.Delivery.SourceAddrs(), Logger: f.log, Metrics: f.figures.remote})
	if err != nil {
		return err
	}
	if f.sts, err = tlspolicy.NewSTS(tlspolicy.STSConfig{Resolver: resolver, Store: policyStore{f.replica}, Logger: f.log}); err != nil {
		return err
	}
	f.signers = adminapi.NewDKIMSigners(f.replica.View, &f.keys.sealer)
	f.refusals.Sender = &queue.Mail{Router: router, Client: f.client, Sign: f.sign, Return: f.directory.ReturnAddress, Protect: f.protection(resolver).Protect}
	f.queue, err = queue.New(queue.Config{Self: store.ServerID(f.id.ID), Store: queueStore{f.replica}, Sender: &f.refusals,
		Resolver: queueResolver{f.directory}, Judge: &f.rules.checks, Cluster: standings{f.member}, Notices: queue.Notices{Hostname: f.cfg.Hostname, From: f.postmaster, Languages: f.languages}, Policy: f.queuePolicy, Junk: f.directory.Junk,
		Scheduled: scheduledSenders{f}, Rules: f.sorter, PerDestination: func() int { return config.QueuePerDestination.From(f.directory.Lookup) }, Metrics: f.figures.queue, Logger: f.log})
	if err != nil {
		return err
	}
	f.replica.OnSettings(func() { f.rules.checks.scanners.follow(f.directory.Lookup) })
	f.replica.OnQueued(f.queue.Queued)
	f.replica.OnCredentials(f.queue.AccountChanged)
	f.replica.OnSettings(func() { f.queue.AccountChanged(0) }) // such as the quota of accounts without one of their own
	f.replica.OnRules(f.rules.follow)
	// After the hooks are set: a node that is catching up would never hear of a change that came in between.
	f.rules.follow()
	f.rules.checks.scanners.follow(f.directory.Lookup)
	return nil
}

// serve works on this node's queue until ctx ends.
func (f *mailflow) serve(ctx context.Context) error {
	defer f.client.Close()
	f.keys.keeper.Await(ctx)
	return f.queue.Run(ctx)
}

// quarantine looks after what checks keep from its recipients.
func (f *mailflow) quarantine() *quarantine.Keeper {
	resolve := func(ctx context.Context, a smtp.Address) ([]state.Recipient, error) {
		boxes, _, err := queueResolver{f.directory}.Resolve(ctx, a)
		return boxes, err
	}
	return quarantine.New(quarantine.Config{Store: queueStore{f.replica}, Leads: standings{f.member}.IsLeader, Resolve: resolve, Postmaster: f.directory.Postmaster,
		Letters: f.letters(), RecipientsRelease: func() bool { return config.ChecksRelease.From(f.directory.Lookup) == "recipient" }, Logger: f.log})
}

// letters sends what the site tells its own people.
func (f *mailflow) letters() *letter.Sender {
	return &letter.Sender{Store: queueStore{f.replica}, From: f.postmaster, Local: f.local, Hostname: f.cfg.Hostname, Now: time.Now,
		Languages: func() []dsn.Language { return f.languages(false) }}
}

func (f *mailflow) queuePolicy() queue.Policy {
	p := queue.Policy{MaxAge: config.QueueMaxAge.From(f.directory.Lookup), WarnAfter: config.QueueWarnAfter.From(f.directory.Lookup),
		QuotaGrace: config.DeliveryQuotaGrace.From(f.directory.Lookup), Steps: config.QueueRetrySteps.From(f.directory.Lookup)}
	if p.WarnAfter == 0 {
		p.WarnAfter = -1
	}
	return p
}

// languages are those of notices, for readers here or elsewhere.
func (f *mailflow) languages(elsewhere bool) []dsn.Language {
	if elsewhere {
		return config.NoticeLanguagesElsewhere.From(f.directory.Lookup)
	}
	return config.NoticeLanguages.From(f.directory.Lookup)
}

// postmaster returns the sender of mail that concerns no particular domain of this site: postmaster@
// at the domain of the site's postmaster. If that is external, the first domain or this host stands in.
func (f *mailflow) postmaster() smtp.Address {
	a := smtp.Address{Local: "postmaster", Domain: f.cfg.Hostname}
	v := f.replica.View()
	defer v.Close()
	recipients, _ := f.directory.PostmasterIn(v) // or nobody
	if i := slices.IndexFunc(recipients, func(r state.Recipient) bool { return !r.Remote }); i >= 0 {
		a.Domain = admin.DomainOf(recipients[i].Address)
	} else if domains, err := v.Domains(); err == nil && len(domains) > 0 {
		a.Domain = domains[0].Name
	}
	return a
}

// queueStore makes the replica a queue.Store.
type queueStore struct{ *replica.Replica }

func (s queueStore) OpenBody(ctx context.Context, id store.BodyID) (io.ReadCloser, error) {
	return s.Replica.OpenBody(ctx, id)
}

func (s queueStore) AddMessage(ctx context.Context, msg *storepb.AddMessage, write func(io.Writer) error) (*storepb.Result, error) {
	body, err := s.NewBody()
	if err != nil {
		return nil, err
	}
	defer body.Abort() // does nothing after AddMessage
	if msg.Summary, err = writeSummarized(body, write); err != nil {
		return nil, err
	}
	return s.Replica.AddMessage(ctx, body, msg)
}

// writeSummarized has a message written to its body, and returns its summary.
func writeSummarized(body io.Writer, write func(io.Writer) error) ([]byte, error) {
	summary := newSummarizer()
	if err := write(io.MultiWriter(body, summary)); err != nil {
		return nil, fmt.Errorf("write the message: %w", err)
	}
	return summary.Finish()
}

// queueResolver makes the directory a queue.Resolver.
type queueResolver struct{ *directory.Directory }

func (r queueResolver) Resolve(ctx context.Context, a smtp.Address) ([]state.Recipient, bool, error) {
	boxes, err := r.Directory.Resolve(ctx, a)
	if errors.Is(err, smtpd.ErrNotLocal) {
		return nil, false, nil
	}
	return boxes, true, err
}
