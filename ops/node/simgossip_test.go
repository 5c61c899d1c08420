package node

import (
	"bytes"
	"context"
	"net"
	"net/netip"
	"time"

	"github.com/hashicorp/memberlist"
)

const protoGossip = "gossip"

// gossipAddress is an IP address, because memberlist takes no names. No socket ever uses it.
func (n *simNode) gossipAddress() netip.AddrPort {
	return netip.AddrPortFrom(netip.AddrFrom4([4]byte{192, 0, 2, byte(100 + n.number)}), 2)
}

// simGossip is a memberlist.Transport on the simulated network.
type simGossip struct {
	p       *simProcess
	packets chan *memberlist.Packet
	streams chan net.Conn
}

func newSimGossip(p *simProcess) *simGossip {
	return &simGossip{p: p, packets: make(chan *memberlist.Packet, 64), streams: make(chan net.Conn)}
}

func (g *simGossip) serve(ctx context.Context) error {
	l, err := g.p.network.Listen(g.p.on.name + ":2")
	if err != nil {
		return err
	}
	for {
		c, err := l.Accept()
		if err != nil {
			return err // the end of the process has closed the listener
		}
		select {
		case g.streams <- c:
		case <-ctx.Done():
			return c.Close()
		}
	}
}

func (g *simGossip) nodeAt(address string) *simNode {
	return g.p.s.nodesWhere(func(n *simNode) bool { return n.gossipAddress().String() == address })[0]
}

func (g *simGossip) WriteTo(b []byte, address string) (time.Time, error) {
	to, packet := g.nodeAt(address), &memberlist.Packet{Buf: bytes.Clone(b), From: net.UDPAddrFromAddrPort(g.p.on.gossipAddress())}
	g.p.network.Send(to.name, protoGossip, func() {
		to.do(func(p *simProcess) {
			packet.Timestamp = time.Now()
			select {
			case p.gossip.packets <- packet:
			default: // the socket's buffer is full
			}
		})
	})
	return time.Now(), nil
}

func (g *simGossip) DialTimeout(address string, timeout time.Duration) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(g.p.ctx, timeout)
	defer cancel()
	return g.p.network.Dial(ctx, protoGossip, g.nodeAt(address).name+":2")
}

func (g *simGossip) FinalAdvertiseAddr(string, int) (net.IP, int, error) {
	a := g.p.on.gossipAddress()
	return a.Addr().AsSlice(), int(a.Port()), nil
}

func (g *simGossip) PacketCh() <-chan *memberlist.Packet { return g.packets }
func (g *simGossip) StreamCh() <-chan net.Conn           { return g.streams }
func (g *simGossip) Shutdown() error                     { return nil }
