package drain

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/quorumail/quorumail/internal/task"
)

// Limits are the times of a drain. All are required.
type Limits struct {
	Idle  time.Duration // a connection that is silent for this long between operations is closed
	Grace time.Duration // afterwards, a client that never pauses is disconnected between operations
	Stall time.Duration // an operation whose client is silent for this long is aborted
	Total time.Duration // afterwards, the drain stops waiting
}

// DefaultLimits returns the limits of a node. With the other steps of a stop, Total fits into the
// TimeoutStopSec of the systemd unit.
func DefaultLimits() Limits {
	return Limits{Idle: 2 * time.Second, Grace: 10 * time.Second, Stall: 20 * time.Second, Total: 90 * time.Second}
}

const (
	pollInterval = 20 * time.Millisecond
	// closingOperations may still begin after Limits.Grace, so that a client whose transfer took
	// longer than that can close its folder and log out.
	closingOperations = 3
)

// Group is the set of a server's connections. The zero value is ready for use.
type Group struct {
	mu   sync.Mutex
	open map[*Activity]struct{} // guarded by mu
}

// Add registers a connection, which counts as running until its first MarkIdle. A drain calls end
// to close it between operations, and abort to stop waiting for its client. Neither may block.
func (g *Group) Add(end, abort func()) *Activity {
	a := &Activity{group: g, end: end, abort: abort, running: true}
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.open == nil {
		g.open = map[*Activity]struct{}{}
	}
	g.open[a] = struct{}{}
	return a
}

// Drain ends connections as they become idle. It returns when it has ended or aborted all of them,
// when Limits.Total has passed or when ctx ends, and reports how many operations it aborted.
func (g *Group) Drain(ctx context.Context, l Limits) (aborted int) {
	ctx, cancel := context.WithTimeout(ctx, l.Total)
	defer cancel()
	for began := time.Now(); ; {
		busy := false
		for _, a := range g.list() {
			switch a.decide(l, time.Since(began) >= l.Grace) {
			case keepOpen:
				busy = true
			case endNow:
				a.end()
			case abortNow:
				a.abort()
				aborted++
			}
		}
		if !busy || !task.Sleep(ctx, pollInterval) {
			return aborted
		}
	}
}

func (g *Group) list() []*Activity {
	g.mu.Lock()
	defer g.mu.Unlock()
	return slices.Collect(maps.Keys(g.open))
}

// Activity is what a drain knows about one connection. The methods of a nil *Activity do nothing.
type Activity struct {
	group      *Group
	end, abort func()

	mu           sync.Mutex
	running      bool      // an operation has begun and is not answered yet
	waitingSince time.Time // zero unless the server is waiting for the client
	overdue      bool      // Limits.Grace has passed
	late         int       // operations that have finished since then
	ended        bool      // end or abort was called

	cancelHandshake context.CancelFunc // nil unless a TLS handshake is running
	handshakeSince  time.Time
}

type decision int

const (
	keepOpen decision = iota
	endNow
	abortNow
	alreadyEnded
)

func (a *Activity) decide(l Limits, overdue bool) decision {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.overdue = overdue
	if a.cancelHandshake != nil && time.Since(a.handshakeSince) >= l.Grace {
		a.cancelHandshake()
	}
	limit, action := l.Idle, endNow
	if a.running {
		limit, action = l.Stall, abortNow
	}
	switch {
	case a.ended:
		return alreadyEnded
	case a.waitingSince.IsZero() || time.Since(a.waitingSince) < limit:
		return keepOpen
	}
	a.ended = true
	return action
}

func (a *Activity) update(change func()) {
	if a != nil {
		a.mu.Lock()
		defer a.mu.Unlock()
		change()
	}
}

// BeginHandshake returns the context for a TLS handshake, which a drain cancels once the handshake
// has lasted for Limits.Grace. Otherwise every silent port scan would delay a stop until its timeout.
func (a *Activity) BeginHandshake(ctx context.Context) (_ context.Context, done func()) {
	ctx, cancel := context.WithCancel(ctx)
	a.update(func() { a.cancelHandshake, a.handshakeSince = cancel, time.Now() })
	return ctx, func() {
		a.update(func() { a.cancelHandshake = nil })
		cancel()
	}
}

// MarkRunning records that an operation has begun.
func (a *Activity) MarkRunning() { a.update(func() { a.running = true }) }

// MarkIdle records that no operation is running or partly received. It ends the connection of a
// client that has used up its grace period.
func (a *Activity) MarkIdle() {
	end := false
	a.update(func() {
		if !a.running {
			return
		}
		a.running = false
		a.restartWait()
		if a.overdue && !a.ended {
			a.late++
			a.ended = a.late > closingOperations
			end = a.ended
		}
	})
	if end {
		a.end()
	}
}

// BeginRead records that the server is waiting for the client.
func (a *Activity) BeginRead() { a.update(func() { a.waitingSince = time.Now() }) }

// EndRead records that the wait is over.
func (a *Activity) EndRead() { a.update(func() { a.waitingSince = time.Time{} }) }

// MarkProgress records that a running operation has sent data. It is for a proxy, which reads from
// the client all the time.
func (a *Activity) MarkProgress() {
	a.update(func() {
		if a.running {
			a.restartWait()
		}
	})
}

// restartWait needs mu.
func (a *Activity) restartWait() {
	if !a.waitingSince.IsZero() {
		a.waitingSince = time.Now()
	}
}

// Overdue reports whether the connection has outlasted the grace period of a drain.
func (a *Activity) Overdue() (overdue bool) {
	a.update(func() { overdue = a.overdue })
	return overdue
}

// Remove unregisters a connection that has been closed.
func (a *Activity) Remove() {
	if a != nil {
		a.group.mu.Lock()
		defer a.group.mu.Unlock()
		delete(a.group.open, a)
	}
}
