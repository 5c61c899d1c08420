package sasl

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/quorumail/quorumail/internal/ratelimit"
)

// LoginTimeout is the deadline that a server gives one login. It is much longer than that of a read
// barrier, because the login may have to wait for the password hashes of many other logins.
const LoginTimeout = 45 * time.Second

type clientKey struct{}

// WithClient returns a context whose password hashes are queued on behalf of a client. A [Hasher]
// serves networks in turn, and the user names of one network in turn. A client that guesses
// passwords therefore delays a login from elsewhere, or as another user, by one hash per round.
// Calls without a client count as one network.
func WithClient(ctx context.Context, remote netip.Addr, user string) context.Context {
	network := ratelimit.Network(remote)
	site := network
	if network.Addr().Is6() {
		site, _ = network.Addr().Prefix(48) // one customer often has 65,536 networks
	}
	return context.WithValue(ctx, clientKey{}, []string{site.String(), network.String(), user})
}

// hashQueue limits the number of concurrent hashes, and orders the callers that have to wait.
type hashQueue struct {
	maxRunning, maxWaiting int

	mu      sync.Mutex
	running int
	waiting group // Invariant: it is empty unless running == maxRunning.
}

// waiter is a caller of enter that has to wait.
type waiter struct {
	path   []string   // the names of its groups, from the outermost
	result chan error // receives nil for its turn, or ErrBusy; buffered
}

// enter waits for a turn. The caller must call leave unless enter fails.
func (q *hashQueue) enter(ctx context.Context) error {
	w := q.join(ctx)
	if w == nil {
		return nil
	}
	select {
	case err := <-w.result:
		return err
	case <-ctx.Done():
	}
	q.mu.Lock()
	removed := q.waiting.remove(w, w.path)
	q.mu.Unlock()
	if !removed && <-w.result == nil {
		q.leave() // the turn came at the same moment
	}
	return fmt.Errorf("wait to check a password: %w", context.Cause(ctx))
}

// join takes a free turn and returns nil, or else queues a waiter. A full queue drops the newest
// waiter of the client that has the most, so that one client cannot keep the others out.
func (q *hashQueue) join(ctx context.Context) *waiter {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.running < q.maxRunning {
		q.running++
		return nil
	}
	path, ok := ctx.Value(clientKey{}).([]string)
	if !ok {
		path = []string{""}
	}
	w := &waiter{path: path, result: make(chan error, 1)}
	q.waiting.add(w, path)
	if q.waiting.size > q.maxWaiting {
		dropped := q.waiting.newestOfLargest()
		q.waiting.remove(dropped, dropped.path)
		dropped.result <- ErrBusy
	}
	return w
}

// leave passes the caller's turn to the next waiter.
func (q *hashQueue) leave() {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.waiting.size == 0 {
		q.running--
		return
	}
	q.waiting.next().result <- nil
}

// group is a node in a tree of waiters. It has either subgroups or waiters, and is never empty
// unless it is the root.
type group struct {
	name      string
	size      int       // waiters in the whole subtree
	subgroups []*group  // in the order of their next turns
	waiters   []*waiter // oldest first
}

func (g *group) index(name string) int {
	return slices.IndexFunc(g.subgroups, func(sub *group) bool { return sub.name == name })
}

func (g *group) add(w *waiter, path []string) {
	g.size++
	if len(path) == 0 {
		g.waiters = append(g.waiters, w)
		return
	}
	i := g.index(path[0])
	if i < 0 {
		i, g.subgroups = len(g.subgroups), append(g.subgroups, &group{name: path[0]})
	}
	g.subgroups[i].add(w, path[1:])
}

// remove reports whether w was still waiting.
func (g *group) remove(w *waiter, path []string) bool {
	if len(path) == 0 {
		g.waiters = slices.DeleteFunc(g.waiters, func(other *waiter) bool { return other == w })
		found := len(g.waiters) < g.size
		g.size = len(g.waiters)
		return found
	}
	i := g.index(path[0])
	if i < 0 || !g.subgroups[i].remove(w, path[1:]) {
		return false
	}
	if g.size--; g.subgroups[i].size == 0 {
		g.subgroups = slices.Delete(g.subgroups, i, i+1)
	}
	return true
}

// next removes the waiter whose turn it is, and moves its groups to the end of their rounds.
func (g *group) next() *waiter {
	g.size--
	if len(g.waiters) > 0 {
		w := g.waiters[0]
		g.waiters = slices.Delete(g.waiters, 0, 1)
		return w
	}
	sub := g.subgroups[0]
	g.subgroups = slices.Delete(g.subgroups, 0, 1)
	w := sub.next()
	if sub.size > 0 {
		g.subgroups = append(g.subgroups, sub)
	}
	return w
}

func (g *group) newestOfLargest() *waiter {
	if len(g.waiters) > 0 {
		return g.waiters[len(g.waiters)-1]
	}
	largest := g.subgroups[0]
	for _, sub := range g.subgroups {
		if sub.size >= largest.size {
			largest = sub
		}
	}
	return largest.newestOfLargest()
}
