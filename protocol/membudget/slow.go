package membudget

import (
	"cmp"
	"slices"
	"sync"
	"time"
)

// patience is how long in total a request may wait for its client before it can be evicted.
const patience = 5 * time.Second

// clientWait records how long a request has waited for its client.
type clientWait struct {
	mu    sync.Mutex
	calls int           // reads and writes in progress; guarded by mu, as all below
	since time.Time     // when the first of them began
	total time.Duration // of earlier ones
	abort func()
}

// AwaitClient marks a read from the client or a write to it, which lasts until done is called.
// If the client is slow and other requests need the lease's memory, abort is called before done
// returns. It must make the read or write fail, and must not block.
func (l *Lease) AwaitClient(abort func()) (done func()) {
	if l == nil {
		return func() {}
	}
	c := &l.client
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.calls++; c.calls == 1 {
		c.since = time.Now()
	}
	c.abort = abort
	return c.end
}

func (c *clientWait) end() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.calls--; c.calls == 0 {
		c.total += time.Since(c.since)
	}
}

// abortIfSlow reports whether it aborted a read or write.
func (c *clientWait) abortIfSlow() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	slow := c.calls > 0 && c.total+time.Since(c.since) >= patience
	if slow {
		c.abort()
	}
	return slow
}

// holder is a lease with what it and its account held at one moment.
type holder struct {
	lease                   *Lease
	heldBytes, accountBytes int64
}

// evictFor disconnects slow clients until their memory is enough for a waiter. Those of the
// accounts that hold the most go first.
func (b *Budget) evictFor(w *waiter) {
	holders, shortage := b.inTheWay(w)
	slices.SortFunc(holders, func(x, y holder) int {
		return cmp.Or(cmp.Compare(y.accountBytes, x.accountBytes), cmp.Compare(y.heldBytes, x.heldBytes))
	})
	for _, h := range holders {
		if shortage > 0 && h.lease.client.abortIfSlow() {
			shortage -= h.heldBytes
			b.mu.Lock()
			b.counts.evicted++
			b.mu.Unlock()
		}
	}
}

// inTheWay returns the leases that may be evicted for a waiter, and how much the waiter lacks. A
// large request never evicts those of another account that holds little.
func (b *Budget) inTheWay(w *waiter) (holders []holder, shortage int64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if !slices.Contains(b.waiters, w) {
		return nil, 0
	}
	own := b.accountShortage(w.lease, w.n)
	for _, a := range b.accounts {
		if a != w.lease.account && (own > 0 || a.heldBytes < min(w.accountTotal(), b.lightBytes())) {
			continue
		}
		for l := range a.leases {
			if l != w.lease && l.heldBytes > 0 {
				holders = append(holders, holder{l, l.heldBytes, a.heldBytes})
			}
		}
	}
	return holders, cmp.Or(own, b.nodeShortage(w.lease, w.n))
}
