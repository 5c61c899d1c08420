package node

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/replica"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// This file holds the faults and the checks for witnesses (W1 to W4) and replicas (R1, R2).

func (n *simNode) role() store.Role { return store.Role(n.assigned.Load()) }

func (n *simNode) assign(role store.Role) {
	n.assigned.Store(uint32(role))
	if role == store.RoleWitness {
		n.wasWitness.Store(true)
	}
}

func withRole(nodes []*simNode, roles ...store.Role) []*simNode {
	return slices.DeleteFunc(slices.Clone(nodes), func(n *simNode) bool { return !slices.Contains(roles, n.role()) })
}

// servers returns the members that serve clients.
func (s *sim) servers() []*simNode { return withRole(s.members(), store.RoleStore) }

func voting(nodes []*simNode) []*simNode { return withRole(nodes, store.RoleStore, store.RoleWitness) }

func inviteRequest(role store.Role) admin.InviteRequest {
	return admin.InviteRequest{ValidMinutes: 60, Witness: role == store.RoleWitness, Replica: role == store.RoleReplica}
}

// runRole starts what depends on the role. After a change of role the process starts again.
func (p *simProcess) runRole() {
	if p.role == store.RoleStore {
		p.runPart("queue", p.mailflow.RunQueue)
	}
	p.runPart("role", func(ctx context.Context) error {
		err := p.followRole(ctx)
		if !errors.Is(err, errRoleChanged) {
			return err
		}
		role := p.replica.Role()
		p.on.mu.Lock()
		p.on.id.Role = role.String()
		p.on.mu.Unlock()
		if p.end(killed, "restarts as a "+role.String()) {
			p.on.startAfter(10 * time.Millisecond)
		}
		return nil
	})
	p.checkRecoveryPointKept()
}

// wholeInRole returns nil if the node holds the bodies that its role needs. A replica must have
// caught up with a time.
func (p *simProcess) wholeInRole(since time.Time) error {
	if want := p.on.role(); p.role != want || p.replica.Role() != want {
		return fmt.Errorf("it runs as a %s instead of a %s", p.role, want)
	}
	switch p.role {
	case store.RoleWitness:
		if p.cluster.IsLeader() {
			return errors.New("W3: the witness is still the leader")
		}
		return nil
	case store.RoleReplica:
		point, err := p.replica.RecoveryPoint(store.ServerID(p.on.serverID))
		if err != nil || point.Time.Before(since) || point.Damaged > 0 {
			return fmt.Errorf("R2: the replica has not caught up: %+v, error %v", point, err)
		}
		if !p.on.isDamaged() {
			return nil // under load, the newest body is always on its way
		}
	}
	v := p.machine.View()
	defer v.Close()
	if self, err := v.Server(store.ServerID(p.on.serverID)); err != nil || state.Rebuilding(self) {
		return errors.Join(errors.New("it is being rebuilt"), err)
	}
	return p.holdsAllBodies()
}

// copiesNeeded returns on how many of some voters every body must be. A witness drops a body that
// two store nodes hold, and one that joins does not fetch older mail.
func (p *simProcess) copiesNeeded(voters []*simNode) int {
	if !slices.ContainsFunc(voters, func(n *simNode) bool { return n.wasWitness.Load() }) {
		return len(voters)/2 + 1
	}
	v := p.machine.View()
	defer v.Close()
	stores := 0
	for _, n := range voters {
		if role, err := v.Role(store.ServerID(n.serverID)); err == nil && role == store.RoleStore {
			stores++
		}
	}
	return min(stores, 2)
}

// checkWitnessDrop requires the body in the body stores of two other voters. The log does not count
// for an inline body, because it may be truncated. The others may have tiered it before the witness learns of that.
func (p *simProcess) checkWitnessDrop(m *simMessage) {
	others := slices.DeleteFunc(voting(p.s.allNodes()), func(n *simNode) bool { return n == p.on })
	if copies := durableCopies(others, m.body, false); copies < 2 && !p.isTiered(m.body) {
		p.violation("W1: %s drops the body of %s, which is durable on %d other nodes", p.on, m, copies)
	}
}

// watchedLog is a replicated log that checks what a witness proposes.
type watchedLog struct {
	replica.Log
	p *simProcess
}

