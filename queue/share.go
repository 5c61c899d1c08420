package queue

import (
	"context"
	"time"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// A node whose jobs are all taken gives some of what waits for one to nodes that have nothing to do. The owner gives, since it alone knows what it has
// begun and what waits for a destination, which others should not ask instead. What was given once stays there: it does not go round.

// shareEvery is how often a node without a free job looks for help, and how long it has had none then at least.
const shareEvery = 5 * time.Second

// measureLoad notes whether entries wait for nothing but a free job. Looking costs little, but not nothing.
func (m *Manager) measureLoad(now time.Time) {
	if now.Sub(m.loadMeasured).Abs() >= time.Second {
		m.loadMeasured = now
		m.overloaded.Store(4*m.jobs >= 3*m.cfg.Jobs && m.active.countReady(now) > 0) // one sender alone has three quarters of the jobs
	}
}

// findIdleNodes tells the loop of nodes that have nothing to do, while this one has too much.
func (m *Manager) findIdleNodes(ctx context.Context) {
	before := false
	for task.Tick(ctx, shareEvery) {
		overloaded := m.overloaded.Load() && !m.leaving.Load()
		if overloaded && before {
			m.offerTo(ctx, m.idleNodes(ctx))
		}
		before = overloaded
	}
}

func (m *Manager) offerTo(ctx context.Context, idle []string) {
	if len(idle) == 0 {
		return
	}
	select {
	case m.helpers <- idle:
	case <-ctx.Done():
	}
}

// idleNodes are those that work, and begin what is due for them at once.
func (m *Manager) idleNodes(ctx context.Context) (ids []string) {
	standings := m.standings(ctx)
	v := m.cfg.Store.View()
	defer v.Close()
	for _, id := range workers(standings, m.cfg.Self) {
		busy := false
		err := v.Due(store.ServerID(id), state.DueEntry{}, m.cfg.Now().Add(-shareEvery).UnixMilli(), func(state.DueEntry) bool { busy = true; return false })
		if err == nil && !busy {
			ids = append(ids, id)
		}
	}
	return ids
}

// shareQueue gives nodes that have nothing to do their part of what waits for a free job.
func (m *Manager) shareQueue(writing context.Context, idle []string) {
	now := m.cfg.Now()
	j := m.active.takeSurplus(now, min(maxRefs, m.active.countReady(now)*len(idle)/(len(idle)+1)))
	if j == nil {
		return
	}
	m.startJob(func() jobResult {
		for i, id := range idle {
			var refs []*storepb.QueueRef // neighbours, which may go in one transaction
			for _, it := range j.entries[i*len(j.entries)/len(idle) : (i+1)*len(j.entries)/len(idle)] {
				refs = append(refs, refOf(it.entry))
			}
			if len(refs) > 0 {
				m.giveEntries(writing, id, refs)
			}
		}
		return jobResult{job: j}
	})
}

func (m *Manager) giveEntries(writing context.Context, id string, refs []*storepb.QueueRef) {
	res, err := m.cfg.Store.Propose(writing, func(c *storepb.Command) {
		c.Op = &storepb.Command_QueueHandOver{QueueHandOver: &storepb.QueueHandOver{From: string(m.cfg.Self), To: []string{id}, Refs: refs}}
	})
	if err != nil {
		m.cfg.Logger.Info("failed to reassign queue entries to an idle node", "node", id, "err", err) // what is still this node's goes back into the active queue
		return
	}
	m.cfg.Logger.Info("reassigned queue entries to an idle node", "node", id, "entries", res.Count)
}
