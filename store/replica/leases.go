package replica

import (
	"context"
	"sync"
	"time"

	"github.com/quorumail/quorumail/store/replica/internal/fairqueue"
)

const (
	// leaseTime is how long an admitted command keeps its part of the budget if its node neither
	// renews nor releases it.
	leaseTime = 5 * time.Second
	// While others wait, a command that took longer than restAbove keeps its part for as long
	// again. That leaves time for mail.
	restAbove = 50 * time.Millisecond
	maxRest   = time.Second
	// shrinkAbove is how long a command may take before fewer are admitted at once.
	shrinkAbove = 250 * time.Millisecond
	// For lagTime after a serving node has reported that it is behind, every command rests lagRests
	// times as long as it took. lagTime outlasts a readiness probe.
	lagTime    = 4 * time.Second
	lagRests   = 8
	maxLagRest = 3 * time.Second
)

// leases are the tickets that wait in this node's queue of bulk commands, or that it has admitted.
type leases struct {
	queue *fairqueue.Queue

	mu     sync.Mutex
	open   map[ticket]*lease // guarded by mu
	lagged time.Time         // when a node last reported that it is behind; guarded by mu
}

type lease struct {
	end    context.CancelFunc
	expiry *time.Timer // nil until it is admitted; guarded by leases.mu
}

func newLeases() *leases {
	return &leases{queue: fairqueue.New(leastBudget), open: map[ticket]*lease{}}
}

// acquire waits until the request is admitted, ctx ends, or the ticket is released.
func (l *leases) acquire(ctx context.Context, t ticket, request fairqueue.Request) error {
	held, end := context.WithCancel(context.WithoutCancel(ctx))
	entry := &lease{end: end}
	l.mu.Lock()
	l.open[t] = entry
	l.mu.Unlock()
	stop := context.AfterFunc(ctx, end)
	err := l.queue.Admit(held, request)
	stop()
	if err != nil {
		l.release(t)
		return err
	}
	admitted := time.Now()
	l.mu.Lock()
	defer l.mu.Unlock()
	entry.expiry = time.AfterFunc(leaseTime, func() { l.expire(t) })
	context.AfterFunc(held, func() {
		entry.expiry.Stop()
		l.release(t) // ctx may have ended it
		took := time.Since(admitted)
		rest := l.rest(took)
		l.adapt(request, took)
		time.AfterFunc(rest, func() { l.queue.Release(request) })
	})
	return nil
}

// release ends a ticket's wait or its lease. It ignores an unknown ticket.
func (l *leases) release(t ticket) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if entry := l.open[t]; entry != nil {
		delete(l.open, t)
		entry.end()
	}
}

func (l *leases) renew(t ticket) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if entry := l.open[t]; entry != nil && entry.expiry != nil {
		entry.expiry.Reset(leaseTime)
	}
}

// expire ends all tickets of a process that has let one expire. If it is frozen, each of them would
// otherwise be admitted and expire in turn.
func (l *leases) expire(t ticket) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for other, entry := range l.open {
		if other.Incarnation == t.Incarnation {
			delete(l.open, other)
			entry.end()
		}
	}
}

// adapt treats the budget as TCP treats its congestion window. An estimate cannot know the speed of
// the machine, nor the size of the messages' records, which keywords can multiply.
func (l *leases) adapt(done fairqueue.Request, took time.Duration) {
	switch {
	case took > shrinkAbove:
		l.queue.Resize(func(budget uint64) uint64 { return max(budget/2, leastBudget) })
	case l.queue.Waiting() > 0 && !l.lagging(): // a budget that is not used up proves nothing
		l.queue.Resize(func(budget uint64) uint64 { return min(budget+done.Cost, 2*budget, bulkBudget) })
	}
}

// slowDown never stops bulk commands, because they may not be why the node is behind.
func (l *leases) slowDown(ticket) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.lagged = time.Now()
	l.queue.Resize(func(uint64) uint64 { return leastBudget })
}

func (l *leases) lagging() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return time.Since(l.lagged) < lagTime
}

func (l *leases) rest(took time.Duration) time.Duration {
	switch {
	case l.lagging():
		return min(lagRests*took, maxLagRest)
	case took <= restAbove || l.queue.Waiting() == 0:
		return 0
	}
	return min(took, maxRest)
}
