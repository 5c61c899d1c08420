package fairqueue

import (
	"context"
	"maps"
	"slices"
	"sync"
)

// Request describes a piece of work.
type Request struct {
	Key  uint64 // whose share the work counts against
	Cost uint64 // what the work takes of the budget
	// Charge is what the work counts for in its key's share. A Charge above Cost lets others go first.
	Charge uint64
}

// Queue admits requests. Its methods may be called concurrently.
type Queue struct {
	mu      sync.Mutex
	budget  uint64             // guarded by mu
	running uint64             // the cost of the admitted requests; guarded by mu
	waiting []*waiter          // by finish, then by arrival; guarded by mu
	now     float64            // virtual time; guarded by mu
	finish  map[uint64]float64 // of each key's last request, until virtual time passes it; guarded by mu
}

type waiter struct {
	Request
	finish   float64
	admitted chan struct{}
}

// New returns a queue that admits requests of a total cost up to budget. A more expensive request
// runs alone.
func New(budget uint64) *Queue { return &Queue{budget: budget, finish: map[uint64]float64{}} }

// Admit waits until r may run. Unless it returns the error of ctx, the caller must call Release.
func (q *Queue) Admit(ctx context.Context, r Request) error {
	w := q.enqueue(r)
	select {
	case <-w.admitted:
		return nil
	case <-ctx.Done():
		q.withdraw(w)
		return ctx.Err()
	}
}

// Release returns the cost of an admitted request to the budget.
func (q *Queue) Release(r Request) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.running -= r.Cost
	q.dispatch()
}

// Resize replaces the budget with what change makes of it. Admitted requests are not affected.
func (q *Queue) Resize(change func(budget uint64) uint64) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.budget = change(q.budget)
	q.dispatch()
}

// Waiting returns the number of requests that are not admitted yet.
func (q *Queue) Waiting() int {
	q.mu.Lock()
	defer q.mu.Unlock()
	return len(q.waiting)
}

func (q *Queue) enqueue(r Request) *waiter {
	q.mu.Lock()
	defer q.mu.Unlock()
	w := &waiter{Request: r, finish: max(q.now, q.finish[r.Key]) + float64(r.Charge), admitted: make(chan struct{})}
	q.finish[r.Key] = w.finish
	at := len(q.waiting)
	for at > 0 && q.waiting[at-1].finish > w.finish {
		at--
	}
	q.waiting = slices.Insert(q.waiting, at, w)
	q.dispatch()
	return w
}

// withdraw undoes enqueue, also if w was admitted meanwhile.
func (q *Queue) withdraw(w *waiter) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if at := slices.Index(q.waiting, w); at < 0 {
		q.running -= w.Cost
	} else {
		q.waiting = slices.Delete(q.waiting, at, at+1)
		q.finish[w.Key] -= float64(w.Charge)
	}
	q.dispatch()
}

// dispatch admits requests in order while they fit. The caller holds mu.
func (q *Queue) dispatch() {
	for len(q.waiting) > 0 && (q.running == 0 || q.running+q.waiting[0].Cost <= q.budget) {
		w := q.waiting[0]
		q.waiting = slices.Delete(q.waiting, 0, 1)
		q.running += w.Cost
		q.now += float64(w.Charge) / float64(max(len(q.finish), 1))
		maps.DeleteFunc(q.finish, func(_ uint64, finish float64) bool { return finish <= q.now })
		close(w.admitted)
	}
	if q.running == 0 { // the queue is idle, so no key owes another anything
		q.now = 0
		clear(q.finish)
	}
}
