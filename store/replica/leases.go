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
	// again. That leaves time for mail, and lets a slower node catch up.
	restAbove = 50 * time.Millisecond
	maxRest   = time.Second
)

// leases are the tickets that wait in this node's queue of bulk commands, or that it has admitted.
type leases struct {
	queue *fairqueue.Queue

	mu   sync.Mutex
	open map[ticket]*lease // guarded by mu
}

type lease struct {
	end    context.CancelFunc
	expiry *time.Timer // nil until it is admitted; guarded by leases.mu
}

func newLeases() *leases {
	return &leases{queue: fairqueue.New(bulkBudget), open: map[ticket]*lease{}}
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
		time.AfterFunc(l.rest(time.Since(admitted)), func() { l.queue.Release(request) })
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

func (l *leases) rest(took time.Duration) time.Duration {
	if took <= restAbove || l.queue.Waiting() == 0 {
		return 0
	}
	return min(took, maxRest)
}
