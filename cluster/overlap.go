package cluster

import (
	"io"

	"github.com/hashicorp/raft"

	"github.com/quorumail/quorumail/store/broken"
)

// A log that began with a checkpoint does not hold the checkpoint's last entry. hashicorp/raft knows that entry only while it is the newest: once the
// first ones behind it are written, a request that follows on it is refused. If the leader did not hear that they were written, it sends just that request
// again, then older and older ones, and the node never gets another entry. But what lies before the log is committed, so every leader has the same there
// (Raft paper, 5.4.3): it need not be compared, nor written.

// logBase is the last entry that this node has in its state alone.
func (n *Node) logBase() (uint64, error) {
	first, err := n.log.FirstIndex()
	if err != nil || first > 0 {
		return first - 1, err
	}
	return n.cfg.Machine.Position().Index, nil
}

// overlapsState tells whether a request begins before this node's log, so that Raft could not compare it.
func (n *Node) overlapsState(a *raft.AppendEntriesRequest) (base uint64, overlaps bool) {
	if a.PrevLogEntry == 0 && len(a.Entries) == 0 || broken.On(broken.SnapshotOverlap) {
		return 0, false
	}
	base, err := n.logBase()
	if broken.On(broken.SnapshotRefill) && a.PrevLogEntry == n.raft.LastIndex() {
		return base, false
	}
	// Raft's last index can be before the base: a snapshot of its own that began before a checkpoint, and ends after it, takes it back.
	return base, err == nil && base > 0 && (a.PrevLogEntry < base || a.PrevLogEntry == base && base != n.raft.LastIndex())
}

// skipOverlap cuts a request down to the entries that belong into the log. Raft compares no previous entry of index 0, and all else as ever: the
// leader's term, and the entries that the log has already. Call it after boundCommit, which goes by the request as it came.
func (t boundTransport) skipOverlap(done <-chan struct{}, a *raft.AppendEntriesRequest) {
	if _, overlaps := t.n.overlapsState(a); !overlaps {
		return
	}
	// Raft may be busy with a checkpoint, which moves the base. Once it has answered this, it is not.
	t.inject(done, &raft.AppendEntriesRequest{RPCHeader: a.RPCHeader, Term: a.Term})
	base, overlaps := t.n.overlapsState(a)
	if !overlaps {
		return
	}
	a.Entries = a.Entries[min(base-a.PrevLogEntry, uint64(len(a.Entries))):]
	a.PrevLogEntry, a.PrevLogTerm = 0, 0
}

// skipCheckpoint acknowledges a checkpoint of which this node has every entry, without installing it (Raft paper, figure 13, rule 6). After a refusal the
// leader would send nothing but checkpoints, and no newer one while it needs this node to commit. Raft judges the leader's term, as of a heartbeat.
func (t boundTransport) skipCheckpoint(done <-chan struct{}, rpc raft.RPC, s *raft.InstallSnapshotRequest) {
	if _, err := io.Copy(io.Discard, rpc.Reader); err != nil {
		rpc.Respond(nil, err)
		return
	}
	res := t.inject(done, &raft.AppendEntriesRequest{RPCHeader: s.RPCHeader, Term: s.Term})
	a, ok := res.Response.(*raft.AppendEntriesResponse)
	if !ok {
		rpc.Respond(nil, res.Error)
		return
	}
	rpc.Respond(&raft.InstallSnapshotResponse{RPCHeader: a.RPCHeader, Term: a.Term, Success: a.Success}, res.Error)
}

// sendFirstEntry sends the entry after a snapshot, if this node's log begins with it. hashicorp/raft
// could not: it needs the term of the previous entry, and finds that only in the log or in its own
// newest snapshot, which may end at a later barrier entry. It would send the same snapshot forever.
func (t boundTransport) sendFirstEntry(id raft.ServerID, to raft.ServerAddress, s *raft.InstallSnapshotRequest, sent *raft.SnapshotMeta) {
	var e raft.Log
	if first, err := t.n.log.FirstIndex(); err != nil || first != s.LastLogIndex+1 || t.n.logs.GetLog(first, &e) != nil {
		return
	}
	// A former leader's log may already hold its successor's entries. Terms never fall, so the entry
	// is this leader's if the term is unchanged after it was read.
	if t.n.raft.CurrentTerm() != s.Term {
		return
	}
	req := &raft.AppendEntriesRequest{RPCHeader: s.RPCHeader, Term: s.Term, PrevLogEntry: s.LastLogIndex, PrevLogTerm: s.LastLogTerm,
		Entries: []*raft.Log{&e}, LeaderCommitIndex: s.LastLogIndex}
	var res raft.AppendEntriesResponse
	if t.AppendEntries(id, to, req, &res) == nil && res.Success {
		sent.Index = e.Index // Raft reads the description of the snapshot again, and continues after its index
	}
}
