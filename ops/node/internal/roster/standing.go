package roster

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/cluster/gossip"
	"github.com/quorumail/quorumail/cluster/transport"
	"github.com/quorumail/quorumail/queue"
	"github.com/quorumail/quorumail/store"
)

// methodHealth asks a node whose gossip does not arrive for its health. Older versions answer that
// there is no such method.
const methodHealth = "node/health"

// Standings implements queue.Cluster. A member that gossip does not report as alive is asked
// directly, because gossip may be blocked or slow while the node works. A witness or a replica runs
// no queue, so it counts as gone: it gets no entries, and loses any that it has created.
func (r *Roster) Standings(ctx context.Context) map[store.ServerID]queue.Standing {
	var mu sync.Mutex
	var wg sync.WaitGroup
	all := map[store.ServerID]queue.Standing{}
	for _, m := range r.Servers() {
		wg.Go(func() {
			standing := queue.Gone
			if r.Replica.RoleOf(store.ServerID(m.ID)) == store.RoleStore {
				standing = r.standing(ctx, m.ID)
			}
			mu.Lock()
			defer mu.Unlock()
			all[store.ServerID(m.ID)] = standing
		})
	}
	wg.Wait()
	return all
}

func (r *Roster) standing(ctx context.Context, id cluster.ServerID) queue.Standing {
	if id == r.ID {
		return standingOf(r.Ready.Check() == nil)
	}
	if peer := r.talker.Member(id); peer.State == gossip.Alive {
		return standingOf(peer.Ready)
	}
	raw, err := r.cluster.Call(ctx, id, methodHealth, nil)
	return standingByAnswer(raw, err)
}

func standingOf(ready bool) queue.Standing {
	if ready {
		return queue.Working
	}
	return queue.Unable
}

// standingByAnswer interprets a node's answer to methodHealth.
func standingByAnswer(raw []byte, err error) queue.Standing {
	var refused transport.RemoteError
	var h gossip.Health
	switch {
	case errors.As(err, &refused): // an older version: it runs, but its readiness is unknown
		return queue.Unable
	case nobodyListens(err):
		return queue.Gone
	case err != nil:
		return queue.Silent
	case json.Unmarshal(raw, &h) != nil:
		return queue.Unable
	}
	return standingOf(h.Ready)
}

// nobodyListens reports whether every address of a node refused the connection. The node may still
// be running at an address that did not answer.
func nobodyListens(err error) bool {
	switch wraps := err.(type) {
	case interface{ Unwrap() []error }:
		all := wraps.Unwrap()
		return len(all) > 0 && !slices.ContainsFunc(all, func(one error) bool { return !nobodyListens(one) })
	case interface{ Unwrap() error }:
		return nobodyListens(wraps.Unwrap())
	}
	return errors.Is(err, syscall.ECONNREFUSED)
}

// deadAfter is how long a server must be silent before the locks of its sessions are taken over.
// It is longer than a restart or a stalled connection.
const deadAfter = 15 * time.Second

// Dead reports whether a server seems to have stopped: its port is closed, or it has been silent
// for a while. If it is running after all, it only loses its POP3 maildrop locks.
func (r *Roster) Dead(ctx context.Context, id store.ServerID) bool {
	server := cluster.ServerID(id)
	peer := r.talker.Member(server)
	if server == r.ID || peer.State == gossip.Alive {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	switch r.standing(ctx, server) {
	case queue.Gone:
		return true
	case queue.Silent:
		return time.Since(peer.Since) >= deadAfter
	}
	return false
}
