package cluster

import (
	"context"
	"net"
	"time"

	"golang.org/x/time/rate"
)

// bandwidth limits what an off-site member receives: log entries, snapshots and streams together.
// It reads more slowly, and TCP's flow control slows the senders.
//
// The log goes first. It waits only for itself, and what it uses is taken from the streams.
// Otherwise heartbeats would time out behind bodies.
type bandwidth struct {
	all, log *rate.Limiter
}

func newBandwidth() *bandwidth {
	return &bandwidth{all: newByteLimiter(), log: newByteLimiter()}
}

// newByteLimiter returns a limiter, without a limit, for pieces of up to pieceBytes.
func newByteLimiter() *rate.Limiter { return rate.NewLimiter(rate.Inf, 4*pieceBytes) }

func byteLimit(bytesPerSecond int64) rate.Limit {
	if bytesPerSecond <= 0 {
		return rate.Inf
	}
	return rate.Limit(bytesPerSecond)
}

// setLimit sets the bytes per second; 0 is no limit.
func (b *bandwidth) setLimit(bytesPerSecond int64) {
	if limit := byteLimit(bytesPerSecond); limit != b.all.Limit() {
		b.all.SetLimit(limit)
		b.log.SetLimit(limit)
	}
}

func (b *bandwidth) awaitStream(ctx context.Context, n int) error { return b.all.WaitN(ctx, n) }

func (b *bandwidth) awaitLog(ctx context.Context, n int) error {
	err := b.log.WaitN(ctx, n)
	b.all.ReserveN(time.Now(), n)
	return err
}

// throttle limits the reads from c, if this node is off-site.
func (n *Node) throttle(c net.Conn, await func(context.Context, int) error) net.Conn {
	if !n.isOffsite(n.cfg.ID) {
		return c
	}
	return throttled{c, func(size int) error { return await(n.ctx, size) }}
}

// throttled waits after each read, so that the wait does not count against the read's deadline.
type throttled struct {
	net.Conn
	await func(size int) error
}

func (t throttled) Read(p []byte) (int, error) {
	n, err := t.Conn.Read(p[:min(len(p), pieceBytes)])
	if err == nil {
		err = t.await(n)
	}
	return n, err
}

// NetConn returns the underlying connection, as tls.Conn does.
func (t throttled) NetConn() net.Conn { return t.Conn }
