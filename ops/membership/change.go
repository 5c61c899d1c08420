package membership

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// promote begins to let the first member vote that may.
func (m *Manager) promote(ctx context.Context, s snapshot) (bool, error) {
	var waiting error
	for _, x := range s.config.Servers {
		if x.Voter || s.removed(x.ID) || s.role(x.ID) == store.RoleReplica {
			continue
		}
		err := m.mayVote(ctx, s, x.ID)
		if err == nil {
			m.setWait(x.ID, "")
			return true, m.beginChange(ctx, append(s.voters(), x.ID))
		}
		m.setWait(x.ID, err.Error())
		waiting = errors.Join(waiting, fmt.Errorf("%s is not a voter yet: %w", s.name(x.ID), err))
	}
	return false, waiting
}

func (m *Manager) mayVote(ctx context.Context, s snapshot, id cluster.ServerID) error {
	if s.servers[id] == nil {
		return errors.New(i18n.Stored("node.unregistered", "the node has not registered yet"))
	}
	if err := m.cfg.Cluster.CaughtUp(ctx, id); err != nil {
		return err
	}
	return m.checkBodies(ctx, s, append(s.voters(), id), []cluster.ServerID{id})
}

// beginChange writes down which servers shall vote. From here on a new body must be on a majority of the present and of these voters.
func (m *Manager) beginChange(ctx context.Context, target []cluster.ServerID) error {
	op := &storepb.Reconfigure{Id: rand.Uint64() | 1}
	for _, id := range target {
		op.TargetVoters = append(op.TargetVoters, string(id))
	}
	if err := m.reconfigure(ctx, op); err != nil {
		return fmt.Errorf("start changing the voters to %v: %w", target, err)
	}
	m.again()
	return nil
}

func (m *Manager) endChange(ctx context.Context, s snapshot) error {
	if err := m.reconfigure(ctx, &storepb.Reconfigure{Id: s.record.ReconfigureId, End: true}); err != nil {
		return fmt.Errorf("finish changing the voters: %w", err)
	}
	m.mu.Lock()
	delete(m.began, s.record.ReconfigureId)
	m.mu.Unlock()
	m.again()
	return nil
}

func (m *Manager) reconfigure(ctx context.Context, op *storepb.Reconfigure) error {
	return m.cfg.State.Propose(ctx, func(c *storepb.Command) { c.Op = &storepb.Command_Reconfigure{Reconfigure: op} })
}

// again lets the next step follow at once.
func (m *Manager) again() {
	task.Wake(m.wake)
}

// finishChange brings a change that was begun, by this or an earlier leader, to its end, or gives it up. Every step can be repeated.
func (m *Manager) finishChange(ctx context.Context, s snapshot) error {
	var target []cluster.ServerID
	for _, id := range s.record.TargetVoters {
		target = append(target, cluster.ServerID(id))
	}
	voters := s.voters()
	added, dropped := minus(target, voters), minus(voters, target)
	if len(added) == 0 && len(dropped) == 0 {
		return m.endChange(ctx, s)
	}
	for _, id := range added {
		if _, member := s.member(id); !member || s.removed(id) {
			m.cfg.Logger.Info("abandoned a membership change: the new voter is no longer a member", "pkg", "membership", "node", id)
			return m.endChange(ctx, s)
		}
	}
	if err := m.checkBodies(ctx, s, target, added); err != nil {
		return m.waitOrGiveUp(ctx, s, append(added, dropped...), dropped, err)
	}
	// One change of Raft's configuration for each look at it.
	if len(added) > 0 {
		return m.letVote(ctx, s, added[0])
	}
	return m.dropMember(ctx, s, dropped[0])
}

func (m *Manager) letVote(ctx context.Context, s snapshot, id cluster.ServerID) error {
	x, _ := s.member(id)
	if err := m.cfg.Cluster.AddVoter(ctx, id, x.Address, s.config.Index); err != nil {
		return err
	}
	m.cfg.Logger.Info("promoted a node to voter", "pkg", "membership", "node", id, "name", s.servers[id].GetName())
	m.setWait(id, "")
	m.again()
	return nil
}

// waitOrGiveUp is called when the scans do not allow the change. It can be given up as long as Raft's configuration is the one from before: the bodies that came
// meanwhile are on a majority of its voters, too (B4). That is done at once when most of those that shall vote do not answer: new bodies
// have no way to a majority of them.
func (m *Manager) waitOrGiveUp(ctx context.Context, s snapshot, whom, dropped []cluster.ServerID, why error) error {
	for _, id := range whom {
		m.setWait(id, why.Error())
	}
	m.mu.Lock()
	began, seen := m.began[s.record.ReconfigureId]
	if !seen {
		began = time.Now()
		m.began[s.record.ReconfigureId] = began
	}
	m.mu.Unlock()
	marked := slices.ContainsFunc(dropped, s.removed) // by a program that did so before Raft let them go: their word counts no more, whatever is done now
	if marked || time.Since(began) < m.cfg.GiveUp && !errors.Is(why, errSilent) {
		return why
	}
	m.cfg.Logger.Info("postponed a membership change", "pkg", "membership", "err", why)
	return m.endChange(ctx, s)
}

