package smtpd

import (
	"context"
	"runtime"
	"runtime/metrics"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/store"
)

const (
	// maxTurns clients may begin at once. Each that finishes makes room for another.
	maxTurns = 64
	// Every throttleStep, newTurns more clients may begin. For calmTime after the node was saturated,
	// only one may.
	throttleStep = 50 * time.Millisecond
	newTurns     = 8
	calmTime     = 5 * time.Second
	// The store is saturated when maxStoring messages of a listener wait for it, and the CPUs are when
	// more than maxRunnable goroutines wait for each. More work would only delay Raft.
	maxStoring  = 64
	maxRunnable = 32
	// A client that finds maxThrottled others waiting, or has waited for throttleTime, gets 421.
	maxThrottled = 1024
	throttleTime = 20 * time.Second
)

// throttle makes clients wait for a turn before they send a message. Without it an overloaded node
// receives all messages at once, starves Raft, and stores hardly any (ADR 0160).
//
// The number of clients with a turn has no fixed limit. It grows while the node has capacity, so slow
// or idle clients keep nobody out.
type throttle struct {
	cpuSaturated func() bool
	warning      rate.Sometimes
	storing      chan struct{} // one element per message in the store
	waiting      atomic.Int64
	stopping     atomic.Bool   // waiting clients are refused
	front        chan struct{} // capacity 1; held by the client that has waited longest

	mu        sync.Mutex
	turns     int       // that are free; guarded by mu
	stepped   time.Time // guarded by mu
	saturated time.Time // when the node was last found so; guarded by mu
}

func newThrottle() *throttle {
	return &throttle{cpuSaturated: cpuSaturated, warning: rate.Sometimes{Interval: 10 * time.Second},
		storing: make(chan struct{}, maxStoring), front: make(chan struct{}, 1), turns: maxTurns}
}

func cpuSaturated() bool {
	runnable := []metrics.Sample{{Name: "/sched/goroutines/runnable:goroutines"}}
	metrics.Read(runnable)
	return runnable[0].Value.Uint64() > uint64(maxRunnable*runtime.GOMAXPROCS(0))
}

// await waits for a turn, in order of arrival. It returns false if the client must be refused.
func (t *throttle) await(ctx context.Context) bool {
	if t.waiting.Load() == 0 && t.take() {
		return true
	}
	defer t.waiting.Add(-1)
	if t.waiting.Add(1) > maxThrottled {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, throttleTime)
	defer cancel()
	select {
	case t.front <- struct{}{}:
		defer func() { <-t.front }()
	case <-ctx.Done():
		return false
	}
	for !t.take() {
		if t.stopping.Load() || !task.Sleep(ctx, throttleStep/5) {
			return false
		}
	}
	return true
}

func (t *throttle) take() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.storing) == maxStoring {
		t.turns, t.saturated = 0, time.Now()
		return false
	}
	if t.turns == 0 && time.Since(t.stepped) >= throttleStep {
		t.step()
	}
	if t.turns == 0 {
		return false
	}
	t.turns--
	return true
}

// step makes new turns: at least one, so that other protocols cannot starve incoming mail.
func (t *throttle) step() {
	t.stepped, t.turns = time.Now(), newTurns
	if t.cpuSaturated() {
		t.saturated = t.stepped
	}
	if time.Since(t.saturated) < calmTime {
		t.turns = 1
	}
}

// done ends a turn. A saturated node does not pass it on, so that the work in progress shrinks.
func (t *throttle) done() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if time.Since(t.saturated) >= throttleStep {
		t.turns = min(t.turns+1, maxTurns)
	}
}

// enterStore waits until the store has room for another message. Slow clients that got their turns
// one by one can still finish all at once.
func (t *throttle) enterStore(ctx context.Context, limit time.Duration) (leave func(), err error) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	select {
	case t.storing <- struct{}{}:
		return func() { <-t.storing }, nil
	case <-ctx.Done():
		return nil, store.Errorf(store.ErrUnavailable, "the node is overloaded: %w", ctx.Err())
	}
}

// nextTurn ends the connection's turn, if it has one, and waits for another.
func (w *wire) nextTurn() bool {
	w.endTurn()
	w.hasTurn.Store(w.srv.throttle.await(w.base))
	return w.hasTurn.Load()
}

func (w *wire) endTurn() {
	if w.hasTurn.Swap(false) {
		w.srv.throttle.done()
	}
}

// overloaded returns the text of the 421 for a client that gets no turn. It does not log each
// client, because that would add to the load.
func (s *Server) overloaded() string {
	if s.throttle.stopping.Load() {
		return s.cfg.Hostname + " Shutting down, try again later"
	}
	s.throttle.warning.Do(func() {
		s.cfg.Logger.Warn("deferring mail, because the node is overloaded", "pkg", "smtpd", "mode", s.cfg.Mode.String())
	})
	return s.cfg.Hostname + " Too busy, try again later"
}
