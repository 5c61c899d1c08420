package cluster

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/quorumail/quorumail/store/broken"
)

// ErrDiverged, given to Config.OnFatal, says that the cluster has committed other entries than this
// node has. That happens only if a quorum has lost entries, for example because a virtual machine was
// reverted. hashicorp/raft would replace them in the log and leave them in the state. A Machine
// returns this error for a snapshot that lacks commands which it has applied.
var ErrDiverged = errors.New("the cluster has lost changes that this node has applied")

// errCommitted refuses the entries of a leader that may merely be outdated.
var errCommitted = errors.New("the entries conflict with committed ones")

// committedLog is the part of this node's log that must never change.
type committedLog struct {
	n       *Node
	applied logMark
	end     uint64
	// While a snapshot is installed, the log may still have entries that were never committed.
	installing bool
}

func (n *Node) committedLog() committedLog {
	applied := n.appliedMark()
	return committedLog{n, applied, max(applied.Index, n.raft.CommitIndex(), n.committedAtStart), n.installs.on.Load()}
}

// findCommitted finds out up to which index the log is committed. After a crash, that is ahead of the state.
func (n *Node) findCommitted() {
	file, written, err := openCommitMark(n.cfg.FS, n.cfg.DataDir)
	if n.commitMark = file; err != nil {
		n.cfg.Logger.Warn("failed to open the record of the last committed entry", "pkg", "cluster", "err", err)
	}
	for _, m := range []logMark{written, n.book.held(n.cfg.ID)} {
		var e raft.Log
		if n.log.GetLog(m.Index, &e) == nil && e.Term == m.Term {
			n.committedAtStart = max(n.committedAtStart, m.Index)
		}
	}
}

// contradicts reports whether the committed entry at index has another term.
func (c committedLog) contradicts(index, term uint64) bool {
	switch {
	case index == 0 || index > c.end || broken.On(broken.OverwriteApplied):
		return false
	case index == c.applied.Index:
		return term != c.applied.Term
	case index < c.applied.Index && term > c.applied.Term:
		return true
	}
	var e raft.Log
	return !c.installing && c.n.logs.GetLog(index, &e) == nil && e.Term != term
}

// replaces reports whether e differs from the committed entry at its index. The terms do not always
// show that: a revert also takes back the vote, so a term can have had two leaders.
func (c committedLog) replaces(e *raft.Log) bool {
	var own raft.Log
	if c.installing || broken.On(broken.OverwriteApplied) || c.n.logs.GetLog(e.Index, &own) != nil {
		return c.contradicts(e.Index, e.Term)
	}
	return own.Term != e.Term || own.Type != e.Type || !bytes.Equal(own.Data, e.Data)
}

// protectCommitted returns an error for a request that must not reach Raft.
func (n *Node) protectCommitted(a *raft.AppendEntriesRequest) error {
	c := n.committedLog()
	if a.Term < n.raft.CurrentTerm() { // Raft refuses it
		return nil
	}
	if c.contradicts(a.PrevLogEntry, a.PrevLogTerm) {
		// Raft cannot compare an entry before the start of its log, and would acknowledge the request.
		if _, overlaps := n.overlapsState(a); overlaps || a.PrevLogEntry <= a.LeaderCommitIndex {
			return n.resolveConflict(a, a.PrevLogEntry)
		}
		return nil // Raft refuses it, and the leader goes back to the first conflict
	}
	for _, e := range a.Entries {
		if e.Index <= c.end && c.replaces(e) {
			return n.resolveConflict(a, e.Index)
		}
	}
	return nil
}

// resolveConflict refuses a leader that has another entry at a committed index. It ends this node if
// the leader has committed that entry too, and may have a quorum.
func (n *Node) resolveConflict(a *raft.AppendEntriesRequest, index uint64) error {
	switch {
	case n.outvote(a):
		// Raft must learn of the term all the same, to refuse what that node sent in earlier ones.
		n.trans.inject(n.ctx.Done(), &raft.AppendEntriesRequest{RPCHeader: a.RPCHeader, Term: a.Term})
		return errCommitted
	case index <= a.LeaderCommitIndex:
		return n.diverged(index)
	}
	return n.refuseConflict(a.Term, index)
}

// conflicts is what this node remembers of leaders that it may have to refuse.
type conflicts struct {
	mu          sync.Mutex
	term        uint64    // the newest one in which a leader was heard; guarded by mu
	leader      string    // the first one of that term; guarded by mu
	refusedTerm uint64    // guarded by mu
	refusedAt   time.Time // the first refusal in that term; guarded by mu
	outvoted    outvoted  // guarded by mu
}

// checkOneLeader refuses a second leader of a term, which only a revert can cause. The quorum thus stays
// with its leader, and the other one steps down and finds that it has diverged.
func (n *Node) checkOneLeader(a *raft.AppendEntriesRequest) error {
	if a.Term < n.raft.CurrentTerm() || broken.On(broken.OverwriteApplied) {
		return nil
	}
	// Whoever is the leader after the term was read, and before it is read again, leads that term.
	if a.Term == n.raft.CurrentTerm() && n.IsLeader() && a.Term == n.raft.CurrentTerm() {
		return errCommitted
	}
	c := &n.conflicts
	c.mu.Lock()
	if a.Term > c.term {
		c.term, c.leader = a.Term, string(a.ID)
	}
	second := a.Term == c.term && c.leader != string(a.ID)
	c.mu.Unlock()
	if second {
		return n.refuseConflict(a.Term, n.appliedMark().Index)
	}
	if o := n.outvoted(); o.has(ServerID(a.ID)) && o.term == a.Term {
		return errCommitted // heartbeats too, so that it steps down
	}
	return nil
}

// outdatedLeaderBeats is for how many heartbeat timeouts an outdated leader may go on. It steps down after one.
const outdatedLeaderBeats = 40

// refuseConflict ends the node if the leader stays. It has a quorum then, but may never commit
// anything while its entries are refused.
func (n *Node) refuseConflict(term, index uint64) error {
	c := &n.conflicts
	c.mu.Lock()
	if c.refusedTerm != term {
		c.refusedTerm, c.refusedAt = term, time.Now()
	}
	lasted := time.Since(c.refusedAt)
	c.mu.Unlock()
	if lasted > outdatedLeaderBeats*n.cfg.Heartbeat {
		return n.diverged(index)
	}
	return errCommitted
}

// checkBarrier keeps a reader from taking this node's entry for the leader's at the same index.
func (n *Node) checkBarrier(leader ServerID, news []byte) error {
	if len(news) != commitNewsBytes {
		return nil
	}
	index, entryTerm, term := binary.BigEndian.Uint64(news), binary.BigEndian.Uint64(news[8:]), binary.BigEndian.Uint64(news[16:])
	switch {
	case !n.committedLog().contradicts(index, entryTerm) || term < n.raft.CurrentTerm():
		return nil
	case n.quorumLacks(term, leader):
		return errCommitted
	}
	return n.diverged(index)
}

func (n *Node) diverged(index uint64) error {
	err := fmt.Errorf("%w: the leader has another entry %d", ErrDiverged, index)
	n.fatal(err)
	return err
}
