package cluster

import (
	"io"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/quorumail/quorumail/store/broken"
)

// retention keeps the entries that follow on a checkpoint, until who was sent it has them. hashicorp/raft truncates by number alone: where a checkpoint
// takes longer than clients need to fill the log, its receiver would get one after the other, and never an entry.
type retention struct {
	mu      sync.Mutex
	sending []*retained                  // guarded by mu
	members map[raft.ServerID]catchingUp // who has installed a checkpoint, and has taken entries since; guarded by mu
	offsite map[ServerID]offsiteNeed     // guarded by mu
	// transfers are what other nodes have asked for; see keepForTransfers. Guarded by mu.
	transfers map[ServerID]catchingUp
	freeing   atomic.Int32 // calls of TruncateLog, which keeps nothing for offsite and transfers
}

// catchingUp is the newest entry of a member, which Raft reads for its term.
type catchingUp struct {
	index uint64
	heard time.Time
	// caughtUp is set once the member has reached the commit index.
	caughtUp bool
}

// retainSilent is how long entries are kept for a member that takes none. It is enough for a restart.
const retainSilent = 2 * time.Minute

// retainFollowing replaces retainSilent for a member that has caught up. Its round trip may be longer than
// the trailing entries last, and it would then need one snapshot after another.
const retainFollowing = time.Second

// retained is a checkpoint that is being sent.
type retained struct {
	index uint64
	by    *retention
	meta  *raft.SnapshotMeta // that Raft was given
}

// begin keeps the log from index on, for a checkpoint that is about to be taken.
func (r *retention) begin(index uint64) *retained {
	r.mu.Lock()
	defer r.mu.Unlock()
	c := &retained{index: index, by: r}
	r.sending = append(r.sending, c)
	return c
}

func (c *retained) end() {
	c.by.mu.Lock()
	defer c.by.mu.Unlock()
	c.by.sending = slices.DeleteFunc(c.by.sending, func(o *retained) bool { return o == c })
}

// Close is called by Raft once the receiver has answered.
func (c *retained) Close() error {
	c.end()
	return nil
}

// Read is never called: sendSnapshot takes the state from the Machine.
func (c *retained) Read([]byte) (int, error) { return 0, io.EOF }

// asked records from which index another node asks that the log be kept; 0 withdraws that.
func (r *retention) asked(id ServerID, index uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if index == 0 {
		delete(r.transfers, id)
		return
	}
	if r.transfers == nil {
		r.transfers = map[ServerID]catchingUp{}
	}
	r.transfers[id] = catchingUp{index: index, heard: time.Now()}
}

func (r *retention) installed(id raft.ServerID, index uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.members == nil {
		r.members = map[raft.ServerID]catchingUp{}
	}
	r.members[id] = catchingUp{index: index, heard: time.Now()}
}

// appended is told of each request that a member took, heartbeats aside.
func (r *retention) appended(id raft.ServerID, req *raft.AppendEntriesRequest) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if m, known := r.members[id]; known {
		index := req.PrevLogEntry + uint64(len(req.Entries))
		r.members[id] = catchingUp{index, time.Now(), m.caughtUp || index >= req.LeaderCommitIndex}
	}
}

// removable lowers last, up to which the log is to be truncated, to what nobody waits for. Who needs entries before oldest is given up.
func (r *retention) removable(last, oldest uint64) uint64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	keep := func(index uint64) {
		if index >= oldest && !broken.On(broken.SnapshotRetention) {
			last = min(last, index-1)
		}
	}
	for _, c := range r.sending {
		keep(c.index)
	}
	for id, m := range r.members {
		switch silent := time.Since(m.heard); {
		case silent > retainSilent:
			delete(r.members, id)
		case !m.caughtUp || silent <= retainFollowing && r.freeing.Load() == 0:
			keep(m.index)
		}
	}
	for id, t := range r.transfers {
		if time.Since(t.heard) > retainSilent {
			delete(r.transfers, id)
		} else if r.freeing.Load() == 0 {
			keep(t.index)
		}
	}
	return last
}

// truncatable is how far the beginning of a log that ends at end may be removed, where Raft asks for last. It may be less: Raft looks where the log
// begins each time.
func (n *Node) truncatable(last, end uint64) (uint64, error) {
	first, err := n.log.FirstIndex()
	if err != nil {
		return 0, err
	}
	fit := uint64(n.cfg.LogBytes / max(n.log.AverageBytes(), 1))
	last = n.retention.removableOffsite(last, max(first, end-min(fit, end-1)), end, offsiteTrailing*n.cfg.TrailingEntries)
	n.retention.asked(n.cfg.ID, n.views.oldest(0))
	last = n.retention.removable(last, end-min(fit, end-1))
	if broken.On(broken.TruncatePastState) {
		return last, nil
	}
	// Raft counts its own entries as part of a snapshot. The state's position does not, and the log has to reach back to that.
	return n.lastForMachine(last)
}
