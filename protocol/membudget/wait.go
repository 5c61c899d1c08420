package membudget

import (
	"cmp"
	"slices"
	"time"
)

const (
	// maxWait is how long a lease waits to grow before it is refused.
	maxWait = 15 * time.Second
	// evictEvery is how often a waiting lease looks for slow clients that hold the memory it needs.
	evictEvery = 500 * time.Millisecond
)

// waiter is a lease that waits to grow by n bytes.
type waiter struct {
	lease  *Lease
	n      int64
	result chan error // buffered
}

// request grants n bytes, refuses them, or returns a waiter. It needs b.mu.
func (b *Budget) request(l *Lease, n int64) (*waiter, error) {
	if n <= 0 {
		return nil, nil
	}
	if n > b.requestBytes()-l.heldBytes {
		b.counts.tooLarge++
		return nil, ErrTooLarge
	}
	b.join(l)
	if b.fits(l, n) {
		b.add(l, n)
		return nil, nil
	}
	w := &waiter{lease: l, n: n, result: make(chan error, 1)}
	l.waits++
	b.waiters = append(b.waiters, w)
	if l.refused { // or a command about many messages would wait again for each of them
		b.finish(w, ErrBusy)
	} else {
		b.counts.waited++
		b.breakDeadlock()
	}
	return w, nil
}

func (b *Budget) wait(w *waiter) error {
	timeout, tick := time.NewTimer(maxWait), time.NewTicker(evictEvery)
	defer timeout.Stop()
	defer tick.Stop()
	for {
		select {
		case err := <-w.result:
			return err
		case <-tick.C:
			b.evictFor(w)
			continue
		case <-timeout.C:
		case <-w.lease.done:
		}
		b.mu.Lock()
		b.finish(w, ErrBusy)
		b.mu.Unlock()
		return <-w.result
	}
}

// finish ends a wait, unless it has ended already. It needs b.mu.
func (b *Budget) finish(w *waiter, err error) {
	i := slices.Index(b.waiters, w)
	if i < 0 {
		return
	}
	b.waiters = slices.Delete(b.waiters, i, i+1)
	w.lease.waits--
	if err == nil {
		b.add(w.lease, w.n)
	} else {
		w.lease.refused = true
		b.counts.busy++
		b.leaveIfIdle(w.lease)
	}
	w.result <- err
}

// dispatch hands out free memory. It needs b.mu.
func (b *Budget) dispatch() {
	for {
		var next *waiter
		for _, w := range b.waiters {
			if (next == nil || w.accountTotal() < next.accountTotal()) && b.fits(w.lease, w.n) {
				next = w
			}
		}
		if next == nil {
			b.breakDeadlock()
			return
		}
		b.finish(next, nil)
	}
}

// accountTotal is what the waiter's account would hold after the grant.
func (w *waiter) accountTotal() int64 { return w.lease.account.heldBytes + w.n }

// breakDeadlock refuses the largest waiting leases until another can hope to continue. It needs
// b.mu.
func (b *Budget) breakDeadlock() {
	for b.deadlocked() {
		b.finish(slices.MaxFunc(b.waiters, func(v, w *waiter) int {
			return cmp.Compare(v.lease.heldBytes, w.lease.heldBytes)
		}), ErrBusy)
	}
}

// deadlocked reports whether no waiter would fit even after all running requests have ended.
// Waiters that wait for their own account do not count: its largest lease runs or waits for the node.
func (b *Budget) deadlocked() bool {
	var stuckBytes int64
	for _, w := range b.waiters {
		stuckBytes += w.lease.heldBytes / int64(w.lease.waits)
	}
	hopeless := false
	for _, w := range b.waiters {
		if b.accountShortage(w.lease, w.n) > 0 {
			continue
		}
		if stuckBytes+w.n <= b.nodeLimit(w.lease, w.n) {
			return false
		}
		hopeless = true
	}
	return hopeless
}
