package queue

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// absence is since when an owner does not work, as the leader sees it. Its clock is the leader's own, so that no clock that is wrong counts.
type absence struct {
	idle   time.Time // begins nothing
	silent time.Time // does not answer; zero: it does
	gone   time.Time // zero: it may run
}

// update notes how an owner stands.
func (a *absence) update(s Standing, now time.Time) {
	since := func(t *time.Time, is bool) {
		switch {
		case !is:
			*t = time.Time{}
		case t.IsZero():
			*t = now
		}
	}
	since(&a.idle, true)
	since(&a.silent, s == Silent)
	since(&a.gone, s == Gone)
}

// lasted tells whether a state that began at since has lasted for d.
func lasted(since, now time.Time, d time.Duration) bool {
	return !since.IsZero() && now.Sub(since) >= d
}

// handOvers reassigns the entries of unavailable nodes while this node is the leader.
func (m *Manager) handOvers(ctx context.Context) {
	away := map[store.ServerID]*absence{}
	round := func(ctx context.Context) error { return m.handOverOnce(ctx, away) }
	task.Every(ctx, m.cfg.TakeOver/3, func(ctx context.Context) {
		if !m.cfg.Cluster.IsLeader() {
			clear(away) // the nodes may work again before this one is the leader again
		} else if err := task.WhileLeader(ctx, m.cfg.Cluster.IsLeader, round); err != nil {
			m.cfg.Logger.Warn("failed to reassign the queue of an unavailable node", "err", err)
		}
	})
}

// standingsTime bounds the questions to the members.
const standingsTime = 2 * time.Second

func (m *Manager) standings(ctx context.Context) map[store.ServerID]Standing {
	ctx, cancel := context.WithTimeout(ctx, standingsTime)
	defer cancel()
	return m.cfg.Cluster.Standings(ctx)
}

// workers are those who can be given work, but for one.
func workers(standings map[store.ServerID]Standing, but store.ServerID) (ids []string) {
	for _, id := range slices.Sorted(maps.Keys(standings)) {
		if standings[id] == Working && id != but {
			ids = append(ids, string(id))
		}
	}
	return ids
}

func (m *Manager) handOverOnce(ctx context.Context, away map[store.ServerID]*absence) error {
	v := m.cfg.Store.View()
	owners, err := v.QueueOwners()
	v.Close()
	if err != nil {
		return err
	}
	standings := m.standings(ctx)
	now := time.Now()
	return task.ForEach(ctx, owners, func(owner store.ServerID) error {
		standing, member := standings[owner]
		if !member {
			standing = Gone // the node was removed, and its commands are refused
		}
		if standing == Working {
			delete(away, owner)
			return nil
		}
		if away[owner] == nil {
			away[owner] = &absence{}
		}
		away[owner].update(standing, now)
		if to := workers(standings, owner); len(to) > 0 {
			return m.takeOver(ctx, owner, to, away[owner], now)
		}
		return nil
	})
}

// takeOver gives away what an owner does not work on. What it sent to its end is left to it as long as it may hear the answer.
func (m *Manager) takeOver(ctx context.Context, owner store.ServerID, to []string, a *absence, now time.Time) error {
	if !lasted(a.idle, now, m.cfg.TakeOver) {
		return nil
	}
	idle := !lasted(a.gone, now, m.cfg.TakeOver) && !lasted(a.silent, now, m.cfg.Silence)
	if !m.owns(owner, idle) {
		return nil // or each look would be a command
	}
	n, err := m.handOver(ctx, owner, to, idle)
	if n > 0 {
		m.cfg.Logger.Warn("node is unavailable; reassigned its queue to other nodes", "node", owner, "entries", n, "interrupted", !idle)
		m.cfg.Metrics.HandOvers.Add(float64(n))
	}
	return err
}

// owns tells whether a server owns entries to give away; idle: without an attempt under way.
func (m *Manager) owns(owner store.ServerID, idle bool) (some bool) {
	v := m.cfg.Store.View()
	defer v.Close()
	err := v.Due(owner, state.DueEntry{}, 1<<62, func(state.DueEntry) bool { some = true; return false })
	if err == nil && !some && !idle {
		under, failed := v.Attempting(owner, 1)
		some, err = len(under) > 0, failed
	}
	return some || err != nil
}

// handOver gives all entries of a server to others; idle: but for those that have an attempt under way.
func (m *Manager) handOver(ctx context.Context, from store.ServerID, to []string, idle bool) (n uint64, err error) {
	for {
		res, err := m.cfg.Store.Propose(ctx, func(c *storepb.Command) {
			c.Op = &storepb.Command_QueueHandOver{QueueHandOver: &storepb.QueueHandOver{From: string(from), To: to, Limit: maxRefs, Idle: idle}}
		})
		if err != nil {
			return n, fmt.Errorf("reassign the queue entries of %s: %w", from, err)
		}
		n += res.Count
		if res.Count < maxRefs {
			return n, nil
		}
	}
}
