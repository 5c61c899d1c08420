package weekly

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/health"
	"github.com/quorumail/quorumail/queue/dsn"
	"github.com/quorumail/quorumail/queue/letter"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// Store is this node's copy of the state.
type Store interface {
	View() *state.View
	Propose(context.Context, func(*storepb.Command)) (*storepb.Result, error)
}

// Config says what a Reporter counts and whom it tells. All of it is required.
type Config struct {
	ID        string // of this node
	Store     Store
	Lookup    config.Lookup
	Counts    func() admin.MailCounts // since the process began
	Ready     func() bool
	FreeBytes func() (int64, error)
	Report    func(context.Context) health.Report
	Readers   func() ([]state.Recipient, error)
	Letters   *letter.Sender
	Now       func() time.Time
	Logger    *slog.Logger
}

// Reporter keeps this node's tally and sends the report.
type Reporter struct {
	cfg Config

	mu      sync.Mutex
	open    []tally          // today's, behind earlier ones that are not written yet; guarded by mu
	counted admin.MailCounts // guarded by mu
	noted   time.Time        // guarded by mu
}

const (
	noteEvery  = 2 * time.Second
	writeEvery = 5 * time.Minute
	writeTime  = 10 * time.Second
	// maxGap is the most between two notes that counts as time in which the process ran.
	maxGap = 30 * time.Second
	// maxUnwritten bounds the days that wait for a majority.
	maxUnwritten = 8
	// sendAt is when on Monday the report is due.
	sendAt = 7 * time.Hour
)

// sentReports has an empty record for each report that was sent, by the date of its Monday.
var sentReports = record.DeclareStrings("weekly", record.OfSite, record.Transient).Expiring(tallyKeep)

// Tables lists the tables of this package.
var Tables = record.Tables{sentReports, tallyTable}

// New makes one.
func New(cfg Config) *Reporter { return &Reporter{cfg: cfg} }

// Run counts and reports until ctx ends.
func (r *Reporter) Run(ctx context.Context) error {
	writes := time.NewTicker(writeEvery)
	defer writes.Stop()
	for {
		r.note()
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(task.Aligned(noteEvery)):
		case <-writes.C:
			limited, cancel := context.WithTimeout(ctx, writeTime)
			if err := errors.Join(r.Flush(limited), r.sendIfDue(limited)); err != nil {
				r.cfg.Logger.Info("failed to save weekly statistics or send the weekly report; will retry", "pkg", "weekly", "err", err)
			}
			cancel()
		}
	}
}

func (r *Reporter) now() time.Time { return r.cfg.Now().In(config.SiteTimeZone.From(r.cfg.Lookup)) }

func midnight(t time.Time) time.Time {
	return time.Date(t.Year(), t.Month(), t.Day(), 0, 0, 0, 0, t.Location())
}

func (r *Reporter) note() {
	r.mu.Lock()
	defer r.mu.Unlock()
	now, counts, ready := r.now(), r.cfg.Counts(), r.cfg.Ready()
	if len(r.open) == 0 && !ready {
		return // a new site's first seconds are no outage
	}
	if !midnight(now).Equal(midnight(r.noted)) {
		free, _ := r.cfg.FreeBytes() // 0 yields no trend
		r.open = append(r.open[max(len(r.open)-maxUnwritten, 0):], tally{Node: r.cfg.ID, Began: now.Unix(), FreeBytes: free})
	}
	today := &r.open[len(r.open)-1]
	add(&today.MailCounts, counts, r.counted)
	if ready && now.Sub(r.noted) <= maxGap {
		today.wasReady(r.noted.Unix(), now.Unix())
	}
	r.counted, r.noted = counts, now
}

// Flush writes what this node has noted.
func (r *Reporter) Flush(ctx context.Context) error {
	r.note()
	r.mu.Lock()
	defer r.mu.Unlock()
	for i, t := range r.open {
		if err := r.write(ctx, t); err != nil {
			return err
		}
		if i > 0 {
			r.open = r.open[1:]
		}
	}
	return nil
}

// SoFar is the report of today and the six days before.
func (r *Reporter) SoFar(ctx context.Context, _ admin.Empty) (admin.Week, error) {
	ctx, cancel := context.WithTimeout(ctx, writeTime)
	defer cancel()
	now := r.now()
	if err := r.Flush(ctx); err != nil {
		return admin.Week{}, err
	}
	w, err := r.sum(midnight(now).AddDate(0, 0, -6), now)
	w.Text = describe(w, r.cfg.Report(ctx))
	return w, err
}

// sum leaves out the time before the first tally, of which nothing is known.
func (r *Reporter) sum(from, until time.Time) (admin.Week, error) {
	w := admin.Week{From: until, Until: until, Availability: 1}
	all, err := r.tallies()
	if err != nil || len(all) == 0 || all[0].Began >= until.Unix() {
		return w, err
	}
	w.From = time.Unix(max(from.Unix(), all[0].Began), 0).In(from.Location())
	var ready []span
	for _, t := range all {
		if ready = append(ready, t.Ready...); t.Began >= from.Unix() && t.Began < until.Unix() {
			add(&w.MailCounts, t.MailCounts, admin.MailCounts{})
		}
	}
	seconds := until.Unix() - w.From.Unix()
	w.DownSeconds = seconds - covered(ready, w.From.Unix(), until.Unix())
	w.Availability = 1 - float64(w.DownSeconds)/float64(seconds)
	return w, nil
}

// sendIfDue is tried by every node; the memo lets one succeed.
func (r *Reporter) sendIfDue(ctx context.Context) error {
	day := midnight(r.now().Add(-sendAt))
	monday := day.AddDate(0, 0, -(int(day.Weekday())+6)%7)
	sent, err := sentReports.Local(r.cfg.Store, record.Site, monday.Format(time.DateOnly))
	if err != nil || sent.Exists() || !config.HealthWeeklyReport.From(r.cfg.Lookup) || Job.CheckLocal(r.cfg.Store) != nil {
		return err
	}
	w, err := r.sum(monday.AddDate(0, 0, -7), monday)
	if err != nil || w.Until.Sub(w.From) < 24*time.Hour {
		return err
	}
	to, err := r.cfg.Readers()
	if err != nil || len(to) == 0 {
		return err
	}
	body := describe(w, r.cfg.Report(ctx))
	text := func(l dsn.Language) (string, string) { return title(w).In(string(l)), body.In(string(l)) }
	err = r.cfg.Letters.SendWith(ctx, letter.Letter{To: to, Text: text}, sentReports.Save(sent))
	if errors.Is(err, store.ErrConflict) {
		return nil
	}
	return err
}
