package cluster

import (
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// away lets a member that comes back have its entries at once. With each failure hashicorp/raft waits longer before it sends entries again, up to
// 10 s, though its heartbeats go on and tell when the member is back. So a failure is only told then, and there are few.
type away struct {
	done <-chan struct{}

	mu   sync.Mutex
	back map[raft.ServerID]*comeback // there is one while somebody waits; guarded by mu
}

// comeback is shared by all that wait for a member. The replication of an earlier term may be among them.
type comeback struct {
	done     chan struct{}
	answered bool // set before done is closed
}

// longestAway bounds the wait: the member may have been removed, or another node leads.
const longestAway = 30 * time.Second

// maxResends bounds how often one request is sent again. After a restart of the member, every pooled
// connection fails once.
const maxResends = pooledConnections + 1

func (a *away) answers(id raft.ServerID) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if back := a.back[id]; back != nil {
		back.answered = true
		close(back.done)
		delete(a.back, id)
	}
}

// releaseAll ends all waiting. That comes before this node hands over the lead: Raft then waits for every goroutine that sends entries.
func (a *away) releaseAll() {
	a.mu.Lock()
	defer a.mu.Unlock()
	for id, back := range a.back {
		close(back.done)
		delete(a.back, id)
	}
}

// awaitAnswer waits for a while, and reports whether the member has answered a heartbeat.
func (a *away) awaitAnswer(id raft.ServerID) bool {
	a.mu.Lock()
	if a.back[id] == nil {
		a.back[id] = &comeback{done: make(chan struct{})}
	}
	back := a.back[id]
	a.mu.Unlock()
	t := time.NewTimer(longestAway)
	defer t.Stop()
	select {
	case <-back.done:
		return back.answered
	case <-t.C:
	case <-a.done:
	}
	return false
}

// sendEntries sends a request that is no heartbeat. After an error, Raft tries again at once only if
// the log has grown meanwhile. Otherwise it would wait for commitTimeout, so the request is resent here.
func (t boundTransport) sendEntries(id raft.ServerID, to raft.ServerAddress, req *raft.AppendEntriesRequest, res *raft.AppendEntriesResponse) error {
	last := t.n.raft.LastIndex()
	for resends := 0; ; resends++ {
		// After a revert, the member may have had another leader in that term, and would stop as diverged.
		if req.Term < t.n.raft.CurrentTerm() {
			return errNotLeader
		}
		err := t.NetworkTransport.AppendEntries(id, bindAddress(id, to), req, res)
		if err == nil || !t.away.awaitAnswer(id) || resends == maxResends || t.n.raft.LastIndex() != last {
			return err
		}
		*res = raft.AppendEntriesResponse{}
	}
}
