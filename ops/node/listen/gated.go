package listen

import (
	"errors"
	"fmt"
	"log/slog"
	"net"
	"sync"
	"time"

	"github.com/quorumail/quorumail/internal/task"
)

// gateEvery is how often a Gated looks whether its node serves.
const gateEvery = 250 * time.Millisecond

// Gated is a listener whose port is closed while the node cannot serve. A browser tries the next address of a name only if it cannot connect; to a
// node that answers, even with an error, it would come back for ever.
//
// One goroutine closes and opens the port; Close ends it.
type Gated struct {
	addr  net.Addr
	ended chan struct{}
	wg    sync.WaitGroup

	mu      sync.Mutex
	changed *sync.Cond
	port    net.Listener // nil while it is closed; guarded by mu
	over    bool         // guarded by mu
}

// NewGated takes l over. Reopen listens at an address again.
func NewGated(l net.Listener, serves func() bool, reopen func(address string) (net.Listener, error), log *slog.Logger) *Gated {
	g := &Gated{addr: l.Addr(), ended: make(chan struct{}), port: l}
	g.changed = sync.NewCond(&g.mu)
	g.wg.Go(func() {
		for pause := gateEvery; ; {
			select {
			case <-g.ended:
				return
			case <-time.After(task.Aligned(pause)):
			}
			pause = gateEvery
			if err := g.follow(serves(), reopen); err != nil {
				log.Error("failed to open or close a port after the node's readiness changed", "pkg", "listen", "err", err)
				pause = 5 * time.Second
			}
		}
	})
	return g
}

func (g *Gated) follow(serves bool, reopen func(string) (net.Listener, error)) (err error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if !serves {
		return g.closePort()
	}
	if g.port == nil && !g.over {
		g.port, err = reopen(g.addr.String())
		g.changed.Broadcast()
	}
	return err
}

// closePort needs g.mu.
func (g *Gated) closePort() (err error) {
	if g.port != nil {
		err, g.port = g.port.Close(), nil
	}
	return err
}

// Accept waits for a connection, also while the port is closed.
func (g *Gated) Accept() (net.Conn, error) {
	for port := g.next(nil); port != nil; port = g.next(port) {
		if c, err := port.Accept(); !errors.Is(err, net.ErrClosed) {
			return c, err
		}
	}
	return nil, fmt.Errorf("accept on %v: %w", g.addr, net.ErrClosed)
}

// next waits for another port than the one that was closed; nil after Close.
func (g *Gated) next(closed net.Listener) net.Listener {
	g.mu.Lock()
	defer g.mu.Unlock()
	for !g.over && (g.port == nil || g.port == closed) {
		g.changed.Wait()
	}
	return g.port
}

// Addr is the address, whether the port is open or not.
func (g *Gated) Addr() net.Addr { return g.addr }

// Close closes the port for good.
func (g *Gated) Close() error {
	defer g.wg.Wait()
	g.mu.Lock()
	defer g.mu.Unlock()
	if !g.over {
		g.over = true
		close(g.ended)
		g.changed.Broadcast()
	}
	return g.closePort()
}
