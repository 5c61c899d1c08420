package cluster

import (
	"context"
	"encoding/binary"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// A follower learns the commit index only from AppendEntries. When there are no entries to send,
// hashicorp/raft sends an empty request every commitTimeout, even if nothing has changed, so a short
// timeout keeps an idle cluster busy. The timeout is therefore long, and the leader sends the empty
// requests itself: after announceDelay without a request, and only until the follower has applied
// what it acknowledged. They are ordinary Raft requests, so every version understands them. Raft
// never sees their responses.
const (
	commitTimeout = time.Second
	// announceDelay gives the next entries time to carry the commit index, so a busy cluster sends
	// no announcements.
	announceDelay = 10 * time.Millisecond
	// appliedTimeout bounds the call that asks how far a follower has applied.
	appliedTimeout = time.Second
)

// announcements tracks which followers may not know the commit index yet.
type announcements struct {
	due  chan raft.ServerID
	done <-chan struct{}

	mu        sync.Mutex
	followers map[raft.ServerID]*announcee // guarded by mu
}

// announcee is what the leader knows about one follower.
type announcee struct {
	address raft.ServerAddress
	// empty follows on the last acknowledged entry, and has the last acknowledged commit index.
	// Its Term is 0 while the end of the follower's log is not known.
	empty   raft.AppendEntriesRequest
	settled uint64 // the follower has applied the log up to here
	busy    bool   // a request of Raft's is in flight, which carries the commit index
	stalled bool   // a request failed; the next heartbeat response resumes the announcements
	timer   *time.Timer
}

func newAnnouncements(done <-chan struct{}) *announcements {
	return &announcements{due: make(chan raft.ServerID), done: done, followers: map[raft.ServerID]*announcee{}}
}

// unsettled reports whether the follower needs an announcement.
func (f *announcee) unsettled() bool {
	return f.empty.Term != 0 && f.settled < f.empty.PrevLogEntry && !f.busy && !f.stalled
}

// update changes what is known about a follower. If change reports true, the delay begins again.
func (a *announcements) update(id raft.ServerID, change func(*announcee) bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	f := a.followers[id]
	if f == nil {
		f = &announcee{timer: time.AfterFunc(time.Hour, func() {
			select {
			case a.due <- id:
			case <-a.done:
			}
		})}
		f.timer.Stop()
		a.followers[id] = f
	}
	switch changed := change(f); {
	case !f.unsettled():
		f.timer.Stop()
	case changed:
		f.timer.Reset(announceDelay)
	}
}

// sending notes that Raft sends entries or a snapshot. The caller must call sent.
func (a *announcements) sending(id raft.ServerID) {
	a.update(id, func(f *announcee) bool { f.busy = true; return false })
}

// sent notes the outcome of Raft's request. If the follower did not accept it, Raft has to find the
// end of its log first.
func (a *announcements) sent(id raft.ServerID, to raft.ServerAddress, req *raft.AppendEntriesRequest, accepted bool) {
	empty := *req
	if k := len(req.Entries); k > 0 {
		last := req.Entries[k-1]
		empty.Entries, empty.PrevLogEntry, empty.PrevLogTerm = nil, last.Index, last.Term
	}
	if !accepted {
		empty = raft.AppendEntriesRequest{}
	}
	a.update(id, func(f *announcee) bool {
		if f.empty.Term != empty.Term {
			f.settled = 0
		}
		f.address, f.empty, f.busy, f.stalled = to, empty, false, false
		return true
	})
}

// acknowledged reports whether a follower has acknowledged the log up to index in term.
func (a *announcements) acknowledged(id raft.ServerID, term, index uint64) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	f := a.followers[id]
	return f != nil && f.empty.Term == term && f.empty.PrevLogEntry >= index
}

// unacknowledged returns how many entries up to index a follower has not acknowledged, or 0 if the
// end of its log is not known.
func (a *announcements) unacknowledged(id raft.ServerID, index uint64) uint64 {
	a.mu.Lock()
	defer a.mu.Unlock()
	f := a.followers[id]
	if f == nil || f.empty.Term == 0 {
		return 0
	}
	return index - min(f.empty.PrevLogEntry, index)
}

// failed notes a broken connection. The follower may have restarted, and lost its commit index.
func (a *announcements) failed(id raft.ServerID) {
	a.update(id, func(f *announcee) bool {
		f.stalled, f.settled, f.empty.LeaderCommitIndex = true, 0, 0
		return false
	})
}

// reachable notes the response to a heartbeat.
func (a *announcements) reachable(id raft.ServerID) {
	a.update(id, func(f *announcee) (resumed bool) {
		resumed, f.stalled = f.stalled, false
		return resumed
	})
}

// announceCommits runs until the node is closed.
func (n *Node) announceCommits() {
	for {
		select {
		case <-n.ctx.Done():
			return
		case id := <-n.announcements.due:
			n.wg.Go(func() { n.announce(id) })
		}
	}
}

// announce sends a follower the commit index, unless it has applied all its entries. It is repeated
// until then, because a follower whose Machine is behind accepts the index in steps (backlog.go).
func (n *Node) announce(id raft.ServerID) {
	a := n.announcements
	var was announcee
	a.update(id, func(f *announcee) bool { was = *f; return false })
	req := was.empty
	if !was.unsettled() {
		return
	}
	if req.LeaderCommitIndex >= req.PrevLogEntry && n.hasApplied(ServerID(id), req.PrevLogEntry) {
		a.update(id, func(f *announcee) bool {
			if f.empty.Term == req.Term && f.empty.LeaderCommitIndex >= req.PrevLogEntry { // no failure since
				f.settled = max(f.settled, req.PrevLogEntry)
			}
			return false
		})
		return
	}
	// The term is checked after the index is read: an index from a later term may name other entries.
	commit := n.raft.CommitIndex()
	req.LeaderCommitIndex = min(commit, req.PrevLogEntry)
	if !n.replicatesTo(ServerID(id), req.Term) {
		return
	}
	var res raft.AppendEntriesResponse
	if err := n.trans.NetworkTransport.AppendEntries(id, bindAddress(id, was.address), &req, &res); err != nil {
		a.failed(id)
		return
	}
	if !res.Success {
		return // Raft finds out why with its next request
	}
	n.noteAcknowledged(id, &req)
	if commit <= req.PrevLogEntry {
		n.retention.appended(id, &req) // it has caught up
	}
	a.update(id, func(f *announcee) bool {
		if f.empty.Term != req.Term {
			return false
		}
		f.empty.LeaderCommitIndex = max(f.empty.LeaderCommitIndex, req.LeaderCommitIndex)
		return true
	})
}

// replicatesTo reports whether this node is the leader of term, and id is a member.
func (n *Node) replicatesTo(id ServerID, term uint64) bool {
	if n.raft.State() != raft.Leader || n.raft.CurrentTerm() != term {
		return false
	}
	return slices.ContainsFunc(n.latest().Servers, func(s Server) bool { return s.ID == id })
}

// hasApplied reports whether a follower says that it has applied the log up to index.
func (n *Node) hasApplied(id ServerID, index uint64) bool {
	ctx, cancel := context.WithTimeout(n.ctx, n.timeoutFor(id, appliedTimeout))
	defer cancel()
	raw, err := n.Call(ctx, id, "applied", nil)
	if err != nil || len(raw) != 8 {
		return false
	}
	last, err := n.lastForMachine(index)
	return err == nil && binary.BigEndian.Uint64(raw) >= last
}
