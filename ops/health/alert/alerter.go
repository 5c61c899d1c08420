package alert

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/health"
	"github.com/quorumail/quorumail/ops/seal"
	"github.com/quorumail/quorumail/queue"
	"github.com/quorumail/quorumail/queue/dsn"
	"github.com/quorumail/quorumail/queue/letter"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/durable"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
)

// Store is this node's copy of the state.
type Store interface{ record.Store }

// Config says whom an Alerter tells of what. All fields but Reserve and Direct are required.
type Config struct {
	ID, DataDir string // of this node
	Store       Store
	Sealer      *seal.Sealer
	Lookup      config.Lookup
	Report      func(context.Context) health.Report
	// Spare is true while it is plain that another node does the telling, which saves this one the surveys.
	Spare   func() bool
	Readers func() ([]state.Recipient, error)
	Letters *letter.Sender
	// Reserve is used when Letters fails with store.ErrNoSpace. Nil: there is no reserve.
	Reserve *letter.Sender
	// Direct makes one attempt to deliver mail to external addresses without the store, and returns
	// an outcome for each. Nil: there is no direct path.
	Direct func(ctx context.Context, queueID string, text func(dsn.Language) (subject, body string), to []string) ([]queue.Outcome, error)
	Logger *slog.Logger
}

// Alerter watches the site.
type Alerter struct {
	cfg            Config
	started        time.Time
	heard          atomic.Pointer[hearing]
	failure        atomic.Pointer[webhookFailure] // of the last post; nil if it went well
	lastRecipients atomic.Pointer[[]state.Recipient]

	// Only Run's goroutine has these.
	mail, webhook    damper
	majority, outage damper  // for the loss of the quorum, by webhook and by mail
	own              ledger  // of the majority
	unsaved          *ledger // of the webhook: posted, and not in the state yet
	journal          journal
	lastMailed       ledger // the mail ledger when it was last read
	storeFailed      bool   // the last look could not store its mail
}

// lookTime bounds each step of a look: the survey, the webhook, and a direct delivery.
const lookTime = time.Minute

// New makes one.
func New(cfg Config) *Alerter {
	return &Alerter{cfg: cfg, started: time.Now(), own: readOwnLedger(cfg.DataDir), journal: readJournal(cfg.DataDir)}
}

// Run watches until ctx ends.
func (a *Alerter) Run(ctx context.Context) error {
	a.allocateFiles()
	for last, failed := time.Now(), false; task.Tick(ctx, time.Second); {
		elapsed := time.Since(last)
		if elapsed < min(a.after()/6, 10*time.Second) {
			continue
		}
		last = time.Now()
		err := a.look(ctx, min(elapsed, a.after()/2)) // two looks are not enough, however far apart
		if err != nil && !failed && ctx.Err() == nil {
			a.cfg.Logger.Warn("failed to send an alert; will retry", "pkg", "alert", "err", err)
		}
		failed = err != nil
	}
	return nil
}

func (a *Alerter) after() time.Duration { return config.HealthAlertAfter.From(a.cfg.Lookup) }

// hearing is a cached answer to whom alerts reach.
type hearing struct {
	heard   bool // there is a recipient or a webhook
	outside bool // one of them is outside the cluster
	until   time.Time
}

// Heard reports whether alerts reach anybody.
func (a *Alerter) Heard() bool { return a.audience().heard }

// audience is cached, because finding the administrators reads every account. A good answer is kept
// for a minute. A bad one, which somebody may be fixing, is kept only for so long that asking takes
// a hundredth of the time.
func (a *Alerter) audience() hearing {
	began := time.Now()
	if last := a.heard.Load(); last != nil && began.Before(last.until) {
		return *last
	}
	to, _ := a.recipients() // or nobody
	hook, _ := a.encryptedWebhook()
	h, keep := hearing{heard: len(to) > 0 || hook.Exists(), outside: len(external(to)) > 0 || hook.Exists()}, time.Minute
	if !h.outside {
		keep = min(keep, 100*time.Since(began))
	}
	h.until = began.Add(keep)
	a.heard.Store(&h)
	return h
}

func (a *Alerter) look(ctx context.Context, elapsed time.Duration) error {
	if a.cfg.Spare() && !a.watching() || !a.Heard() {
		a.mail, a.webhook, a.majority, a.outage = damper{}, damper{}, damper{}, damper{}
		a.failure.Store(nil)
		return nil
	}
	bounded, cancel := context.WithTimeout(ctx, lookTime)
	defer cancel()
	r := a.cfg.Report(bounded)
	err := errors.Join(a.mailOutage(r, elapsed), a.postMajority(bounded, r, elapsed))
	if r.Verdict.Majority {
		err = errors.Join(err, a.tellFindings(bounded, r, elapsed))
	}
	// The outbox goes before the ledger, because a write to a full disk can end the process.
	err = errors.Join(err, a.flushOutbox(ctx, r.Verdict.Majority, elapsed))
	if r.Verdict.Majority {
		err = errors.Join(err, a.recordMailed(ctx))
	}
	return err
}

