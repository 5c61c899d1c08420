package cluster

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/quorumail/quorumail/cluster/transport"
	"github.com/quorumail/quorumail/internal/task"
)

// Each node meets each other one every two seconds: it tells where it is and what it knows of the others, and hears the same. So a node that
// moved is found although Raft's configuration has its old address, and hears who leads although the leader does not reach it yet.
const (
	methodMeet  = "meet"
	meetEvery   = 2 * time.Second
	meetTimeout = 3 * time.Second // more than a connection may take to be made, so that its error is heard
)

// greeting is what two nodes that meet tell each other.
type greeting struct {
	Servers map[ServerID]serverAddresses `json:"servers"` // the teller itself among them
	Leader  ServerID                     `json:"leader,omitempty"`
	Term    uint64                       `json:"term"`
	Clock   int64                        `json:"clock_ms"` // Unix time
	Offsite offsiteGreeting              `json:"offsite,omitzero"`
	Keep    uint64                       `json:"keep,omitempty"` // see keepForTransfers
	LogEnd  logMark                      `json:"log_end,omitzero"`
}

// Contact is how a member was reached over the port of the cluster when it was last tried.
type Contact struct {
	// Trouble is why it does not answer, with the addresses at which it was sought; empty when it does.
	Trouble string
	// ShutOut is set when it lives, and counts this node as a member no more.
	ShutOut bool
	// Ahead is how far its clock is ahead of this node's; known only if it told.
	Ahead      time.Duration
	ClockKnown bool
}

// meetings is what came of the last round.
type meetings struct {
	now chan struct{} // holds one: a round shall begin at once

	mu       sync.Mutex
	contacts map[ServerID]Contact // guarded by mu
	leader   ServerID             // as the others say; only while Raft tells none; guarded by mu
	starts   map[ServerID]uint64  // the start count in each member's latest greeting; guarded by mu

	greetings map[ServerID]greeted // guarded by mu
	reverted  bool                 // as last logged; guarded by mu
}

// greetedBy begins a round when a member has restarted, so that it is not reported as unreachable until the next one.
// Other greetings must not begin a round: on links that work in one direction only, the nodes would wake each other without pause.
func (m *meetings) greetedBy(id ServerID, start uint64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.starts[id] != start {
		m.starts[id] = start
		task.Wake(m.now)
	}
}

// Contacts are those to the other members, as far as they were tried.
func (n *Node) Contacts() map[ServerID]Contact {
	n.meetings.mu.Lock()
	defer n.meetings.mu.Unlock()
	return n.meetings.contacts // never changed, only replaced
}

// Meet tries at once whether a member answers. One that did not may have been sought at an address that is no longer tried first.
func (n *Node) Meet(id ServerID) Contact {
	m := n.meet(id)
	if m.with.Trouble != "" {
		m = n.meet(id)
	}
	return m.with
}

// SetAddress notes where a member can be reached, "" to take that back. It needs no majority: the others hear of it when this node meets them.
func (n *Node) SetAddress(id ServerID, address string) error {
	err := n.book.setByAdmin(id, address)
	task.Wake(n.meetings.now)
	return err
}

// Addresses are where a member may be reached, the likeliest first.
func (n *Node) Addresses(id ServerID) []string { return n.book.ways(id, n.configuredWays(id)...) }

// NamedAddresses are those of Addresses that are a member's for sure, or by somebody's word. The others are guesses: a member that comes from behind a
// gateway seems to be where something else is.
func (n *Node) NamedAddresses(id ServerID) []string {
	return n.book.named(id, n.configuredWays(id)...)
}

func (n *Node) greeting() greeting {
	n.book.update(n.cfg.ID, serverAddresses{Held: n.appliedMark()}, false)
	g := greeting{Servers: n.book.told(), Leader: n.heardLeader(), Term: n.raft.CurrentTerm(), Clock: time.Now().UnixMilli(),
		Offsite: n.offsiteGreeting(), Keep: n.keepForTransfers(), LogEnd: n.logEnd()}
	own := g.Servers[n.cfg.ID]
	own.Said, own.Start = n.cfg.Advertise, n.cfg.Start
	g.Servers[n.cfg.ID] = own
	return g
}

func (n *Node) handleMeet(_ context.Context, from ServerID, raw []byte) ([]byte, error) {
	g, err := n.hearGreeting(from, raw)
	if err != nil {
		return nil, err
	}
	n.meetings.greetedBy(from, g.Servers[from].Start)
	return json.Marshal(n.greeting())
}

