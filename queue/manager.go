package queue

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/bodywait"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// Manager works on the entries of which this node is the owner.
type Manager struct {
	cfg           Config
	attempts      *batcher[*storepb.QueueRef]
	outcomes      *batcher[*storepb.QueueOutcome]
	wake          chan struct{} // capacity 1
	cancelUnsent  chan struct{} // capacity 1: what is under way is to end, but for what waits for an answer
	cancelAnswers chan struct{} // capacity 1: no answer is awaited any more
	ended         chan jobResult
	helpers       chan []string // nodes that have nothing to do, while this one has too much
	leaving       atomic.Bool   // no new work
	running       atomic.Int64  // jobs
	awaited       atomic.Int64  // jobs that sent a message to its end; most wait for the answer
	telling       turns
	bodyWait      bodywait.Budget // keeps unavailable bodies from taking up the jobs
	overloaded    atomic.Bool     // entries wait for nothing but a free job
	untold        atomic.Int64    // when a notice for a postmaster found none, Unix milliseconds; 0: the last one found one

	mu       sync.Mutex
	hints    []entryID                // entries that changed; guarded by mu
	accounts map[store.AccountID]bool // that changed; guarded by mu
	missed   bool                     // there was more than hints can hold; guarded by mu

	// What follows is of the loop of Run alone.

	active         *activeQueue
	scan           dueScan
	newlyActive    map[string]bool // destinations of what came into the active queue at this turn
	backOffChecked time.Time       // when it was last asked of all destinations whether they are left alone
	jobs           int
	loadMeasured   time.Time // when overloaded was last set
}

// maxHints bounds what is remembered between two turns of the loop; the rest is found in the store.
const maxHints = 5000

// New makes a Manager.
func New(cfg Config) (*Manager, error) {
	cfg, err := cfg.withDefaults()
	if err != nil {
		return nil, err
	}
	m := &Manager{cfg: cfg, wake: make(chan struct{}, 1), cancelUnsent: make(chan struct{}, 1), cancelAnswers: make(chan struct{}, 1), ended: make(chan jobResult), helpers: make(chan []string), accounts: map[store.AccountID]bool{}, telling: newTurns(),
		active: newActiveQueue(cfg.InMemory, cfg.PerDestination()), scan: dueScan{overflow: map[uint64]state.DueEntry{}}, newlyActive: map[string]bool{}}
	m.active.hosts.now, m.active.hosts.onAnswer = cfg.Now, m.wakeLoop
	m.attempts = newBatcher(maxRefs, m.writeAttempts)
	m.outcomes = newBatcher(maxRefs, m.writeOutcomes)
	return m, nil
}

// Queued tells of entries that became this node's, or changed; all: that there may be others. It is replica.OnQueued's.
func (m *Manager) Queued(entries []*storepb.QueueEntry, all bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.missed = m.missed || all || len(m.hints)+len(entries) > maxHints
	for _, e := range entries {
		if !m.missed {
			m.hints = append(m.hints, idOf(e))
		}
	}
	m.wakeLoop()
}

func (m *Manager) drainHints() (hints []entryID, accounts map[store.AccountID]bool, missed bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	hints, missed = m.hints, m.missed
	m.hints, m.missed = nil, false
	if len(m.accounts) > 0 { // an empty one stays ours, and the caller must not see it fill
		accounts, m.accounts = m.accounts, map[store.AccountID]bool{}
	}
	return hints, accounts, missed
}

func (m *Manager) wakeLoop() { task.Wake(m.wake) }

// Run works until ctx ends, and then for Config.Finish at most until what is under way is written. Call it once.
func (m *Manager) Run(ctx context.Context) error {
	writing, stopWriting := context.WithCancel(context.WithoutCancel(ctx))
	defer stopWriting()
	var g errgroup.Group
	for range writers {
		g.Go(func() error { m.attempts.run(writing); return nil })
		g.Go(func() error { m.outcomes.run(writing); return nil })
	}
	g.Go(func() error { m.handOvers(ctx); return nil })
	g.Go(func() error { m.findIdleNodes(ctx); return nil })
	m.loop(ctx, writing, stopWriting)
	stopWriting()
	return g.Wait()
}

// writers is how many commands of a kind are under way at once.
const writers = 4

// loop is the owner of the active queue. Jobs run in goroutines of their own: they work under one context, and write what came of it under another.
func (m *Manager) loop(ctx, writing context.Context, stopWriting func()) {
	working, stopWork := context.WithCancel(writing)
	defer stopWork()
	answers, stopAnswers := context.WithCancel(writing)
	defer stopAnswers()
	orphans := time.NewTimer(0)
	defer orphans.Stop()
	for {
		m.fillActiveQueue()
		m.deferBackedOff(writing, m.cfg.Now())
		m.startJobs(contexts{ctx, working, answers, writing})
		m.measureLoad(m.cfg.Now())
		timer := time.NewTimer(m.idle())
		select {
		case <-m.wake:
		case <-timer.C:
		case <-orphans.C:
			m.freeOrphans(writing)
			orphans.Reset(orphansEvery)
		case end := <-m.ended:
			m.finishJob(writing, end)
		case idle := <-m.helpers:
			m.shareQueue(writing, idle)
		case <-m.cancelUnsent:
			stopWork()
		case <-m.cancelAnswers:
			stopWork()
			stopAnswers()
		case <-ctx.Done():
			timer.Stop()
			m.finish(func() { stopWork(); stopAnswers() }, stopWriting)
			return
		}
		timer.Stop()
	}
}

// contexts are those of a job: run ends with Run's, working a little later, answers when another system is not listened to any more, writing when nothing
// can be written any more.
type contexts struct{ run, working, answers, writing context.Context }

// finish waits for the jobs that run. It cuts what takes too long, and then also what cannot be written.
func (m *Manager) finish(cuts ...func()) {
	timer := time.NewTimer(m.cfg.Finish)
	defer timer.Stop()
	for m.jobs > 0 {
		select {
		case <-m.ended:
			m.jobs--
		case <-timer.C:
			if len(cuts) > 0 {
				cuts[0]()
				cuts = cuts[1:]
				timer.Reset(m.cfg.Finish)
			}
		}
	}
	m.running.Store(0)
}

// idle is how long there is nothing to do.
func (m *Manager) idle() time.Duration {
	const longest = 5 * time.Second // what was left alone is tried again
	switch {
	case m.scan.more || m.overflowFits():
		return 0
	case m.scan.nextDue.IsZero():
		return task.Aligned(longest)
	}
	return min(task.Aligned(longest), max(0, m.scan.nextDue.Sub(m.cfg.Now())))
}
