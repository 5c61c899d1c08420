package dnsd

import (
	"context"
	"errors"
	"fmt"
	"net"
	"runtime/debug"
	"time"

	"golang.org/x/net/ipv4"
	"golang.org/x/net/ipv6"
	"golang.org/x/sync/errgroup"

	"github.com/quorumail/quorumail/internal/task"
)

const (
	// batchSize is how many datagrams one call of the system takes or brings.
	batchSize = 32
	// maxRecursions bounds the questions over UDP that wait for Config.Recurse. Further ones are dropped, and their clients ask again.
	maxRecursions = 512
	socketBytes   = 1 << 20
)

// datagrams is the state of the goroutine that serves a socket.
type datagrams struct {
	*Server
	conn       *net.UDPConn
	batches    *ipv4.PacketConn // its batches are good for IPv6, too
	limiter    *limiter
	begun      time.Time
	recursions errgroup.Group
}

// ServeUDP answers at a socket until ctx ends, and closes it.
func (s *Server) ServeUDP(ctx context.Context, conn *net.UDPConn) error {
	d := &datagrams{Server: s, conn: conn, batches: ipv4.NewPacketConn(conn), limiter: newLimiter(s.cfg.RatePerNetwork), begun: time.Now()}
	d.recursions.SetLimit(maxRecursions)
	defer d.recursions.Wait()
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	_ = conn.SetReadBuffer(socketBytes) // the system's own size does, too
	in, out, buffers := make([]ipv4.Message, batchSize), make([]ipv4.Message, batchSize), make([][]byte, batchSize)
	oobBytes := askForDestinations(conn)
	for i := range in {
		in[i] = ipv4.Message{Buffers: [][]byte{make([]byte, maxQueryBytes)}, OOB: make([]byte, oobBytes)}
		out[i].Buffers, buffers[i] = make([][]byte, 1), make([]byte, 2*udpBytes)
	}
	for {
		n, err := d.batches.ReadBatch(in, 0)
		switch {
		case ctx.Err() != nil:
			return nil
		case errors.Is(err, net.ErrClosed):
			return fmt.Errorf("read at %v: %w", conn.LocalAddr(), err)
		case err != nil: // out of memory or the like: it passes
			s.cfg.Logger.Warn("failed to read DNS queries", "pkg", "dnsd", "err", err)
			task.Sleep(ctx, 100*time.Millisecond)
			continue
		}
		replies, now := 0, time.Since(d.begun)
		for i := range in[:n] {
			if wire := d.reply(ctx, &in[i], buffers[i], now); wire != nil {
				m := &out[replies]
				m.Buffers[0], m.Addr, m.OOB = wire, in[i].Addr, source(in[i].OOB[:in[i].NN])
				replies++
			}
		}
		d.write(out[:replies])
	}
}

// reply is nil where nothing is sent now.
func (d *datagrams) reply(ctx context.Context, m *ipv4.Message, buf []byte, now time.Duration) []byte {
	defer d.survive()
	from, ok := m.Addr.(*net.UDPAddr)
	if !ok {
		return nil
	}
	x := &exchange{client: from.AddrPort().Addr().Unmap().WithZone("")}
	if !d.answer(x, m.Buffers[0][:m.N]) {
		return nil
	}
	if x.recurse {
		d.replyLater(ctx, x, from, source(m.OOB[:m.NN]))
		return nil
	}
	if v := d.limiter.judge(x.client, now); v != send {
		d.cfg.Metrics.limited.Inc()
		if v == drop {
			return nil
		}
		x.empty(true)
	}
	return d.pack(x, buf)
}

func (d *datagrams) replyLater(ctx context.Context, x *exchange, to *net.UDPAddr, oob []byte) {
	begun := d.recursions.TryGo(func() error {
		defer d.survive()
		d.recurse(ctx, x)
		_, _, _ = d.conn.WriteMsgUDP(d.pack(x, nil), oob, to) // a datagram may be lost anywhere
		return nil
	})
	if !begun {
		d.cfg.Metrics.limited.Inc()
	}
}

// survive keeps one datagram from ending the node.
func (d *datagrams) survive() {
	if p := recover(); p != nil {
		d.cfg.Logger.Error("panic while handling a DNS query", "pkg", "dnsd", "err", p, "stack", string(debug.Stack()))
	}
}

// write passes over a reply that cannot be sent, such as one to a forged port 0.
func (d *datagrams) write(replies []ipv4.Message) {
	for len(replies) > 0 {
		n, _ := d.batches.WriteBatch(replies, 0)
		replies = replies[max(n, 1):]
	}
}

// askForDestinations has a socket of all addresses tell at which one a query came, for clients take a reply only from there (RFC 2181 §4.1).
// It returns the room that this takes.
func askForDestinations(conn *net.UDPConn) (oobBytes int) {
	if !conn.LocalAddr().(*net.UDPAddr).IP.IsUnspecified() {
		return 0
	}
	// A socket of one family refuses the other's.
	_ = ipv4.NewPacketConn(conn).SetControlMessage(ipv4.FlagDst, true)
	_ = ipv6.NewPacketConn(conn).SetControlMessage(ipv6.FlagDst, true)
	return len(ipv4.NewControlMessage(ipv4.FlagDst)) + len(ipv6.NewControlMessage(ipv6.FlagDst))
}

// source makes of a query's control message that of its reply.
func source(oob []byte) []byte {
	if len(oob) == 0 {
		return nil
	}
	if four := new(ipv4.ControlMessage); four.Parse(oob) == nil && four.Dst != nil {
		return (&ipv4.ControlMessage{Src: four.Dst}).Marshal()
	}
	if six := new(ipv6.ControlMessage); six.Parse(oob) == nil && six.Dst != nil {
		return (&ipv6.ControlMessage{Src: six.Dst}).Marshal()
	}
	return nil
}
