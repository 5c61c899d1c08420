package cluster

import (
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/quorumail/quorumail/internal/task"
)

// heartbeats sends the heartbeats to all followers on one tick, so an idle leader wakes once for all.
//
// After each response, hashicorp/raft waits a random tenth to fifth of the heartbeat timeout, with a
// timer for each follower. Here the tick is at most a fifth of the timeout, and the transport holds a
// heartbeat until the first tick after the last response. VerifyLeader makes Raft skip its own wait.
//
// Invariant: a heartbeat is sent no later than Raft's longest wait after the last response. That
// also holds while Raft's main thread is blocked: Raft's own timer runs then, and a heartbeat that
// has missed its tick is not held. Entries are sent by another goroutine, and never wait here.
type heartbeats struct {
	tick    time.Duration
	prepare chan struct{} // holds one: Raft should prepare the next heartbeats

	mu  sync.Mutex
	due map[raft.ServerID]time.Time // guarded by mu
}

// maxHeartbeatTick keeps followers with the default timeout in contact with a leader that has a longer
// one, as while the setting is changed node by node.
const maxHeartbeatTick = 50 * time.Millisecond

func newHeartbeats(timeout time.Duration) *heartbeats {
	return &heartbeats{tick: min(timeout/5, maxHeartbeatTick), prepare: make(chan struct{}, 1), due: map[raft.ServerID]time.Time{}}
}

// isHeartbeat reports whether a request says nothing about the log.
func isHeartbeat(req *raft.AppendEntriesRequest) bool {
	return req.PrevLogEntry == 0 && len(req.Entries) == 0 && req.LeaderCommitIndex == 0
}

// wait returns how long the next heartbeat to a follower is held.
func (h *heartbeats) wait(id raft.ServerID) time.Duration {
	h.mu.Lock()
	defer h.mu.Unlock()
	return time.Until(h.due[id])
}

// answered notes a follower's response. Ticks follow the wall clock, so that they coincide with those
// of task.Tick; the wait itself is measured on the monotonic clock.
func (h *heartbeats) answered(id raft.ServerID) {
	now := time.Now()
	h.mu.Lock()
	defer h.mu.Unlock()
	h.due[id] = now.Add(h.tick - now.Sub(now.Truncate(h.tick)))
}

// postpone holds the next heartbeat to a member that does not stand for election.
func (h *heartbeats) postpone(id raft.ServerID, d time.Duration) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.due[id] = time.Now().Add(task.Aligned(d))
}

// hurry ends Raft's own wait if a follower's heartbeat is overdue, as the first of a term is.
func (h *heartbeats) hurry(id raft.ServerID) {
	if h.wait(id) < -h.tick {
		task.Wake(h.prepare)
	}
}

// heartbeat sends one of Raft's heartbeats.
func (t boundTransport) heartbeat(id raft.ServerID, to raft.ServerAddress, req *raft.AppendEntriesRequest, res *raft.AppendEntriesResponse) error {
	h := t.n.heartbeats
	if wait := h.wait(id); wait > 0 && !task.Sleep(t.n.ctx, wait) {
		return raft.ErrTransportShutdown
	}
	if err := t.NetworkTransport.AppendEntries(id, bindAddress(id, to), req, res); err != nil {
		t.n.announcements.failed(id)
		return err
	}
	if t.n.isOffsite(ServerID(id)) {
		h.postpone(id, offsiteHeartbeat)
	} else {
		h.answered(id)
		task.Wake(h.prepare)
	}
	t.n.announcements.reachable(id)
	t.away.answers(id)
	return nil
}

// prepareHeartbeats runs until the node is closed. It waits for each result, so that futures do not
// pile up while Raft's main thread is blocked.
func (n *Node) prepareHeartbeats() {
	for {
		select {
		case <-n.ctx.Done():
			return
		case <-n.heartbeats.prepare:
			_ = n.futureError(n.raft.VerifyLeader()) // Raft itself steps down if this fails
		}
	}
}