func (n *Node) hearGreeting(from ServerID, raw []byte) (g greeting, err error) {
	if err := json.Unmarshal(raw, &g); err != nil {
		return g, fmt.Errorf("decode a node's address: %w", err)
	}
	n.hearOffsiteGreeting(from, g.Offsite)
	n.retention.asked(from, g.Keep)
	for id, w := range g.Servers {
		if id != n.cfg.ID && n.admitted(string(id)) != nil {
			continue
		}
		if id == n.cfg.ID {
			w.Said = "" // where this node is it knows itself; what an administrator says of it, it passes on
		}
		if w.Held.Term > g.Term {
			w.Held = logMark{} // it may be from a damaged file, and would never be reached
		}
		if id != n.cfg.ID {
			w.Held = w.Held.atMostTerm(n.raft.CurrentTerm()) // or the next node would discard it for that reason
		}
		if n.book.update(id, w, id == from) {
			n.cfg.Logger.Info("a node's address has changed", "pkg", "cluster", "node", id, "addresses", n.book.ways(id))
		}
	}
	n.noteGreeting(from, g.LogEnd)
	return g, nil
}

// meetOthers runs until the node is closed.
func (n *Node) meetOthers() {
	said := ""
	for {
		next := time.After(task.Aligned(meetEvery))
		n.meetAll()
		err := n.book.save()
		if err != nil && err.Error() != said {
			said = err.Error()
			n.cfg.Logger.Warn("failed to save the addresses of the other nodes; this node may have to discover them after a restart", "pkg", "cluster", "err", err)
		}
		select {
		case <-n.ctx.Done():
			return
		case <-next:
		case <-n.meetings.now:
		}
	}
}

// met is what came of one meeting.
type met struct {
	id     ServerID
	with   Contact
	leader ServerID
	term   uint64
}

func (n *Node) meetAll() {
	others := slices.DeleteFunc(n.latest().Servers, func(s Server) bool { return s.ID == n.cfg.ID || n.isOffsite(s.ID) })
	results := make(chan met, len(others))
	for _, s := range others {
		go func() { results <- n.meet(s.ID) }()
	}
	contacts := map[ServerID]Contact{}
	var leader ServerID
	var term uint64
	for range others {
		m := <-results
		contacts[m.id] = m.with
		if m.leader != "" && m.leader != n.cfg.ID && m.term >= term {
			leader, term = m.leader, m.term
		}
	}
	n.addOffsiteContacts(contacts)
	if n.heardLeader() != "" {
		leader = "" // what others say would only be older
	}
	n.meetings.mu.Lock()
	defer n.meetings.mu.Unlock()
	n.meetings.contacts, n.meetings.leader = contacts, leader
}

func (n *Node) meet(id ServerID) met {
	ctx, cancel := context.WithTimeout(n.ctx, n.timeoutFor(id, meetTimeout))
	defer cancel()
	m := met{id: id}
	raw, err := json.Marshal(n.greeting())
	if err != nil {
		m.with.Trouble = err.Error()
		return m
	}
	began := time.Now()
	answer, err := n.Call(ctx, id, methodMeet, raw)
	took := time.Since(began)
	if isOlder(err) {
		m.leader, m.term = n.askWhetherItLeads(ctx, id)
		return m
	}
	if err != nil {
		m.with.Trouble = n.troubleOf(id, err)
		m.with.ShutOut = errors.Is(err, transport.ErrNotAdmitted) || errors.Is(err, transport.ErrSuperseded)
		return m
	}
	g, err := n.hearGreeting(id, answer)
	if err != nil {
		m.with.Trouble = err.Error()
		return m
	}
	m.leader, m.term = g.Leader, g.Term
	m.with.ClockKnown = g.Clock != 0 && !n.crossesSites(id) // the queue of a slow link would look like skew
	m.with.Ahead = time.UnixMilli(g.Clock).Sub(began.Add(took / 2))
	return m
}

// isOlder tells that a node lives whose program does not know the call.
func isOlder(err error) bool {
	var refusal transport.RemoteError
	return errors.As(err, &refusal) && err.Error() == refusal.Text // else it speaks of the connection
}

// askWhetherItLeads is for a program of the time before, which cannot say who does: whoever grants a barrier leads.
func (n *Node) askWhetherItLeads(ctx context.Context, id ServerID) (leader ServerID, term uint64) {
	if n.heardLeader() != "" {
		return "", 0
	}
	if _, err := n.Call(ctx, id, "barrier", nil); err != nil {
		return "", 0
	}
	return id, n.raft.CurrentTerm()
}

// troubleOf says at which addresses a member was sought, and why in vain.
func (n *Node) troubleOf(id ServerID, err error) string {
	var unreached *unreachedError
	if errors.As(err, &unreached) {
		return unreached.Error()
	}
	text := plainReason(err)
	if ways := n.Addresses(id); len(ways) > 0 {
		text = ways[0] + ": " + text
	}
	return text
}

// heardLeader is who leads as Raft tells it: a leader that reaches this node.
func (n *Node) heardLeader() ServerID {
	_, id := n.raft.LeaderWithID()
	return ServerID(id)
}

// Leader is who leads, as far as this node knows; empty when nobody is known. While no leader reaches this node, as after it moved, it is whom
// the others name: through that one the cluster hears where this node is.
func (n *Node) Leader() ServerID {
	if id := n.heardLeader(); id != "" {
		return id
	}
	n.meetings.mu.Lock()
	defer n.meetings.mu.Unlock()
	return n.meetings.leader
}
