package adapt

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/store"
)

// Log adapts the cluster to replica.Log. Node is set when the cluster opens. Nothing is proposed
// before that.
type Log struct{ Node *cluster.Node }

// Propose implements replica.Log.
func (l *Log) Propose(ctx context.Context, cmd []byte) error {
	return clusterError(l.Node.Propose(ctx, cmd))
}

// ReadBarrier implements replica.Log.
func (l *Log) ReadBarrier(ctx context.Context) error {
	return clusterError(l.Node.ReadBarrier(ctx))
}

func clusterError(err error) error {
	switch {
	case errors.Is(err, cluster.ErrUnknownOutcome):
		return fmt.Errorf("%w: %w", store.ErrUnknownOutcome, err)
	case errors.Is(err, cluster.ErrUnavailable):
		return fmt.Errorf("%w: %w", store.ErrUnavailable, err)
	}
	return err
}

// Peers adapts the cluster to replica.Peers. It keeps the registered handlers until Attach.
type Peers struct {
	n       *cluster.Node
	log     *slog.Logger
	calls   map[string]func(context.Context, store.ServerID, []byte) ([]byte, error)
	streams map[string]func(context.Context, store.ServerID, net.Conn) error
}

// NewPeers returns Peers that are not attached to a cluster yet.
func NewPeers(log *slog.Logger) *Peers {
	return &Peers{log: log, calls: map[string]func(context.Context, store.ServerID, []byte) ([]byte, error){},
		streams: map[string]func(context.Context, store.ServerID, net.Conn) error{}}
}

// Attach connects p to the cluster and registers the handlers there.
func (p *Peers) Attach(n *cluster.Node) {
	p.n = n
	for method, h := range p.calls {
		n.Handle(method, func(ctx context.Context, from cluster.ServerID, req []byte) ([]byte, error) {
			return h(ctx, store.ServerID(from), req)
		})
	}
	for method, h := range p.streams {
		n.HandleStream(method, func(ctx context.Context, from cluster.ServerID, c net.Conn) {
			if err := h(ctx, store.ServerID(from), c); err != nil {
				p.log.Info("a transfer of message bodies ended early", "pkg", "replica", "node", from, "err", err)
			}
		})
	}
}

// Voters implements replica.Peers.
func (p *Peers) Voters() (ids []store.ServerID, configurationIndex uint64) {
	c := p.n.Configuration()
	for _, s := range c.Servers {
		if s.Voter {
			ids = append(ids, store.ServerID(s.ID))
		}
	}
	return ids, c.Index
}

// Servers implements replica.Peers.
func (p *Peers) Servers() (ids []store.ServerID) {
	for _, s := range p.n.Configuration().Servers {
		ids = append(ids, store.ServerID(s.ID))
	}
	return ids
}

// Call implements replica.Peers.
func (p *Peers) Call(ctx context.Context, to store.ServerID, method string, req []byte) ([]byte, error) {
	return p.n.Call(ctx, cluster.ServerID(to), method, req)
}

// OpenStream implements replica.Peers.
func (p *Peers) OpenStream(ctx context.Context, to store.ServerID, method string) (net.Conn, error) {
	return p.n.OpenStream(ctx, cluster.ServerID(to), method)
}

// Handle implements replica.Peers.
func (p *Peers) Handle(method string, h func(context.Context, store.ServerID, []byte) ([]byte, error)) {
	p.calls[method] = h
}

// HandleStream implements replica.Peers.
func (p *Peers) HandleStream(method string, h func(context.Context, store.ServerID, net.Conn) error) {
	p.streams[method] = h
}

// IsLeader implements replica.Peers.
func (p *Peers) IsLeader() bool { return p.n.IsLeader() }