// dropMember removes a member whose leaving was found harmless, or that does not vote.
//
// One that does not vote is marked in the state first, so that the next leader goes on if this one dies. A voter is marked only when Raft has let it
// go: a mark cannot be taken back, and the removal has to be if the others are too few to finish it. If this leader dies in between, the end of
// the change marks it.
func (m *Manager) dropMember(ctx context.Context, s snapshot, id cluster.ServerID) error {
	if id == m.cfg.Self {
		m.setWait(id, i18n.Stored("node.transferring-leadership", "the node is transferring leadership first"))
		if err := m.cfg.Cluster.TransferLeadership(); err != nil {
			return fmt.Errorf("transfer leadership so that the next leader can remove this node: %w", err)
		}
		return nil
	}
	if x, _ := s.member(id); !x.Voter && !s.removed(id) {
		if err := m.markRemoved(ctx, id); err != nil {
			return err
		}
	}
	if err := m.cfg.Cluster.RemoveServer(ctx, id, s.config.Index); err != nil {
		return err
	}
	m.cfg.Logger.Info("removed a node from the cluster", "pkg", "membership", "node", id, "name", s.servers[id].GetName())
	m.setWait(id, "")
	m.again()
	// For one that did not vote once more: what the state noted of it since the first time, while it was a member still, goes too.
	return m.markRemoved(ctx, id)
}

func minus(a, b []cluster.ServerID) []cluster.ServerID {
	return slices.DeleteFunc(slices.Clone(a), func(id cluster.ServerID) bool { return slices.Contains(b, id) })
}

// askedFor is how long a wish to remove a member is remembered: whoever has it keeps saying so.
const askedFor = 15 * time.Second

// removeAsked goes on with the removals that administrators wait for, and with those that an earlier leader marked and did not end.
func (m *Manager) removeAsked(ctx context.Context, s snapshot) (bool, error) {
	for _, x := range s.config.Servers {
		if s.removed(x.ID) && !x.Voter {
			return true, m.dropMember(ctx, s, x.ID)
		}
	}
	for _, id := range m.wanted() {
		x, member := s.member(id)
		switch {
		case !member && !s.removed(id):
			return true, m.markRemoved(ctx, id) // it was invited, and never came
		case !member:
			continue
		case !x.Voter:
			return true, m.dropMember(ctx, s, id)
		}
		if done, err := m.removeVoter(ctx, s, id); done || err != nil {
			return done, err
		}
	}
	return false, nil
}

// wanted are the servers that somebody asked to remove lately.
func (m *Manager) wanted() (ids []cluster.ServerID) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for id, at := range m.asked {
		if time.Since(at) > askedFor {
			delete(m.asked, id)
			delete(m.waits, id)
			continue
		}
		ids = append(ids, id)
	}
	slices.Sort(ids)
	return ids
}

func (m *Manager) removeVoter(ctx context.Context, s snapshot, id cluster.ServerID) (bool, error) {
	rest := minus(s.voters(), []cluster.ServerID{id})
	if id == m.cfg.Self {
		return true, m.dropMember(ctx, s, id)
	}
	// The look comes before the command, which holds up new bodies as long as the rest is not whole.
	if err := m.checkBodies(ctx, s, rest, nil); err != nil {
		m.setWait(id, err.Error())
		return false, fmt.Errorf("%s has not been removed yet: %w", s.name(id), err)
	}
	if !slices.Contains(m.wanted(), id) { // the scans may have taken long
		return false, nil
	}
	return true, m.beginChange(ctx, rest)
}

// Progress is how far a removal is.
type Progress struct {
	Done    bool   `json:"done"`
	Waiting string `json:"waiting,omitempty"` // why it is not done
	// Checking is set while nothing is known to be in the way. The leader's scans may take long.
	Checking bool `json:"checking,omitempty"`
}

// removeAsLeader notes, on the leader, that a server shall be removed, and tells how far that is.
func (m *Manager) removeAsLeader(id cluster.ServerID) (Progress, error) {
	if !m.cfg.Cluster.IsLeader() {
		return Progress{}, store.Errorf(store.ErrUnavailable, "%s", i18n.Stored("node.not-leader", "this node is not the leader"))
	}
	s, err := m.takeSnapshot()
	if err != nil {
		return Progress{}, err
	}
	x, member := s.member(id)
	if !member {
		if s.servers[id] == nil {
			return Progress{}, store.Errorf(store.ErrNotFound, "%s", i18n.Stored("node.unknown-id", "no node has the ID %s", id))
		}
		if s.removed(id) && len(s.record.TargetVoters) == 0 {
			return Progress{Done: true}, nil
		}
	}
	if x.Voter && len(s.voters()) == 1 {
		return Progress{}, store.Errorf(store.ErrConflict, "%s", i18n.Stored("node.last-voter", "%s is the last voting node and cannot be removed", s.name(id)))
	}
	if x.Voter && !slices.ContainsFunc(s.voters(), func(v cluster.ServerID) bool { return v != id && s.role(v) == store.RoleStore }) {
		return Progress{}, store.Errorf(store.ErrConflict, "%s", i18n.Stored("node.last-store", "%s is the last store node and cannot be removed", s.name(id)))
	}
	m.mu.Lock()
	m.asked[id] = time.Now()
	why := m.waits[id]
	m.mu.Unlock()
	m.again()
	if why == "" {
		return Progress{Checking: true, Waiting: i18n.Stored("node.removal-pending", "the leader is checking whether the node can be removed")}, nil
	}
	return Progress{Waiting: why}, nil
}
