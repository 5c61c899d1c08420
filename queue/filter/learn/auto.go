package learn

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/quorumail/quorumail/internal/ratelimit"
	"github.com/quorumail/quorumail/queue/filter/bayes"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
)

const (
	day = 24 * time.Hour

	// Every node retrains when the training data changes, so batches are rare, and rarer still
	// once there are plentifulHam examples of ham.
	batchPause          = time.Minute
	plentifulBatchPause = 30 * time.Minute
	plentifulHam        = 1000
)

// autoStates has one record. Each automatic batch is committed on the condition that it is unchanged.
var autoStates = record.Declare[autoState]("spam-auto", record.OfSite, record.Transient)

// Tables lists the tables of this package.
var Tables = record.Tables{autoStates, captures, correspondents, storedExamples, heads, folderBatches, storedLessons, budgets, cursors, weekCounts, corrections}

type autoState struct {
	LastBatch time.Time `json:"last_batch"`
	// Forgotten is the last email id that existed when all training data was deleted.
	Forgotten uint64 `json:"forgotten"`
}

// AutoConfig configures automatic learning. All fields are required.
type AutoConfig struct {
	// LearnsHam reports whether users' mail is learned as ham. It does not affect spam traps.
	LearnsHam func() bool
	// IsBlocked reports whether an account is blocked from sending.
	IsBlocked func(store.AccountID) bool
	Now       func() time.Time
}

// Auto trains the filter without users' reports. It learns ham from the mail that users answer,
// keep and send, and spam from the mail that spam traps receive.
type Auto struct {
	cfg  AutoConfig
	site *Site

	sentPerAccount *ratelimit.Limiter[store.AccountID]
	trapPerNetwork *ratelimit.Limiter[netip.Prefix]
	trapPerNode    *rate.Limiter

	mu      sync.Mutex
	unsaved []capture

	// Only Learn uses these. A new leader starts without them, and only scans more.
	unvisited []store.AccountID
	scans     map[store.AccountID]scan
}

// NewAuto returns an Auto that trains site.
func NewAuto(site *Site, cfg AutoConfig) *Auto {
	return &Auto{cfg: cfg, site: site, scans: map[store.AccountID]scan{},
		sentPerAccount: ratelimit.New[store.AccountID](ratelimit.Config{Rate: rate.Every(day / sentPerDay), Burst: sentPerDay}),
		trapPerNetwork: ratelimit.New[netip.Prefix](ratelimit.Config{Rate: rate.Every(time.Hour), Burst: 10, MaxKeys: 1000, ShareOverflow: true}),
		trapPerNode:    rate.NewLimiter(rate.Every(10*time.Minute), 50)}
}

// autoBatch is one command of automatic learning while it is being planned.
type autoBatch struct {
	*Auto
	view    *state.View
	now     time.Time
	state   record.Row[autoState]
	learned map[uint64]*example

	stored   []lesson       // mail in users' folders, which is yet to be read
	captured []parsedLesson // sent mail and trap mail
	budgets  map[store.AccountID]*record.Row[budget]
	changes  []record.Change
}

// Learn learns one batch, unless the last one is too recent. The leader calls it periodically,
// from one goroutine.
func (a *Auto) Learn(ctx context.Context) error {
	b, err := a.plan()
	if err != nil {
		return fmt.Errorf("select mail for automatic training: %w", err)
	}
	if len(b.changes) == 0 {
		return nil
	}
	if lessons := slices.Concat(b.captured, a.readStored(ctx, b.stored)); len(lessons) > 0 {
		examples, err := a.site.exampleChanges(lessons)
		if err != nil {
			return err
		}
		b.changes, b.state.Value.LastBatch = append(b.changes, examples...), b.now
	}
	err = a.site.change(ctx, append(b.changes, autoStates.Save(b.state))...)
	if err != nil && !errors.Is(err, store.ErrConflict) { // after a conflict, the next call plans again
		return fmt.Errorf("store the spam training data: %w", err)
	}
	return nil
}

func (a *Auto) plan() (_ *autoBatch, err error) {
	if _, err := a.site.readExamples(); err != nil {
		return nil, err
	}
	b := &autoBatch{Auto: a, view: a.site.store.View(), now: a.cfg.Now(), learned: a.site.examples().byEmail,
		budgets: map[store.AccountID]*record.Row[budget]{}}
	defer b.view.Close()
	if b.state, err = autoStates.Get(b.view, record.Site, ""); err != nil || !b.isDue() {
		return b, err
	}
	if err := b.addCaptures(); err != nil {
		return nil, err
	}
	if a.cfg.LearnsHam() {
		if err := b.visitAccounts(); err != nil {
			return nil, err
		}
	}
	for _, row := range b.budgets {
		b.changes = append(b.changes, budgets.Save(*row))
	}
	return b, nil
}

func (b *autoBatch) isDue() bool {
	since := b.now.Sub(b.state.Value.LastBatch).Abs() // the last leader's clock may be ahead
	if since < batchPause || since >= plentifulBatchPause {
		return since >= batchPause
	}
	ham := 0
	for _, e := range b.learned {
		if e.class == bayes.Ham {
			ham++
		}
	}
	return ham < plentifulHam
}

// readStored returns the lessons whose messages qualify as ham. It drops unreadable messages,
// because no user asked for them and other mail will do as well.
func (a *Auto) readStored(ctx context.Context, lessons []lesson) (ham []parsedLesson) {
	ctx, cancel := context.WithTimeout(ctx, batchReadTime)
	defer cancel()
	for _, l := range lessons {
		sample, err := a.site.sample(ctx, l.email)
		if err != nil || sample == nil || sample.IsAutomatic() {
			continue
		}
		if l.source == Kept && a.site.contradictsKeeping(l.account, sample) {
			continue
		}
		ham = append(ham, parsedLesson{l, sample})
	}
	return ham
}

// stopLearning drops what waits to be learned from an account, or from all accounts (0), except
// users' reports. It also excludes the mail that exists now from automatic learning.
func (s *Site) stopLearning(ctx context.Context, account uint64) error {
	return record.Retry(ctx, func() error {
		v := s.store.View()
		folders, err := unqueueFolders(v, account)
		captured, err2 := dropCaptures(v, account)
		stored, err3 := excludeStored(v, store.AccountID(account))
		v.Close()
		if err := errors.Join(err, err2, err3); err != nil {
			return err
		}
		for part := range slices.Chunk(folders, batchesPerCommand) {
			if err := s.change(ctx, part...); err != nil {
				return err
			}
		}
		return s.change(ctx, slices.Concat(captured, stored)...)
	})
}

// excludeStored always writes the autoState, so that a batch that is already planned fails.
func excludeStored(v *state.View, account store.AccountID) ([]record.Change, error) {
	cluster, err := v.Cluster()
	if err != nil {
		return nil, err
	}
	site, err := autoStates.Get(v, record.Site, "")
	if err != nil {
		return nil, err
	}
	if account == record.Site {
		site.Value.Forgotten = cluster.NextEmail
		return []record.Change{autoStates.Save(site)}, nil
	}
	if _, err := v.Account(account); err != nil {
		return nil, store.IgnoreNotFound(err)
	}
	row, err := budgets.Get(v, account, "")
	row.Value.Forgotten = cluster.NextEmail
	return []record.Change{autoStates.Save(site), budgets.Save(row)}, err
}
