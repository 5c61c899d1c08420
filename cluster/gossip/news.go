package gossip

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/hashicorp/memberlist"
)

// A message begins with its kind. News go on with the run of their sender and their number in it, 8 bytes each.
const (
	kindBeat = 'b'
	kindNews = 'n'

	newsHeadBytes = 1 + 8 + 8
	// MaxNewsBytes bounds one piece of news, so that it fits into one datagram.
	MaxNewsBytes = 1000
	// maxQueued bounds what waits to be sent; the oldest goes first.
	maxQueued = 256
)

// ErrTooLarge: the news have more than MaxNewsBytes.
var ErrTooLarge = errors.New("the gossip message does not fit in a datagram")

// Tell spreads news to all nodes that are alive, this one excepted. They may be lost.
func (g *Gossip) Tell(news []byte) error {
	if len(news) > MaxNewsBytes {
		return fmt.Errorf("%d bytes: %w", len(news), ErrTooLarge)
	}
	g.mu.Lock()
	g.told++
	b := binary.BigEndian.AppendUint64([]byte{kindNews}, g.run)
	b = binary.BigEndian.AppendUint64(b, g.told)
	var nodes []memberlist.Node
	for id, p := range g.peers {
		if id != g.cfg.ID && p.member.State == Alive {
			nodes = append(nodes, p.node)
		}
	}
	g.mu.Unlock()
	b = append(b, news...)
	// The queue sends each node only one datagram per tick, which a burst of news would exceed.
	for _, node := range nodes {
		_ = g.list.SendBestEffort(&node, b) // the queue repeats it
	}
	g.queue(broadcast{raw: b})
	return nil
}

func (g *Gossip) takeNews(raw []byte) {
	if len(raw) < newsHeadBytes || len(raw) > newsHeadBytes+MaxNewsBytes {
		return
	}
	run, number := binary.BigEndian.Uint64(raw[1:]), binary.BigEndian.Uint64(raw[9:])
	g.mu.Lock()
	first := run != g.run && g.senders.IsNew(run, number)
	g.mu.Unlock()
	if !first {
		return
	}
	g.queue(broadcast{raw: raw}) // to those whom the sender did not reach
	g.deliver(raw[newsHeadBytes:])
}

// broadcast is a message on its way to all. A beat replaces the one before it.
type broadcast struct {
	of  string // whose beat it is; empty for news
	raw []byte
}

func (b broadcast) Invalidates(other memberlist.Broadcast) bool {
	o, ok := other.(broadcast)
	return ok && b.of != "" && o.of == b.of
}
func (b broadcast) Message() []byte { return b.raw }
func (b broadcast) Finished()       {}

func (g *Gossip) queue(b broadcast) {
	g.out.QueueBroadcast(b)
	if g.out.NumQueued() > maxQueued {
		g.out.Prune(maxQueued)
	}
}
