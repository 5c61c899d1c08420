package cluster

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/quorumail/quorumail/internal/task"
)

// An off-site member is a non-voter behind a slow, unreliable link. No other member waits for it,
// and everything that crosses the link has longer timeouts. It limits the rate at which it receives
// (bandwidth.go).

const (
	// offsiteTimeout replaces the short timeouts of the local network. The link's queue may hold
	// several seconds of bodies.
	offsiteTimeout = 15 * time.Second
	// offsiteHeartbeat is the pause between two heartbeats to an off-site member.
	offsiteHeartbeat = time.Second
	// offsitePortion bounds the entries of one request. It does not shrink when the link is busy, or
	// bodies would crowd out the log.
	offsitePortion = 512 << 10
	// offsiteRefresh is how often Config.IsOffsite and Config.OffsiteBandwidth are read.
	offsiteRefresh = 500 * time.Millisecond
)

// offsite is what a node knows about the off-site members, which may include itself.
type offsite struct {
	ids       atomic.Pointer[[]ServerID] // cached, because each heartbeat asks
	told      atomic.Pointer[int64]      // the leader's bandwidth limit, which is newer than this node's state
	bandwidth *bandwidth

	mu       sync.Mutex
	contacts map[ServerID]Contact // guarded by mu
}

func (n *Node) isOffsite(id ServerID) bool {
	ids := n.offsite.ids.Load()
	return ids != nil && slices.Contains(*ids, id)
}

// crossesSites reports whether traffic between this node and a member uses the link between the sites.
func (n *Node) crossesSites(id ServerID) bool { return n.isOffsite(id) || n.isOffsite(n.cfg.ID) }

// timeoutFor returns the timeout for a member, given the one for the local network.
func (n *Node) timeoutFor(id ServerID, local time.Duration) time.Duration {
	if n.crossesSites(id) {
		return max(local, offsiteTimeout)
	}
	return local
}

// refreshOffsite reads which members are off-site, and the bandwidth limit.
func (n *Node) refreshOffsite() {
	var ids []ServerID
	for _, s := range append(n.latest().Servers, Server{ID: n.cfg.ID}) {
		if !s.Voter && !slices.Contains(ids, s.ID) && n.cfg.IsOffsite(s.ID) {
			ids = append(ids, s.ID)
		}
	}
	n.offsite.ids.Store(&ids)
	n.retention.keepOnlyFor(ids)
	if !n.isOffsite(n.cfg.ID) {
		return
	}
	if told := n.offsite.told.Load(); told != nil {
		n.offsite.bandwidth.setLimit(*told)
	} else {
		n.offsite.bandwidth.setLimit(n.cfg.OffsiteBandwidth())
	}
	// With the usual timeout, this node would forget its leader between two heartbeats.
	if n.raft.ReloadableConfig().HeartbeatTimeout < offsiteTimeout {
		n.reconfigure(func(rc *raft.ReloadableConfig) {
			rc.HeartbeatTimeout, rc.ElectionTimeout = offsiteTimeout, offsiteTimeout
		})
	}
}

// startOffsite starts the goroutines that look after off-site members.
func (n *Node) startOffsite() {
	n.refreshOffsite()
	n.wg.Go(func() {
		task.Every(n.ctx, offsiteRefresh, func(context.Context) { n.refreshOffsite(); n.dropStaleViews() })
	})
	n.wg.Go(func() { task.Every(n.ctx, meetEvery, func(context.Context) { n.meetOffsite() }) })
}

// meetOffsite meets the off-site members. They have a round of their own, so that their timeouts do
// not delay the round of the local members.
func (n *Node) meetOffsite() {
	var wg sync.WaitGroup
	for _, id := range *n.offsite.ids.Load() {
		if id == n.cfg.ID {
			continue
		}
		wg.Go(func() {
			with := n.meet(id).with
			n.offsite.mu.Lock()
			defer n.offsite.mu.Unlock()
			n.offsite.contacts[id] = with
		})
	}
	wg.Wait()
}

// addOffsiteContacts adds the outcome of the last meeting with each off-site member.
func (n *Node) addOffsiteContacts(contacts map[ServerID]Contact) {
	n.offsite.mu.Lock()
	defer n.offsite.mu.Unlock()
	for id, with := range n.offsite.contacts {
		if n.isOffsite(id) {
			contacts[id] = with
		}
	}
}

// offsiteGreeting is the part of a greeting that concerns off-site members. It travels outside the
// log, because it matters most while the log does not reach them.
type offsiteGreeting struct {
	// Bandwidth is the leader's Config.OffsiteBandwidth.
	Bandwidth *int64 `json:"bandwidth,omitempty"`
	// Needs is the entry from which an off-site member needs the log.
	Needs uint64 `json:"needs,omitempty"`
	// Loading is set from when it is told to load a snapshot until it has caught up.
	Loading bool `json:"loading,omitempty"`
}

func (n *Node) offsiteGreeting() (g offsiteGreeting) {
	ids := n.offsite.ids.Load()
	switch {
	case n.isOffsite(n.cfg.ID):
		loading := n.pull.monitor.current().Index
		g.Needs, g.Loading = max(loading, n.raft.LastIndex()), loading != 0
	case ids != nil && len(*ids) > 0 && n.raft.State() == raft.Leader:
		limit := n.cfg.OffsiteBandwidth()
		g.Bandwidth = &limit
	}
	return g
}

func (n *Node) hearOffsiteGreeting(from ServerID, g offsiteGreeting) {
	if g.Bandwidth != nil {
		n.offsite.told.Store(g.Bandwidth)
	}
	if g.Needs != 0 && n.isOffsite(from) && !n.isOffsite(n.cfg.ID) {
		n.retention.offsiteNeeds(from, g)
	}
}
