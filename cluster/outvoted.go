package cluster

import (
	"slices"
	"time"

	"github.com/hashicorp/raft"
)

// A node that returns with entries which the cluster has lost may have the highest term, so Raft lets
// it lead. If every node that it contradicts stopped, one node would end the quorum that was serving.
// Instead they refuse it, and elect one of their own. The returned node then finds that it has diverged.

// outvoted lists the leaders whose logs conflict with this node's committed entries, and that no quorum
// has followed. They get no vote, and no confirmation of their leadership.
type outvoted struct {
	leaders []ServerID
	term    uint64 // of the latest one
}

func (o outvoted) has(id ServerID) bool { return slices.Contains(o.leaders, id) }

// outvoted returns zero once a later leader has committed an entry, or a quorum may have followed them.
func (n *Node) outvoted() outvoted {
	n.conflicts.mu.Lock()
	o := n.conflicts.outvoted
	n.conflicts.mu.Unlock()
	if o.leaders == nil || n.appliedMark().Term > o.term || !n.quorumLacks(o.term, o.leaders...) {
		return outvoted{}
	}
	return o
}

// outvote reports whether a conflicting leader has no quorum, and remembers it if so.
func (n *Node) outvote(a *raft.AppendEntriesRequest) bool {
	o, id := n.outvoted(), ServerID(a.ID)
	o = outvoted{append(slices.Clone(o.leaders), id), a.Term}
	if !n.quorumLacks(o.term, o.leaders...) {
		return false
	}
	c := &n.conflicts
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.outvoted.term != o.term {
		n.cfg.Logger.Warn("refusing a leader whose log conflicts with this node's, because no quorum has followed it",
			"pkg", "cluster", "leader", id, "term", o.term)
		c.outvoted = o
	}
	return true
}

// checkElectionTerm keeps a candidate that has not heard of an outvoted leader from reusing its term.
// The candidate tries again with the following term.
func (n *Node) checkElectionTerm(term uint64) error {
	if o := n.outvoted(); o.leaders != nil && term <= o.term {
		return errCommitted
	}
	return nil
}

// logEndTrusted is for how long a greeting counts. One late greeting on a busy machine must not end a node.
const logEndTrusted = 5 * meetEvery

// quorumLacks reports whether the logs of this node and of a majority of the voters are known to end
// in another term than the given one. The conflicting leaders do not count: their greetings may be old.
func (n *Node) quorumLacks(term uint64, leaders ...ServerID) bool {
	if n.logEnd().Term == term {
		return false
	}
	voters, lacking := 0, 0
	for _, s := range n.latest().Servers {
		if !s.Voter {
			continue
		}
		voters++
		g := n.lastGreeting(s.ID)
		known := time.Since(g.at) < logEndTrusted && g.logEnd != logMark{} && !slices.Contains(leaders, s.ID)
		if s.ID == n.cfg.ID || known && g.logEnd.Term != term {
			lacking++
		}
	}
	return lacking > voters/2
}
