package replica

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/quorumail/quorumail/internal/task"
)

const (
	// A node is busy for busyFor after a client's command, or the readiness probe, took longer than
	// slowAnswer.
	slowAnswer = 500 * time.Millisecond
	busyFor    = 2 * time.Second
	// On a busy node, background work pauses for yieldPause and then runs for yieldGap, so that it
	// ends even if the overload does not.
	yieldPause = 2 * time.Second
	yieldGap   = time.Second
)

type backgroundKey struct{}

// Background marks the commands proposed with the returned context as work that no client waits
// for. They yield to all others.
func Background(ctx context.Context) context.Context {
	return context.WithValue(ctx, backgroundKey{}, true)
}

func inBackground(job func(context.Context) error) func(context.Context) error {
	return func(ctx context.Context) error { return job(Background(ctx)) }
}

func isBackground(ctx context.Context) bool { return ctx.Value(backgroundKey{}) != nil }

// pressure tracks whether clients have had to wait recently.
type pressure struct{ busy atomic.Pointer[period] }

type period struct{ from, until time.Time }

// observe notes a wait that began at start and ends now.
func (p *pressure) observe(start time.Time) {
	now := time.Now()
	if now.Sub(start) <= slowAnswer {
		return
	}
	next := period{now, now.Add(busyFor)}
	if old := p.busy.Load(); old != nil && now.Before(old.until) {
		next.from = old.from
	}
	p.busy.Store(&next)
}

// pause returns how long background work should wait now.
func (p *pressure) pause() time.Duration {
	busy := p.busy.Load()
	if busy == nil {
		return 0
	}
	return max(0, min(time.Until(busy.until), yieldPause-time.Since(busy.from)%(yieldPause+yieldGap)))
}

// Yielding reports whether background work should pause, because clients of this node are waiting.
// It is never true for more than two seconds at a time.
func (r *Replica) Yielding() bool { return r.pressure.pause() > 0 }

// yield waits while background work should pause, but leaves the caller time to do its work.
func (r *Replica) yield(ctx context.Context) {
	if pause := r.pressure.pause(); pause > 0 {
		ctx, cancel := waitingTime(ctx)
		defer cancel()
		task.Sleep(ctx, pause)
	}
}
