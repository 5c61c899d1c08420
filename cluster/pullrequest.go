package cluster

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/raft"

	"github.com/quorumail/quorumail/internal/task"
)

// Raft sends a snapshot in one request, which starts again from zero after any failure. So the
// leader only says that a snapshot is needed, and the member pulls it (pull.go).
const methodSnapshotNeeded = "snapshot.needed"

const (
	// pullWait is how long a member may wait for its snapshot before it answers the leader.
	pullWait = time.Second
	// pullAskPause is the pause before the leader asks again.
	pullAskPause = 20 * time.Millisecond
)

// snapshotNeeded is the request of methodSnapshotNeeded.
type snapshotNeeded struct {
	// Oldest is the oldest state from which the leader's log can continue.
	Oldest uint64 `json:"oldest"`
	// Wanted is the index from which the leader keeps its log for the member.
	Wanted uint64 `json:"wanted"`
	// Index and Term are the position of the leader's state.
	Index uint64 `json:"index"`
	Term  uint64 `json:"term"`
}

// pullState is the answer to methodSnapshotNeeded.
type pullState struct {
	// Index and Term name a committed entry that the member has, with all before it.
	Index uint64 `json:"index"`
	Term  uint64 `json:"term"`
	// Push is set if the member cannot pull.
	Push bool `json:"push,omitempty"`
}

var errCannotPull = errors.New("the node cannot pull a snapshot")

// sendSnapshot brings a member's state to where this node's log continues.
func (t boundTransport) sendSnapshot(id raft.ServerID, to raft.ServerAddress, req *raft.InstallSnapshotRequest, res *raft.InstallSnapshotResponse, own *retained) error {
	if t.n.isOffsite(ServerID(id)) {
		own.end() // retainoffsite.go keeps the log, unless the disk is low
	}
	err := t.awaitPull(ServerID(id), req, res, own)
	if errors.Is(err, errCannotPull) {
		return t.pushSnapshot(id, to, req, res, own)
	}
	if err != nil && !errors.Is(err, errNotLeader) {
		own.end() // no log is kept for a member that is down
		t.away.awaitAnswer(id)
	}
	return err
}

// pushSnapshot sends the state in Raft's own request, as 0.2.0 expects.
func (t boundTransport) pushSnapshot(id raft.ServerID, to raft.ServerAddress, req *raft.InstallSnapshotRequest, res *raft.InstallSnapshotResponse, own *retained) error {
	at, size, state, err := t.n.cfg.Machine.Checkpoint()
	if err != nil {
		return fmt.Errorf("take a snapshot: %w", err)
	}
	defer state.Close()
	own.meta.Index = at.Index
	setSnapshot(req, at, size)
	return t.NetworkTransport.InstallSnapshot(id, bulkPrefix+bindAddress(id, to), req, res, state)
}

func setSnapshot(req *raft.InstallSnapshotRequest, at Position, sizeBytes int64) {
	req.LastLogIndex, req.LastLogTerm, req.Size = at.Index, at.Term, sizeBytes
	req.Configuration, req.ConfigurationIndex = raft.EncodeConfiguration(toRaft(at.Configuration)), at.Configuration.Index
}

// awaitPull returns when the member has reached this node's log, or this node no longer leads.
func (t boundTransport) awaitPull(id ServerID, req *raft.InstallSnapshotRequest, res *raft.InstallSnapshotResponse, own *retained) error {
	if _, ok := t.n.cfg.Machine.(RangeMachine); !ok {
		return errCannotPull
	}
	for t.n.replicatesTo(id, req.Term) {
		at, err := t.n.askForPull(id, own.index)
		if err != nil {
			return err
		}
		if t.n.logContinues(at.Index, at.Term) {
			// Raft reads the description of the snapshot again, and continues after its index.
			own.meta.Index, req.LastLogIndex, req.LastLogTerm = at.Index, at.Index, at.Term
			res.Term, res.Success = req.Term, true
			return nil
		}
		if !task.Sleep(t.n.ctx, pullAskPause) {
			break
		}
	}
	return errNotLeader
}

func (n *Node) askForPull(id ServerID, wanted uint64) (at pullState, err error) {
	ctx, cancel := context.WithTimeout(n.ctx, pullWait+n.timeoutFor(id, meetTimeout))
	defer cancel()
	base, err := n.logBase()
	if err != nil {
		return at, err
	}
	own := n.cfg.Machine.Position()
	request, _ := json.Marshal(snapshotNeeded{Oldest: base, Wanted: wanted, Index: own.Index, Term: own.Term}) // only numbers
	raw, err := n.Call(ctx, id, methodSnapshotNeeded, request)
	if err == nil {
		err = json.Unmarshal(raw, &at)
	}
	if IsUnknownMethod(err) || at.Push {
		return at, errCannotPull
	}
	return at, err
}

// logContinues reports whether this node's log can continue from a committed entry. Raft will count
// the member as having this log up to there, so the terms must match: a deposed leader would
// otherwise commit its own entries. What precedes the log is committed, and the same everywhere.
func (n *Node) logContinues(index, term uint64) bool {
	var e raft.Log
	if n.logs.GetLog(index, &e) == nil {
		return e.Term == term
	}
	base, err := n.logBase()
	return err == nil && index == base && index > 0
}
