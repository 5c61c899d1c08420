package ratelimit

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"
)

// Accept accepts connections on l and calls handle for each, in order and on the calling
// goroutine. When ctx ends, it closes l and returns nil. If l is closed by someone else, it returns
// an error that wraps net.ErrClosed. Other errors, such as a lack of file descriptors, are logged
// and retried after a pause that grows from 5 ms to 1 s.
func Accept(ctx context.Context, l net.Listener, log *slog.Logger, handle func(net.Conn)) error {
	defer l.Close()
	defer context.AfterFunc(ctx, func() { _ = l.Close() })()
	var pause time.Duration
	for {
		c, err := l.Accept()
		switch {
		case ctx.Err() != nil:
			if err == nil {
				_ = c.Close()
			}
			return nil
		case err == nil:
			pause = 0
			handle(c)
		case errors.Is(err, net.ErrClosed):
			return fmt.Errorf("accept on %v: %w", l.Addr(), err)
		default:
			pause = min(max(2*pause, 5*time.Millisecond), time.Second)
			log.Warn("failed to accept connection", "err", err, "pause", pause)
			select {
			case <-time.After(pause):
			case <-ctx.Done():
			}
		}
	}
}

// TooManyConnections is the reason that a Listener gives when Max connections are open.
const TooManyConnections = "connections"

// Listener is a net.Listener that closes the connections that exceed a limit. All exported fields
// are required. Only one goroutine may call Accept.
type Listener struct {
	net.Listener
	// Max limits the number of open connections.
	Max int
	// Enter applies the limits per client. It returns a slot, or the reason for a rejection.
	Enter func(client netip.Addr) (slot Slot, reason string)
	// Reject is called before a rejected connection is closed. It must not block.
	Reject func(c net.Conn, reason string)
	// Count is called with 1 when a connection is admitted, and with -1 when it is closed.
	Count func(delta int)

	open atomic.Int64
}

// A Slot counts one connection against the limits of its client until Leave is called.
type Slot interface{ Leave() }

// SlotFunc is a Slot whose Leave calls the function.
type SlotFunc func()

// Leave implements Slot.
func (f SlotFunc) Leave() { f() }

// Accept returns the next connection that is within the limits, as a *Conn.
func (l *Listener) Accept() (net.Conn, error) {
	for {
		c, err := l.Listener.Accept()
		if err != nil {
			return nil, err
		}
		slot, reason := Slot(nil), TooManyConnections
		if l.open.Load() < int64(l.Max) {
			slot, reason = l.Enter(AddrPort(c.RemoteAddr()).Addr())
		}
		if reason == "" {
			l.count(1)
			return &Conn{c, slot, sync.OnceFunc(func() { slot.Leave(); l.count(-1) })}, nil
		}
		l.Reject(c, reason)
		_ = c.Close()
	}
}

func (l *Listener) count(delta int) {
	l.open.Add(int64(delta))
	l.Count(delta)
}

// Conn is a connection that a Listener has admitted.
type Conn struct {
	net.Conn
	Slot  Slot // as returned by Listener.Enter
	leave func()
}

// Close releases the slot and closes the connection.
func (c *Conn) Close() error {
	c.leave()
	return c.Conn.Close()
}

// CloseWrite shuts down the writing side, or the whole connection if it cannot be half-closed.
func (c *Conn) CloseWrite() error {
	if half, ok := c.Conn.(interface{ CloseWrite() error }); ok {
		return half.CloseWrite()
	}
	return c.Conn.Close()
}