// tellFindings reports the findings of a cluster that has a quorum, if it is this node's turn.
func (a *Alerter) tellFindings(ctx context.Context, r health.Report, elapsed time.Duration) error {
	if teller(r) != a.cfg.ID {
		a.failure.Store(nil)
		a.storeFailed = false
		return errors.Join(a.keepPace(&a.mail, mailLedger, r, elapsed), a.keepPace(&a.webhook, webhookLedger, r, elapsed))
	}
	if err := record.BarrierWithin(ctx, storeTime, a.cfg.Store); err != nil { // the ledgers as the last teller left them
		return errors.Join(err, a.mailFindings(ctx, r, elapsed, err))
	}
	return errors.Join(a.mailFindings(ctx, r, elapsed, nil), a.postFindings(ctx, r, elapsed))
}

// watching tells whether this node has seen something that is not over yet.
func (a *Alerter) watching() bool {
	return len(a.own.Open)+len(a.majority.levels)+len(a.mail.levels)+len(a.webhook.levels) > 0 || !a.journal.empty()
}

// keepPace counts on while it is another node's turn. If each turn began at zero, a cluster that keeps electing would tell nothing.
func (a *Alerter) keepPace(d *damper, ledgerKey string, r health.Report, elapsed time.Duration) error {
	told, err := a.readLedger(ledgerKey)
	if err == nil {
		d.step(told, health.Problems(r.Findings), r.Unknown, elapsed, a.after())
	}
	return err
}

// teller is the node whose turn it is: the leader, unless its disk has no room for a letter or its program knows no alerts.
// A witness or a replica has its turn only if it reaches no store node.
func teller(r health.Report) string {
	for _, fit := range []func(health.Node) bool{
		func(n health.Node) bool { return n.Is(store.RoleStore) && n.Ready && n.Leads },
		func(n health.Node) bool { return n.Is(store.RoleStore) && n.Ready },
		func(n health.Node) bool { return n.Is(store.RoleStore) },
		func(health.Node) bool { return true },
	} {
		if i := slices.IndexFunc(r.Nodes, func(n health.Node) bool { return n.Vitals != nil && fit(n) }); i >= 0 {
			return r.Nodes[i].ID
		}
	}
	return ""
}

func (a *Alerter) postFindings(ctx context.Context, r health.Report, elapsed time.Duration) error {
	told, err := a.readLedger(webhookLedger)
	if err != nil {
		return err
	}
	if a.unsaved != nil && a.unsaved.revision == told.revision {
		told = *a.unsaved
	} else {
		a.unsaved = nil
	}
	if c := a.webhook.step(told, health.Problems(r.Findings), r.Unknown, elapsed, a.after()); !c.empty() {
		if sent, err := a.post(ctx, r, c.events(strconv.FormatUint(told.Serial, 10)), c.text(r.Verdict)); !sent {
			return err
		}
		next := told.after(c)
		a.unsaved = &next
	}
	if a.unsaved == nil {
		return nil
	}
	_, err = record.Commit(ctx, a.cfg.Store, a.unsaved.save(webhookLedger))
	return err
}

func (a *Alerter) postMajority(ctx context.Context, r health.Report, elapsed time.Duration) error {
	c := a.majority.step(a.own, a.lostQuorum(r, a.own), r.Unknown, elapsed, a.after())
	if c.empty() {
		return nil
	}
	if sent, err := a.post(ctx, r, c.events(fmt.Sprintf("%s-%d", a.cfg.ID, a.own.Serial)), c.text(r.Verdict)); err != nil || !sent && len(c.over) == 0 {
		return err
	}
	a.own = a.own.after(c)
	return durable.WriteFile(filepath.Join(a.cfg.DataDir, ledgerFile), a.own.encode(), 0o600)
}

// Test sends a test alert by mail and to the webhook. It works without a quorum.
func (a *Alerter) Test(ctx context.Context, _ admin.Empty) (admin.Alerts, error) {
	ctx, cancel := context.WithTimeout(ctx, lookTime)
	defer cancel()
	ways, err := a.Show(ctx, admin.Empty{})
	if err != nil {
		return ways, err
	}
	if len(ways.MailTo) == 0 && ways.Webhook == "" {
		return ways, i18n.Errorf(store.ErrNotFound, "alert.no-recipient", "alerts have no recipient: run \"quorumail set health.mail_to ADDRESS\" or \"quorumail alert webhook\"")
	}
	r := a.cfg.Report(ctx)
	_, failed := a.post(ctx, r, []event{}, trial(r.Verdict))
	to, err := a.recipients()
	if len(to) > 0 {
		err = a.mailTest(ctx, to, trial(r.Verdict), &ways)
	}
	return ways, errors.Join(err, failed)
}

// Show says who receives alerts. Without a quorum it answers from this node's state, which is what
// this node's alerts use.
func (a *Alerter) Show(ctx context.Context, _ admin.Empty) (admin.Alerts, error) {
	_ = record.BarrierWithin(ctx, storeTime, a.cfg.Store)
	to, err := a.recipients()
	out := admin.Alerts{MailTo: addresses(to)}
	hook, _, failed := a.readWebhook()
	if hook != nil {
		out.Webhook = hook.Host
	}
	return out, errors.Join(err, failed)
}
