package roster

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/task"
)

const (
	// gossipCheckInterval is how often members without gossip are asked for their gossip address.
	gossipCheckInterval = 3 * time.Second
	// gossipPatience is how long gossip must be missing before a warning. A node that has just
	// started is not heard at once.
	gossipPatience = 15 * time.Second
)

// gossipWatch tracks members that answer on the cluster port but whose gossip does not arrive,
// most likely because a firewall blocks it.
type gossipWatch struct {
	mu    sync.Mutex
	since map[cluster.ServerID]time.Time // guarded by mu
	texts []string                       // the warnings; guarded by mu
}

func (w *gossipWatch) warnings() []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.texts)
}

// see records the result of one check: the unheard members and their gossip addresses.
func (w *gossipWatch) see(unheard map[cluster.ServerID]string, now time.Time, text func(id cluster.ServerID, address string) string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	before := w.since
	w.since, w.texts = map[cluster.ServerID]time.Time{}, nil
	for id, address := range unheard {
		since, known := before[id]
		if !known {
			since = now
		}
		if w.since[id] = since; now.Sub(since) >= gossipPatience {
			w.texts = append(w.texts, text(id, address))
		}
	}
	slices.Sort(w.texts)
}

// GossipWarnings describes the members with which gossip is blocked.
func (r *Roster) GossipWarnings() []string { return r.gossip.warnings() }

// WatchGossip checks for blocked gossip until ctx ends.
func (r *Roster) WatchGossip(ctx context.Context) error {
	for task.Tick(ctx, gossipCheckInterval) {
		r.gossip.see(r.unheard(ctx), time.Now(), func(id cluster.ServerID, address string) string { return r.gossipWarning(ctx, id, address) })
	}
	return nil
}

// unheard returns the gossip addresses of the members that answer a call but not gossip.
func (r *Roster) unheard(ctx context.Context) map[cluster.ServerID]string {
	var mu sync.Mutex
	var wg sync.WaitGroup
	found := map[cluster.ServerID]string{}
	for _, peer := range r.cluster.Configuration().Servers {
		if r.Alive(peer.ID) {
			continue
		}
		wg.Go(func() {
			if address, err := r.talker.Where(ctx, peer.ID); err == nil && address != "" {
				mu.Lock()
				defer mu.Unlock()
				found[peer.ID] = address
			}
		})
	}
	wg.Wait()
	return found
}

// gossipWarning says which port to open. Both nodes produce the same text, so it is shown once.
func (r *Roster) gossipWarning(ctx context.Context, id cluster.ServerID, address string) string {
	ends := []struct{ name, address string }{{r.Node.Name, ""}, {r.Name(id), address}}
	ends[0].address, _ = r.talker.Where(ctx, r.ID) // answered locally
	slices.SortFunc(ends, func(a, b struct{ name, address string }) int { return strings.Compare(a.name, b.name) })
	return i18n.Stored("node.gossip-blocked", "gossip between %s and %s is blocked, although the nodes can reach each other: open the cluster.gossip_listen port for TCP and UDP in both directions (%s is %s, %s is %s)",
		ends[0].name, ends[1].name, ends[0].name, ends[0].address, ends[1].name, ends[1].address)
}
