package fairqueue

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
)

const budget = 100

func of(key, cost uint64) Request { return Request{Key: key, Cost: cost, Charge: cost} }

// admitted returns the waiters that have been admitted, and removes them from pending.
func admitted(pending *[]*waiter) (found []*waiter) {
	*pending = slices.DeleteFunc(*pending, func(w *waiter) bool {
		select {
		case <-w.admitted:
			found = append(found, w)
			return true
		default:
			return false
		}
	})
	return found
}

func TestOrder(t *testing.T) {
	for _, c := range []struct {
		name     string
		requests []Request
		want     [][]uint64 // the keys that run together, in order
	}{
		{"within the budget", []Request{of(1, 40), of(2, 40), of(3, 40)}, [][]uint64{{1, 2}, {3}}},
		{"above the budget", []Request{of(1, 500), of(2, 1)}, [][]uint64{{1}, {2}}},
		{"many requests of one key", []Request{of(1, 100), of(1, 100), of(1, 100), of(2, 100), of(3, 100)}, [][]uint64{{1}, {1}, {2}, {3}, {1}}},
		{"a cheap request", []Request{of(1, 100), of(2, 100), of(3, 100), of(4, 10)}, [][]uint64{{1}, {4}, {2}, {3}}},
		{"a higher charge", []Request{of(1, 100), {Key: 2, Cost: 100, Charge: 800}, of(3, 100)}, [][]uint64{{1}, {3}, {2}}},
	} {
		t.Run(c.name, func(t *testing.T) {
			q := New(budget)
			var pending []*waiter
			for _, r := range c.requests {
				pending = append(pending, q.enqueue(r))
			}
			var got [][]uint64
			for running := admitted(&pending); len(running) > 0; running = admitted(&pending) {
				var keys []uint64
				for _, w := range running {
					keys = append(keys, w.Key)
					q.Release(w.Request)
				}
				got = append(got, keys)
			}
			if !slices.EqualFunc(got, c.want, slices.Equal) || len(q.finish) != 0 {
				t.Errorf("got %v, want %v; %d keys are left", got, c.want, len(q.finish))
			}
		})
	}
}

// Each request is repeated as soon as it ends. Key 1 has ten sessions, and key 3 only cheap requests.
func TestKeysGetEqualShares(t *testing.T) {
	q := New(budget)
	pending := []*waiter{q.enqueue(of(2, 100)), q.enqueue(of(2, 100))}
	for range 10 {
		pending = append(pending, q.enqueue(of(1, 100)), q.enqueue(of(3, 20)))
	}
	served := map[uint64]uint64{}
	for range 1000 {
		for _, w := range admitted(&pending) {
			served[w.Key] += w.Cost
			pending = append(pending, q.enqueue(w.Request))
			q.Release(w.Request)
		}
	}
	if least, most := min(served[1], served[2], served[3]), max(served[1], served[2], served[3]); least < most*95/100 {
		t.Errorf("served by key: %v", served)
	}
}

func TestExpensiveRequestIsNotStarved(t *testing.T) {
	q := New(budget)
	running := q.enqueue(of(0, 1))
	expensive := q.enqueue(Request{Key: 1, Cost: budget, Charge: 8 * budget})
	for i := uint64(0); !slices.Contains(admitted(&[]*waiter{expensive}), expensive); i++ {
		if i > 100*budget {
			t.Fatal("cheap requests always go first")
		}
		next := q.enqueue(of(2+i%10, 1))
		q.Release(running.Request)
		running = next
	}
}

func TestCancelledRequestLeavesNoTrace(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := New(budget)
		q.enqueue(of(1, 10))
		ctx, cancel := context.WithCancel(t.Context())
		failed := make(chan error)
		go func() { failed <- q.Admit(ctx, of(2, 100)) }()
		synctest.Wait()
		pending := []*waiter{q.enqueue(Request{Key: 3, Cost: 10, Charge: 200})}
		cancel()
		if err := <-failed; !errors.Is(err, context.Canceled) {
			t.Errorf("got %v", err)
		}
		if len(admitted(&pending)) != 1 || q.running != 20 || q.Waiting() != 0 {
			t.Errorf("a cost of %d is running, and %d requests wait", q.running, q.Waiting())
		}
	})
}
