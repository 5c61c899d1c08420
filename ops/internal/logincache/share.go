package logincache

import (
	"context"
	"errors"
	"iter"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/ops/internal/peercall"
	"github.com/quorumail/quorumail/store"
)

// Method is the call that Cache.Answer serves.
const Method = "logins.share"

const (
	batchPause   = 50 * time.Millisecond // collects simultaneous logins into one message
	batchEntries = 1024
	roundEvery   = 5 * time.Second // and so the pause before a failed node is tried again
	callTimeout  = 3 * time.Second
	probeTimeout = time.Second
	probeAge     = 100 * time.Millisecond
)

// message is the request of Method. The answer is the receiver's process, or "" if it is leaving.
type message struct {
	Process string            `json:"process"`
	Now     time.Time         `json:"now"`                // so that the clocks need not agree
	WantAll bool              `json:"want_all,omitempty"` // the sender has started with no entries
	Entries []entry           `json:"entries,omitempty"`
	Renewed []store.AccountID `json:"renewed,omitempty"`
}

type peer struct {
	// Guarded by Cache.mu.
	asked    bool // it has received WantAll
	upToDate bool // it has missed no message
	failedAt time.Time

	probing  sync.Mutex
	process  string // its answer to the last probe
	probedAt time.Time
}

// peer returns the state of a node. The caller holds c.mu.
func (c *Cache) peer(id cluster.ServerID) *peer {
	if c.peers[id] == nil {
		c.peers[id] = &peer{}
	}
	return c.peers[id]
}

// Run calls Share when there is work, until ctx ends.
func (c *Cache) Run(ctx context.Context, sessions func() map[store.AccountID]bool) error {
	for task.Sleep(ctx, batchPause) {
		c.Share(ctx, sessions)
		select {
		case <-c.wake:
		case <-time.After(roundEvery):
		case <-ctx.Done():
		}
	}
	return nil
}

// Share runs one round. sessions returns the accounts that have a session on this node.
func (c *Cache) Share(ctx context.Context, sessions func() map[store.AccountID]bool) {
	enabled, peers := c.enabled(), c.cfg.Peers()
	c.renew(sessions)
	c.mu.Lock()
	// A node that is listed again may have another role, so it must first answer an empty message.
	maps.DeleteFunc(c.peers, func(id cluster.ServerID, _ *peer) bool { return !slices.Contains(peers, id) })
	if !enabled {
		clear(c.entries)
		clear(c.peers)
	}
	added, renewed := c.export(maps.Keys(c.added)), c.renewed
	clear(c.added)
	c.renewed = nil
	c.cfg.OnSize(float64(len(c.entries)))
	c.mu.Unlock()
	if !enabled {
		return
	}
	var calls sync.WaitGroup
	for _, id := range peers {
		calls.Go(func() { c.update(ctx, id, added, renewed) })
	}
	calls.Wait()
}

// renew extends the leases of accounts with a session, and deletes entries that are of no more use.
func (c *Cache) renew(sessions func() map[store.AccountID]bool) {
	var list []entry
	c.mu.Lock()
	now := c.cfg.Now()
	if now.Sub(c.renewedAt) >= renewEvery {
		c.renewedAt, list = now, c.export(maps.Keys(c.entries))
	}
	c.mu.Unlock()
	open := sync.OnceValue(sessions)
	for _, e := range list {
		if !c.cfg.Current(e.Account, e.Stamp) {
			c.Drop(e.Account)
		} else if open()[e.Account] {
			c.mu.Lock()
			c.extend(e.Account, c.process)
			c.renewed = append(c.renewed, e.Account)
			c.mu.Unlock()
		}
	}
}

// extend gives a process a new lease, if the entry exists. The caller holds c.mu.
func (c *Cache) extend(account store.AccountID, process string) {
	if leases := c.live(account).Leases; leases != nil {
		leases[process] = c.cfg.Now().Add(Lease)
	}
}

// export copies the entries that have not expired. The caller holds c.mu.
func (c *Cache) export(accounts iter.Seq[store.AccountID]) (list []entry) {
	for account := range accounts {
		if e := c.live(account); e.Leases != nil {
			e.Leases = maps.Clone(e.Leases)
			list = append(list, e)
		}
	}
	return list
}

