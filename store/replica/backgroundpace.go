package replica

import (
	"context"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/quorumail/quorumail/store"
)

// firstBackgroundPace is above the repair's, because the work does not load the other nodes.
const firstBackgroundPace = rate.Limit(64 << 20)

// NewPace returns a function that waits until n more bytes of background work on this node are due.
// The rate rises while read barriers are as fast as at rest, and falls when they take longer. The
// work also pauses while the node is Yielding. An off-site replica has no clients, so work there
// never waits.
func (r *Replica) NewPace() func(ctx context.Context, n int) error {
	if r.Role() == store.RoleReplica {
		return func(ctx context.Context, _ int) error { return ctx.Err() }
	}
	pacer := newBackgroundPacer(newPacer(r.pace.barrier, r.pace.longest), &r.wg)
	return func(ctx context.Context, n int) error {
		r.yield(ctx)
		return pacer.wait(ctx, n)
	}
}

// backgroundPacer paces work that has a single goroutine. It measures in another one, because the
// work would otherwise stand still whenever its effect is measured.
type backgroundPacer struct {
	*pacer
	measuring *sync.WaitGroup

	offerMu sync.Mutex
	offered time.Time // when adjust was last started; guarded by offerMu
}

func newBackgroundPacer(p *pacer, measuring *sync.WaitGroup) *backgroundPacer {
	p.first = firstBackgroundPace
	p.limiter.SetLimit(p.first)
	return &backgroundPacer{pacer: p, measuring: measuring}
}

func (p *backgroundPacer) wait(ctx context.Context, n int) error {
	p.offerMu.Lock()
	if now := time.Now(); now.Sub(p.offered) >= paceEvery/4 {
		p.offered = now
		// A measurement has its own time limit. If the end of a request cut it short, that would count as overload.
		p.measuring.Go(func() { p.adjust(context.WithoutCancel(ctx)) })
	}
	p.offerMu.Unlock()
	if p.limiter.Limit() >= maxPace {
		return p.awaitRest(ctx)
	}
	return p.awaitBytes(ctx, n)
}
