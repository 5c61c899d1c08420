package cluster

import (
	"context"
	"sync"
	"time"

	"github.com/quorumail/quorumail/internal/task"
)

// hashicorp/raft sends each follower an empty AppendEntries every commitTimeout, even when nothing has changed, so a short timeout keeps an idle
// cluster busy. The timeout is therefore long, and the leader announces a committed command to the followers that no request has told of it.
const (
	commitTimeout   = 50 * time.Millisecond
	methodCommitted = "committed"
	// announceDelay gives the next entries time to carry the commit index, so a busy cluster sends no announcements.
	announceDelay   = 10 * time.Millisecond
	announceTimeout = 3 * time.Second
)

// announcements tracks which followers have been sent the newest commit index.
type announcements struct {
	wake chan struct{} // holds one: newest has grown

	mu      sync.Mutex
	newest  uint64              // the last command that this node committed as the leader; guarded by mu
	sent    map[ServerID]uint64 // the highest commit index sent to each follower; guarded by mu
	calling map[ServerID]bool   // followers with an announcement in flight; guarded by mu
}

func newAnnouncements() *announcements {
	return &announcements{wake: make(chan struct{}, 1), sent: map[ServerID]uint64{}, calling: map[ServerID]bool{}}
}

// committed notes a command that this node has appended and committed as the leader.
func (a *announcements) committed(index uint64) {
	a.mu.Lock()
	a.newest = max(a.newest, index)
	a.mu.Unlock()
	task.Wake(a.wake)
}

func (a *announcements) latest() uint64 {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.newest
}

// carried notes the commit index of a request that Raft sends.
func (a *announcements) carried(id ServerID, index uint64) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.sent[id] = max(a.sent[id], index)
}

// begin reports whether a follower needs an announcement. If so, the caller must call end.
func (a *announcements) begin(id ServerID, index uint64) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.sent[id] >= index || a.calling[id] {
		return false
	}
	a.calling[id] = true
	return true
}

func (a *announcements) end(id ServerID) {
	a.mu.Lock()
	defer a.mu.Unlock()
	delete(a.calling, id)
}

// announceCommits runs until the node is closed.
func (n *Node) announceCommits() {
	for {
		select {
		case <-n.ctx.Done():
			return
		case <-n.announcements.wake:
		}
		index := n.announcements.latest()
		if !task.Sleep(n.ctx, announceDelay) {
			return
		}
		contacts := n.Contacts()
		for _, s := range n.latest().Servers {
			if s.ID != n.cfg.ID && contacts[s.ID].Trouble == "" && n.announcements.begin(s.ID, index) {
				n.wg.Go(func() { n.announce(s.ID, index) })
			}
		}
	}
}

func (n *Node) announce(id ServerID, index uint64) {
	defer n.announcements.end(id)
	ctx, cancel := context.WithTimeout(n.ctx, announceTimeout)
	defer cancel()
	_, _ = n.Call(ctx, id, methodCommitted, n.encodeNews(index, 0)) // otherwise Raft tells the follower after commitTimeout
}

func (n *Node) handleCommitted(_ context.Context, from ServerID, news []byte) ([]byte, error) {
	n.hearNews(from, news)
	return nil, nil
}