// update sends a node the changes of this round, or everything if it has missed any.
func (c *Cache) update(ctx context.Context, id cluster.ServerID, entries []entry, renewed []store.AccountID) {
	c.mu.Lock()
	p := c.peer(id)
	asked, upToDate, due := p.asked, p.upToDate, c.cfg.Now().Sub(p.failedAt) >= roundEvery
	p.upToDate = due // set first, so that a WantAll during the calls is not lost
	c.mu.Unlock()
	if !due {
		return
	}
	var err error
	if !upToDate || len(renewed) > 0 {
		// The first message has no digests, so only a node that takes part ever receives any.
		_, err = c.send(ctx, id, callTimeout, message{WantAll: !asked, Renewed: renewed})
	}
	if !upToDate && err == nil {
		c.mu.Lock()
		p.asked, entries = true, c.export(maps.Keys(c.entries))
		c.mu.Unlock()
	}
	for batch := range slices.Chunk(entries, batchEntries) {
		if err == nil {
			_, err = c.send(ctx, id, callTimeout, message{Entries: batch})
		}
	}
	if err != nil {
		c.mu.Lock()
		p.upToDate, p.failedAt = false, c.cfg.Now()
		c.mu.Unlock()
	}
}

func (c *Cache) send(ctx context.Context, to cluster.ServerID, timeout time.Duration, m message) (process string, err error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	m.Process, m.Now = c.process, c.cfg.Now()
	return peercall.Ask[string](ctx, c.cfg.Call, to, Method, m)
}

// Answer serves Method.
func (c *Cache) Answer(ctx context.Context, from cluster.ServerID, raw []byte) ([]byte, error) {
	if !c.enabled() || !slices.Contains(c.cfg.Peers(), from) {
		return nil, errors.New("this node does not share logins with the caller")
	}
	return peercall.Serve(func(ctx context.Context, m message) (string, error) {
		if err := c.receive(ctx, from, m); err != nil || c.cfg.Leaving() {
			return "", err
		}
		return c.process, nil
	})(ctx, from, raw)
}

func (c *Cache) receive(ctx context.Context, from cluster.ServerID, m message) error {
	offset := c.cfg.Now().Sub(m.Now)
	if len(m.Entries) > 0 {
		// A node that is behind would reject the entry of a new password, or drop it as it catches up.
		ctx, cancel := context.WithTimeout(ctx, callTimeout)
		defer cancel()
		if err := c.cfg.Barrier(ctx); err != nil {
			return err
		}
		m.Entries = slices.DeleteFunc(m.Entries, func(e entry) bool { return !c.cfg.Current(e.Account, e.Stamp) })
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, e := range m.Entries {
		e.Created = e.Created.Add(offset)
		for process, end := range e.Leases {
			e.Leases[process] = end.Add(offset)
		}
		c.merge(e)
	}
	for _, account := range m.Renewed {
		c.extend(account, m.Process)
	}
	c.cfg.OnSize(float64(len(c.entries)))
	if m.WantAll {
		p := c.peer(from)
		p.upToDate, p.failedAt = false, time.Time{}
		c.Wake()
	}
	return nil
}

// Displaced reports whether the account was recently logged in on a node that has since failed,
// restarted or been drained. It asks that node, because clients reconnect before gossip knows.
func (c *Cache) Displaced(ctx context.Context, account store.AccountID) bool {
	c.mu.Lock()
	processes := slices.Collect(maps.Keys(c.live(account).Leases))
	c.mu.Unlock()
	return slices.ContainsFunc(processes, func(process string) bool {
		id, _, _ := strings.Cut(process, " ")
		return c.probe(ctx, cluster.ServerID(id)) != process
	})
}

// probe returns the process that serves clients on a node, or "" if none does.
func (c *Cache) probe(ctx context.Context, id cluster.ServerID) string {
	if id == c.cfg.Self {
		return c.process
	}
	c.mu.Lock()
	p := c.peer(id)
	c.mu.Unlock()
	p.probing.Lock()
	defer p.probing.Unlock()
	if age := c.cfg.Now().Sub(p.probedAt); age >= roundEvery || p.process != "" && age >= probeAge {
		// A client that hangs up must not make the node count as failed.
		p.process, _ = c.send(context.WithoutCancel(ctx), id, probeTimeout, message{})
		p.probedAt = c.cfg.Now()
	}
	return p.process
}
