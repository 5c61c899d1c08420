package cluster

import (
	"cmp"
	"errors"
	"math"
	"strconv"
	"time"

	"github.com/hashicorp/raft"

	"github.com/quorumail/quorumail/store/broken"
)

// Raft assumes that a disk never goes back in time. A reverted virtual machine breaks that: with its
// vote, a node that lacks acknowledged entries can become the leader. So all nodes remember the newest
// committed entry that each member was known to hold, and pass it on in their greetings. A node whose
// log ends before its own mark has been reverted, and abstains until it has caught up.

// logMark is an entry of the log.
type logMark struct {
	Term  uint64 `json:"term"`
	Index uint64 `json:"index"`
}

// before compares two entries as Raft compares the ends of logs (§5.4.1). Any entry of a later
// leader is after the mark, so a mark that no log reaches any longer ends with the next election.
func (a logMark) before(b logMark) bool {
	return cmp.Or(cmp.Compare(a.Term, b.Term), cmp.Compare(a.Index, b.Index)) < 0
}

// atMostTerm replaces a mark of a later term with the end of term, which is a lower bound of it.
func (a logMark) atMostTerm(term uint64) logMark {
	if a.Term > term {
		return logMark{term, math.MaxUint64}
	}
	return a
}

func later(a, b logMark) logMark {
	if a.before(b) {
		return b
	}
	return a
}

// greeted is the last greeting from a member.
type greeted struct {
	at     time.Time
	logEnd logMark
}

func (g greeted) recent() bool { return time.Since(g.at) < 2*meetEvery }

var errReverted = errors.New("this node has lost entries that it acknowledged, and does not vote until it has caught up")

func (n *Node) appliedMark() logMark { return *n.lastApplied.Load() }

// logEnd asks Raft instead of the log, whose disk may hang.
func (n *Node) logEnd() logMark {
	stats := n.raft.Stats()
	term, _ := strconv.ParseUint(stats["last_log_term"], 10, 64)
	index, _ := strconv.ParseUint(stats["last_log_index"], 10, 64)
	return later(logMark{term, index}, n.appliedMark())
}

// Reverted reports whether this node lacks committed entries that it is known to have held.
func (n *Node) Reverted() bool {
	held := n.book.held(n.cfg.ID) // first, because both only grow
	return n.logEnd().before(held) && !broken.On(broken.RevertedVotes)
}

// noteAcknowledged remembers the newest committed entry of a request that a member has accepted.
func (n *Node) noteAcknowledged(id raft.ServerID, req *raft.AppendEntriesRequest) {
	if req.PrevLogEntry > req.LeaderCommitIndex {
		return
	}
	held := logMark{req.PrevLogTerm, req.PrevLogEntry}
	if k := min(uint64(len(req.Entries)), req.LeaderCommitIndex-req.PrevLogEntry); k > 0 {
		held = logMark{req.Entries[k-1].Term, req.Entries[k-1].Index}
	}
	n.book.update(ServerID(id), serverAddresses{Held: held}, false)
}

// noteGreeting comes after the marks in a greeting have been merged.
func (n *Node) noteGreeting(from ServerID, logEnd logMark) {
	reverted := n.Reverted()
	m := &n.meetings
	m.mu.Lock()
	defer m.mu.Unlock()
	m.greetings[from] = greeted{time.Now(), logEnd}
	if reverted && !m.reverted {
		n.cfg.Logger.Error("this node's data directory went back in time, for example to a snapshot of its virtual machine; it does not vote until it has caught up",
			"pkg", "cluster", "index", n.raft.LastIndex())
	}
	m.reverted = reverted
}

func (n *Node) lastGreeting(id ServerID) greeted {
	n.meetings.mu.Lock()
	defer n.meetings.mu.Unlock()
	return n.meetings.greetings[id]
}

// mayVoteFor returns an error unless this node may support a candidate whose log ends at end. A
// reverted node may do so if all voters are present and none has a longer log: nothing more can be
// saved then, and a cluster in which most nodes were reverted would otherwise never have a leader.
func (n *Node) mayVoteFor(candidate ServerID, end logMark) error {
	outvoted := n.outvoted()
	if outvoted.has(candidate) {
		return errCommitted
	}
	// Entries of an outvoted history will never come back, so this node must not wait for them.
	if !n.Reverted() || n.book.held(n.cfg.ID).Term <= outvoted.term {
		return nil
	}
	for _, s := range n.otherVoters() {
		g := n.lastGreeting(s.ID)
		unknown := !g.recent() || g.logEnd == logMark{} // older versions do not tell
		if s.ID != candidate && (unknown || end.before(g.logEnd)) {
			return errReverted
		}
	}
	return nil
}

// mayAskForVote first makes sure that this node and the voter have exchanged their marks. For a
// binding vote, a recent exchange is not enough: the voter may have been reverted since.
func (n *Node) mayAskForVote(voter raft.ServerID, end logMark, binding bool) error {
	if n.leaderWrites.raft.Load() == nil {
		return errors.New("this node is still starting")
	}
	if id := ServerID(voter); binding || !n.lastGreeting(id).recent() {
		if trouble := n.meet(id).with.Trouble; trouble != "" {
			return errors.New(trouble)
		}
	}
	return n.mayVoteFor(n.cfg.ID, end)
}
