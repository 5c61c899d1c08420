package succession

import (
	"context"
	"log/slog"
	"net"
	"slices"
	"sync/atomic"
	"time"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/cluster/transport"
	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/ops/node/identity"
)

const askEvery = time.Second

// MemberConfig is what a Member needs. All fields are required.
type MemberConfig struct {
	ID            cluster.ServerID
	Name, DataDir string
	// Peers returns the other members. It must leave out removed nodes. It is not called on a node
	// that is superseded.
	Peers func() []Peer
	// Removed reports whether a node is known to have been removed from the cluster.
	Removed func(cluster.ServerID) bool
	Logger  *slog.Logger
}

// Member finds out whether the cluster of this node has been superseded.
type Member struct {
	cfg    MemberConfig
	notice atomic.Pointer[storedNotice] // nil unless the node is superseded
	claims chan Notice                  // from nodes that connected; their originals are not checked yet
	// disproved is the member that last turned out to be alive although a successor claimed it.
	disproved atomic.Pointer[cluster.ServerID]
}

// NewMember reads what the node found out before it was restarted.
func NewMember(cfg MemberConfig) (*Member, error) {
	m := &Member{cfg: cfg, claims: make(chan Notice, 1)}
	m.cfg.Logger = cfg.Logger.With("pkg", "succession")
	n, err := loadNotice(cfg.DataDir, cfg.ID)
	m.notice.Store(n)
	return m, err
}

// Notice returns nil unless the node is superseded.
func (m *Member) Notice() *Notice {
	if n := m.notice.Load(); n != nil {
		return &n.Notice
	}
	return nil
}

func (m *Member) peers() []Peer {
	if n := m.notice.Load(); n != nil {
		return slices.Clone(n.Peers)
	}
	return m.cfg.Peers()
}

// Check asks all other members once, unless the node is already superseded. Call it before the node
// serves.
func (m *Member) Check(ctx context.Context) {
	if m.Notice() == nil {
		m.survey(ctx, m.peers())
	}
}

// AwaitNotice returns true once the node is superseded, or false when ctx ends. It asks only the
// members that reachable rejects: successors and superseded nodes take no part in the cluster.
func (m *Member) AwaitNotice(ctx context.Context, reachable func(cluster.ServerID) bool) bool {
	tick := time.NewTimer(task.Aligned(askEvery))
	defer tick.Stop()
	for m.Notice() == nil {
		select {
		case <-ctx.Done():
			return false
		case n := <-m.claims:
			m.consider(ctx, n)
		case <-tick.C:
			tick.Reset(task.Aligned(askEvery))
			m.survey(ctx, slices.DeleteFunc(m.peers(), func(p Peer) bool { return reachable(p.ID) }))
		}
	}
	return true
}

// AwaitOriginal passes the notice on to the other members until ctx ends. If the node that was said
// to be recovered answers as a member, or turns out to be removed, AwaitOriginal deletes the notice and returns true.
func (m *Member) AwaitOriginal(ctx context.Context) (bool, error) {
	n := m.Notice()
	for !disproves(m.ask(ctx, m.peers(), m.message()), n.Original) {
		if !task.Sleep(ctx, askEvery) {
			return false, nil
		}
	}
	if err := removeNotice(m.cfg.DataDir); err != nil {
		return false, err
	}
	m.notice.Store(nil)
	return true, nil
}

// Serve answers a connection of transport.ProtoSuccession.
func (m *Member) Serve(c transport.Conn) { m.ServeWithData(c, nil) }

// ServeWithData is Serve for a superseded node that can hand over its mail. If the successor asks for
// that, the connection is passed to data. No other node gets it.
func (m *Member) ServeWithData(c transport.Conn, data func(net.Conn)) {
	defer c.Close()
	sent := respond(c, func(got message) message {
		reply := m.message()
		reply.Data = data != nil && got.Data && got.Role == roleSuccessor && reply.Role == roleSuperseded && string(reply.Notice.Original) == c.From
		from, ok := m.peer(cluster.ServerID(c.From))
		if !ok {
			return reply
		}
		reply.OriginalRemoved = got.Notice.Original != "" && m.cfg.Removed(got.Notice.Original)
		if n, ok := (answer{message: got, from: from}).claim(); ok {
			select {
			case m.claims <- n:
			default: // the sender repeats it
			}
		}
		if id := m.disproved.Load(); id != nil && *id == from.ID {
			reply.OriginalAlive = true
		}
		return reply
	})
	if sent.Data {
		data(c)
	}
}

func (m *Member) message() message {
	if n := m.Notice(); n != nil {
		return message{Role: roleSuperseded, Name: m.cfg.Name, Notice: *n}
	}
	return message{Role: roleMember, Name: m.cfg.Name}
}

func (m *Member) peer(id cluster.ServerID) (Peer, bool) {
	for _, p := range m.peers() {
		if p.ID == id {
			return p, true
		}
	}
	return Peer{}, false
}

func (m *Member) ask(ctx context.Context, peers []Peer, say message) []answer {
	if len(peers) == 0 {
		return nil
	}
	self, err := m.identity()
	if err != nil {
		m.cfg.Logger.Debug("failed to load the node's certificate", "err", err)
		return nil
	}
	return askAll(ctx, self, peers, say)
}

// identity reads the credentials each time, because they are renewed while the node runs.
func (m *Member) identity() (*transport.Identity, error) {
	creds, err := identity.LoadCredentials(m.cfg.DataDir)
	if err != nil {
		return nil, err
	}
	return transport.NewIdentity(creds.Cert, creds.Key, creds.CA)
}

func (m *Member) survey(ctx context.Context, peers []Peer) {
	for _, a := range m.ask(ctx, peers, m.message()) {
		if n, ok := a.claim(); ok && m.Notice() == nil {
			m.consider(ctx, n)
		}
	}
}

// claim returns the notice in a, if it deserves belief unless the original node is alive.
func (a answer) claim() (Notice, bool) {
	n := a.Notice
	switch a.Role {
	case roleSuccessor:
		n.Original = a.from.ID // a node speaks only for the identity that it has proven
		return n, a.Confirmed || len(a.from.Addresses) > 0 && a.address == a.from.Addresses[0]
	case roleSuperseded:
		return n, true
	}
	return n, false
}

// consider accepts a notice if its original is another member, and no member disproves it.
func (m *Member) consider(ctx context.Context, n Notice) {
	original, ok := m.peer(n.Original)
	if !ok {
		return
	}
	peers := m.peers()
	if disproves(m.ask(ctx, peers, message{Role: roleMember, Name: m.cfg.Name, Notice: n}), original.ID) {
		if last := m.disproved.Swap(&original.ID); last == nil || *last != original.ID {
			m.cfg.Logger.Warn("ignored a recovered copy of a node, because the original is running or was removed", "node", original.Name, "copy", n.Address)
		}
		return
	}
	if ctx.Err() != nil {
		return // the original had no chance to answer
	}
	stored := storedNotice{Node: m.cfg.ID, Peers: peers, Notice: n}
	if err := saveNotice(m.cfg.DataDir, stored); err != nil {
		m.cfg.Logger.Error("failed to record that this node is superseded; it will ask the other nodes again at its next start", "err", err)
	}
	m.notice.Store(&stored)
}

// disproves reports whether the original answered as itself, and not as its successor, or a member
// said that it was removed.
func disproves(answers []answer, original cluster.ServerID) bool {
	return slices.ContainsFunc(answers, func(a answer) bool {
		return a.Role != roleSuccessor && (a.from.ID == original || a.OriginalRemoved)
	})
}