func (l watchedLog) Propose(ctx context.Context, raw []byte) error {
	if c := (&storepb.Command{}); l.p.role == store.RoleWitness && proto.Unmarshal(raw, c) == nil {
		switch c.Op.(type) {
		case *storepb.Command_Tick, *storepb.Command_AdvanceEpoch:
			if l.p.on.role() == store.RoleWitness && l.p.replica.Role() == store.RoleWitness {
				l.p.violation("W3: the witness %s runs a job of the leader: %v", l.p.on, c)
			}
		}
	}
	return l.p.proposeWatchingTier(ctx, l.Log, raw)
}

// checkRecoveryPoints asks a node for the recovery point of each replica. The mail from before that
// point must be on the replica's disk.
func (s *sim) checkRecoveryPoints(rng *rand.Rand, _ *simNode) {
	asked := pick(rng, s.members()...)
	for _, r := range withRole(s.members(), store.RoleReplica) {
		asked.do(func(p *simProcess) {
			point, err := p.replica.RecoveryPoint(store.ServerID(r.serverID))
			if err != nil || point.Copying || r.condemned.Load() {
				return
			}
			s.ledger.mu.Lock()
			defer s.ledger.mu.Unlock()
			if p.alive() {
				r.recoveryIndex.Store(max(r.recoveryIndex.Load(), point.Index))
			}
			for _, m := range s.ledger.messages {
				if !m.wanted() || m.seenOn == r || m.index > point.Index && !m.ackedTime.Before(point.Time) {
					continue
				}
				if m.seenOn = r; m.index > point.Index || !r.holdsDurably(m.body, false) && !r.lostCopy(m.body) && !s.bucket.heldAfter(m.body, point.Index) {
					p.violation("R1: %s reports a recovery point at entry %d, %v ago, but %s does not hold %s of entry %d durably", asked, point.Index, point.Age, r, m, m.index)
				}
			}
		})
	}
}

// checkRecoveryPointKept checks at a start that no crash has taken entries from before a recovery point.
func (p *simProcess) checkRecoveryPointKept() {
	if reported := p.on.recoveryIndex.Load(); reported > p.cluster.Status().Last && !p.on.condemned.Load() {
		p.violation("R1: %s no longer has entry %d, which was its recovery point", p.on, reported)
	}
}

// relayThroughThird lets mail reach one store node and a third voter only. Then that store node
// fails, permanently or temporarily, and the other one returns. With a witness as the third voter, the
// witness has the longest log (W3) and the only copy of the newest mail (W2).
func (s *sim) relayThroughThird() {
	servers := s.shuffled(s.servers())
	if len(servers) < 2 {
		return
	}
	away, other := servers[0], servers[1]
	s.fallBehind(away)
	s.pass(upTo(s.rng, 8*time.Second))
	if s.rng.IntN(2) == 0 && s.mayDestroy() {
		s.destroy(other)
	} else {
		other.crash(randomCrash(s.rng))
	}
	s.bringBack(away)
}

// fillWitness fills the witness's disk while a store node is down (W4).
func (s *sim) fillWitness() {
	for _, w := range withRole(s.members(), store.RoleWitness) {
		s.fillDisk(w, pick[int64](s.rng, simMinFreeBytes-1, simMinFreeBytes/4))
		s.planCrash(randomCrash(s.rng), pick(s.rng, s.servers()...))()
	}
}

// changeRole turns the witness into a store node, or one of three or more store nodes into a witness.
func (s *sim) changeRole() {
	n, role := pick(s.rng, s.servers()...), store.RoleWitness
	if witnesses := withRole(s.members(), store.RoleWitness); len(witnesses) > 0 {
		n, role = witnesses[0], store.RoleStore
	} else if len(s.servers()) < 3 {
		return
	}
	if !slices.Contains(s.plan.shape.roles, store.RoleWitness) || !s.mayChangeMembers() {
		return
	}
	n.assign(role)
	s.operate(fmt.Sprintf("make %s a %s", n, role), func() {
		s.retry(func(_ context.Context, p *simProcess) error {
			_, err := p.propose(&storepb.Command{Op: &storepb.Command_SetRole{SetRole: &storepb.SetRole{Server: string(n.serverID), Role: uint32(role)}}})
			return err
		})
	})
}
