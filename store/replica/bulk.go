package replica

import (
	"context"
	"sync"
	"time"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// Every node applies one command at a time. An account that changes whole mailboxes from many
// sessions could use all of that time: other clients would wait for seconds, and a node that is
// behind would never catch up. So each node proposes one bulk command per account at a time. If
// that command was slow and another is already waiting, the next one is delayed as well. A single
// session never waits. The limit only delays: a command goes ahead once it has waited for half of its
// time, so that it neither fails in the queue nor reaches the log too late to learn its outcome.
const (
	bulkMessages = 64 // a command on fewer messages is not limited
	// The delay is bulkDelayFactor times what the last command took beyond bulkFast.
	bulkFast        = 50 * time.Millisecond
	bulkDelayFactor = 3
	maxBulkDelay    = time.Second
)

// bulkLimiter runs the bulk commands of each account one after the other, in order of arrival.
type bulkLimiter struct {
	mu     sync.Mutex
	queues map[uint64]*bulkQueue // by account, while in use; guarded by mu
}

type bulkQueue struct {
	slot  chan struct{} // capacity 1; full during a command and the delay after it
	users int           // the holder of the slot and those that wait; guarded by bulkLimiter.mu
}

// admit waits until c may be proposed or ctx ends. Call done when the proposal has ended.
func (l *bulkLimiter) admit(ctx context.Context, c *storepb.Command) (done func()) {
	account, messages := bulkSize(c)
	if messages < bulkMessages {
		return func() {}
	}
	if deadline, ok := ctx.Deadline(); ok {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, time.Until(deadline)/2)
		defer cancel()
	}
	q := l.join(account)
	select {
	case q.slot <- struct{}{}:
	case <-ctx.Done():
		l.leave(account, q)
		return func() {}
	}
	began := time.Now()
	release := func() {
		<-q.slot
		l.leave(account, q)
	}
	return func() {
		if delay := min(bulkDelayFactor*(time.Since(began)-bulkFast), maxBulkDelay); delay > 0 && l.contended(q) {
			time.AfterFunc(delay, release)
			return
		}
		release()
	}
}

func (l *bulkLimiter) join(account uint64) *bulkQueue {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.queues == nil {
		l.queues = map[uint64]*bulkQueue{}
	}
	q := l.queues[account]
	if q == nil {
		q = &bulkQueue{slot: make(chan struct{}, 1)}
		l.queues[account] = q
	}
	q.users++
	return q
}

func (l *bulkLimiter) leave(account uint64, q *bulkQueue) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if q.users--; q.users == 0 {
		delete(l.queues, account)
	}
}

func (l *bulkLimiter) contended(q *bulkQueue) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return q.users > 1
}

// bulkSize returns whose messages a command flags, copies, moves or expunges, and how many at most.
func bulkSize(c *storepb.Command) (account, messages uint64) {
	switch op := c.Op.(type) {
	case *storepb.Command_StoreFlags:
		return op.StoreFlags.GetAccount(), countUIDs(op.StoreFlags)
	case *storepb.Command_CopyMessages:
		return op.CopyMessages.GetAccount(), countUIDs(op.CopyMessages)
	case *storepb.Command_Expunge:
		return op.Expunge.GetAccount(), countUIDs(op.Expunge)
	case *storepb.Command_ChangeMessages:
		m := op.ChangeMessages
		return m.GetAccount(), countUIDs(m.GetFlags()...) + countUIDs(m.GetCopies()...) + countUIDs(m.GetExpunged()...)
	}
	return 0, 0
}

func countUIDs[T interface{ GetUids() []byte }](ops ...T) (n uint64) {
	for _, op := range ops {
		if set, err := store.UnpackUIDs(op.GetUids()); err == nil { // the state refuses an invalid set
			n += set.Len()
		}
	}
	return n
}
