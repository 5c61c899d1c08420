package cluster

import (
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// backlog lets a follower take in its log however far its Machine is behind. hashicorp/raft reads what the leader says is committed, and hands it to the
// Machine by a queue of 128 batches of up to 256 entries each. While that is full it does nothing else: it acknowledges no entry and gives no vote, so a
// cluster that needs this node stands still; and what the queue holds can be more than the memory has. So Raft is told of a lower commit index, which
// is always allowed, and of the rest with later messages of the leader, which repeats the index until all is applied (announce.go).
type backlog struct {
	known atomic.Uint64             // what leaders said is committed
	heard atomic.Pointer[time.Time] // when a leader last said so

	mu   sync.Mutex           // may be held while the log is read
	top  uint64               // the highest that Raft was told; guarded by mu
	tops [backlogSteps]uint64 // the last ones, in turn; guarded by mu
	next int                  // the oldest of them; guarded by mu
}

const (
	// backlogSteps, and backlogEntries in batches, fit into Raft's queue together.
	backlogSteps   = 64
	backlogEntries = 8192
	leastBacklog   = 64
	// backlogBytes is about how much may wait for the Machine.
	backlogBytes = 64 << 20
)

// commitToTell is what Raft is told when everything up to commit is committed and in the log, and the Machine has everything up to applied.
func (r *backlog) commitToTell(commit, applied, window uint64) uint64 {
	if commit <= r.top {
		return commit
	}
	commit = min(commit, applied+window)
	if commit <= r.top || applied < r.tops[r.next] {
		return r.top
	}
	r.top, r.tops[r.next] = commit, commit
	r.next = (r.next + 1) % backlogSteps
	return commit
}

// boundCommit lowers the commit index of a leader's message to what the Machine can take soon.
func (n *Node) boundCommit(a *raft.AppendEntriesRequest) {
	if a.LeaderCommitIndex == 0 {
		return
	}
	r, now := &n.backlog, time.Now()
	r.heard.Store(&now)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.known.Store(max(r.known.Load(), a.LeaderCommitIndex))
	window := min(max(uint64(backlogBytes/max(n.log.AverageBytes(), 1)), leastBacklog), backlogEntries)
	// Raft's paper, figure 2: no further than the last entry of which this message speaks.
	a.LeaderCommitIndex = r.commitToTell(min(a.LeaderCommitIndex, a.PrevLogEntry+uint64(len(a.Entries))), n.appliedUpTo(r.top), window)
}

var errFull = errors.New("this node is too far behind in applying the log to accept more entries")

// full tells whether entries have to wait, or the log would grow until the disk is full: what the Machine has not applied cannot be truncated. By then the
// leader's log hardly reaches back so far, and a checkpoint brings this node forward.
func (n *Node) full(a *raft.AppendEntriesRequest) bool {
	_, trailing := logBounds(n.cfg, n.log.AverageBytes())
	return n.unapplied(a.PrevLogEntry+uint64(len(a.Entries))) > max(2*trailing, backlogEntries)
}

// tooFarBehind tells whether a message brings entries while the Machine is far behind. One whose entries do not follow on this log has to be refused by Raft:
// from that the leader learns where the log ends.
func (n *Node) tooFarBehind(a *raft.AppendEntriesRequest) bool {
	return len(a.Entries) > 0 && a.PrevLogEntry <= n.raft.LastIndex() && n.unapplied(a.PrevLogEntry) > backlogEntries
}

// unapplied is how many entries up to index the Machine has not applied.
func (n *Node) unapplied(index uint64) uint64 {
	n.applied.mu.Lock()
	defer n.applied.mu.Unlock()
	return index - min(n.applied.index, index)
}

// committed is the newest entry that this node knows to be committed. It may not have it yet. Whoever asks how the node is does not wait for its disk.
func (n *Node) committed() uint64 { return max(n.backlog.known.Load(), n.raft.CommitIndex()) }

// yieldFor is how many heartbeats a node that is far behind leaves it to the others to lead.
const yieldFor = 6

var errYields = errors.New("this node is still applying its log and does not stand for election")

// letsOthersLead tells why this node does not want to lead. As a leader, Raft hands the Machine all that is committed before it does anything else: where that is
// much, the cluster would stand still for as long. But a node that has what the others lack must lead, so it waits for them for a while only.
func (n *Node) letsOthersLead() error {
	heard := n.backlog.heard.Load()
	if heard == nil || time.Since(*heard) > yieldFor*n.cfg.Heartbeat {
		return nil
	}
	if n.unapplied(n.backlog.known.Load()) <= backlogEntries {
		return nil
	}
	return errYields
}

// appliedUpTo is how far the Machine is. Entries of Raft's own never reach it: where only such follow up to top, it is at top.
func (n *Node) appliedUpTo(top uint64) uint64 {
	n.applied.mu.Lock()
	applied := n.applied.index
	n.applied.mu.Unlock()
	if applied >= top {
		return applied
	}
	if last, err := n.lastForMachine(top); err == nil && last <= applied {
		return top
	}
	return applied
}
