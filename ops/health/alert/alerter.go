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
	"github.com/quorumail/quorumail/queue/letter"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/durable"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
)

// Store is this node's copy of the state.
type Store interface{ record.Store }

// Config says whom an Alerter tells of what. All of it is required.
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
	Logger  *slog.Logger
}

// Alerter watches the site.
type Alerter struct {
	cfg     Config
	heard   atomic.Pointer[hearing]
	failure atomic.Pointer[webhookFailure] // of the last post; nil if it went well

	// Only Run's goroutine has these.
	mail, webhook, majority damper
	own                     ledger  // of the majority
	unsaved                 *ledger // of the webhook: posted, and not in the state yet
}

// lookTime bounds one look with all that it sends.
const lookTime = time.Minute

// New makes one.
func New(cfg Config) *Alerter { return &Alerter{cfg: cfg, own: readOwnLedger(cfg.DataDir)} }

// Run watches until ctx ends.
func (a *Alerter) Run(ctx context.Context) error {
	for last, failed := time.Now(), false; task.Sleep(ctx, time.Second); {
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

// hearing is an answer of Heard.
type hearing struct {
	heard bool
	until time.Time
}

// Heard tells whether alerts reach anybody. Finding the administrators reads every account, so a yes counts for a minute. A no, which somebody may be
// mending, counts just so long that asking takes a hundredth of the time.
func (a *Alerter) Heard() bool {
	began := time.Now()
	if last := a.heard.Load(); last != nil && began.Before(last.until) {
		return last.heard
	}
	to, _ := a.cfg.Readers() // or nobody
	hook, _ := a.encryptedWebhook()
	heard, keep := len(to) > 0 || hook.Exists(), time.Minute
	if !heard {
		keep = min(keep, 100*time.Since(began))
	}
	a.heard.Store(&hearing{heard, began.Add(keep)})
	return heard
}

func (a *Alerter) look(ctx context.Context, elapsed time.Duration) error {
	if a.cfg.Spare() && !a.watching() || !a.Heard() {
		a.mail, a.webhook, a.majority = damper{}, damper{}, damper{}
		a.failure.Store(nil)
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, lookTime)
	defer cancel()
	r := a.cfg.Report(ctx)
	err := a.postMajority(ctx, r, elapsed)
	if !r.Verdict.Majority {
		return err
	}
	if teller(r) != a.cfg.ID {
		a.failure.Store(nil)
		return errors.Join(err, a.keepPace(&a.mail, mailLedger, r, elapsed), a.keepPace(&a.webhook, webhookLedger, r, elapsed))
	}
	if err := a.cfg.Store.ReadBarrier(ctx); err != nil { // the ledgers as the last teller left them
		return err
	}
	return errors.Join(err, a.mailFindings(ctx, r, elapsed), a.postFindings(ctx, r, elapsed))
}

// watching tells whether this node has seen something that is not over yet.
func (a *Alerter) watching() bool {
	return len(a.own.Open)+len(a.majority.levels)+len(a.mail.levels)+len(a.webhook.levels) > 0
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
func teller(r health.Report) string {
	for _, fit := range []func(health.Node) bool{
		func(n health.Node) bool { return n.Ready && n.Leads },
		func(n health.Node) bool { return n.Ready },
		func(health.Node) bool { return true },
	} {
		if i := slices.IndexFunc(r.Nodes, func(n health.Node) bool { return n.Vitals != nil && fit(n) }); i >= 0 {
			return r.Nodes[i].ID
		}
	}
	return ""
}

func (a *Alerter) mailFindings(ctx context.Context, r health.Report, elapsed time.Duration) error {
	told, err := a.readLedger(mailLedger)
	if err != nil {
		return err
	}
	c := a.mail.step(told, health.Problems(r.Findings), r.Unknown, elapsed, a.after())
	if c.empty() {
		return nil
	}
	to, err := a.cfg.Readers()
	if err != nil || len(to) == 0 {
		return err
	}
	return a.cfg.Letters.SendWith(ctx, letter.Letter{To: to, Text: c.text(r.Verdict)}, told.after(c).save(mailLedger))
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
	var lost []health.Finding
	if len(a.own.Open) > 0 || teller(r) == a.cfg.ID {
		lost = slices.DeleteFunc(slices.Clone(r.Findings), func(f health.Finding) bool { return f.Code != health.CodeNoMajority })
	}
	c := a.majority.step(a.own, lost, r.Unknown, elapsed, a.after())
	if c.empty() {
		return nil
	}
	if sent, err := a.post(ctx, r, c.events(fmt.Sprintf("%s-%d", a.cfg.ID, a.own.Serial)), c.text(r.Verdict)); err != nil || !sent && len(c.over) == 0 {
		return err
	}
	a.own = a.own.after(c)
	return durable.WriteFile(filepath.Join(a.cfg.DataDir, ledgerFile), a.own.encode(), 0o600)
}

// Test sends a trial by both ways.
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
	to, err := a.cfg.Readers()
	if len(to) > 0 {
		err = a.cfg.Letters.SendWith(ctx, letter.Letter{To: to, Text: trial(r.Verdict)}, ledgers.Delete(record.Site, "trial"))
	}
	_, failed := a.post(ctx, r, []event{}, trial(r.Verdict))
	return ways, errors.Join(err, failed)
}

// Show says who is told.
func (a *Alerter) Show(ctx context.Context, _ admin.Empty) (admin.Alerts, error) {
	out := admin.Alerts{MailTo: []string{}}
	if err := a.cfg.Store.ReadBarrier(ctx); err != nil {
		return out, err
	}
	to, err := a.cfg.Readers()
	for _, r := range to {
		out.MailTo = append(out.MailTo, r.Address)
	}
	hook, _, failed := a.readWebhook()
	if hook != nil {
		out.Webhook = hook.Host
	}
	return out, errors.Join(err, failed)
}
