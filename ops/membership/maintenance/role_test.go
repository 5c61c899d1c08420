package maintenance

import (
	"context"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// addAs lets n4 join with a role.
func (s *site) addAs(role store.Role) {
	_, _, _ = s.makeInvite(s.t.Context(), 1, role) // cannot fail
	s.join(len(s.invites)-1, role != store.RoleReplica)
	s.reports[n4].RunsAs = role
}

// withWitness returns a site with the store nodes n1 and n2, and the witness n4.
func withWitness(t *testing.T) *site {
	s := newSite(t)
	_, _ = s.Remove(t.Context(), n3) // cannot fail
	s.addAs(store.RoleWitness)
	return s
}

func (s *site) changeRole(node, role, refusal string) {
	s.t.Helper()
	do(s, func(ctx context.Context, r admin.NodeRequest) (admin.RoleChange, error) {
		return s.ChangeRole(ctx, admin.RoleRequest{ID: r.ID, Role: role})
	}, node, refusal)
}

func (s *site) listed(id string) admin.Node {
	s.t.Helper()
	list, err := s.List(s.t.Context(), admin.Empty{})
	for _, n := range list.Nodes {
		if n.ID == id {
			return n
		}
	}
	s.t.Fatalf("%s is not listed: %v", id, err)
	return admin.Node{}
}

func TestAWitnessBecomesAStoreNodeOnlyIfItFits(t *testing.T) {
	s := withWitness(t)
	s.fitness[n2] = Fitness{BodyBytes: 100 << 20}
	s.fitness[n4] = Fitness{Obstacle: "listeners.smtp: in use"}
	s.changeRole(n4, "store", "listeners.smtp: in use")
	s.fitness[n4] = Fitness{BodyBytes: 10 << 20, SpareBytes: 80 << 20}
	s.changeRole(n4, "store", "too little disk space")
	s.fitness[n4] = Fitness{BodyBytes: 10 << 20, SpareBytes: 90 << 20}
	s.changeRole(n4, "store", "")
	if n := s.listed(n4); n.Role != "store" || !strings.Contains(n.RoleChange.Waiting, "restarting") {
		t.Errorf("%+v", n)
	}
	s.reports[n4].RunsAs = store.RoleStore
	if n := s.listed(n4); !strings.Contains(n.RoleChange.Waiting, "copying") {
		t.Errorf("%+v", n.RoleChange)
	}
	s.changeRole(n1, "witness", "two other store nodes must hold all mail")
}

func TestRoleChangesThatAreRefused(t *testing.T) {
	s := withWitness(t)
	s.changeRole(n1, "leader", "use store or witness")
	s.changeRole(n1, "replica", "cannot change to or from the role replica")
	s.changeRole(n1, "witness", "two other store nodes")
	do(s, s.Replace, n4, "")
	s.changeRole(n4, "store", "is being replaced")
	do(s, s.CancelReplacement, n4, "")
	delete(s.reports, n4)
	s.changeRole(n4, "store", "is unreachable")
	s.settles(3)
}

func TestAStoreNodeKeepsItsRoleUntilItIsDrained(t *testing.T) {
	s := newSite(t)
	s.changeRole(n1, "witness", "")
	s.reports[n1].Resting, s.reports[n1].QueueLeft = true, 1
	s.settles(3, n1)
	if n := s.listed(n1); n.Role != "store" || n.RoleChange.Role != "witness" || !strings.Contains(n.RoleChange.Waiting, "deliveries in progress") {
		t.Errorf("%+v", n)
	}
	do(s, s.Replace, n1, "is becoming a witness")

	do(s, s.Undrain, n1, "") // cancels it
	do(s, s.Drain, n1, "")
	s.reports[n1].QueueLeft = 0
	s.settles(3, n1)
	if n := s.listed(n1); n.Role != "store" || n.RoleChange != nil {
		t.Errorf("after the change was cancelled: %+v", n)
	}
}

func TestDrainWithAWitness(t *testing.T) {
	s := withWitness(t)
	do(s, s.Drain, n1, "")
	do(s, s.Drain, n4, "quorum would be lost")
	do(s, s.Undrain, n1, "")
	s.reports[n4].NotReady = "the disk is full"
	do(s, s.Drain, n1, "the disk is full")
	if n := s.listed(n4); n.Serves {
		t.Errorf("the witness serves clients: %+v", n)
	}
}

func TestTheLastFullCopyIsNotDrained(t *testing.T) {
	all := members{{id: n1, name: "n1", voter: true, alive: true}, {id: n2, voter: true, alive: true, rebuilding: true},
		{id: n3, voter: true, alive: true, role: store.RoleWitness}}
	if err := mayDrain(all[0], all, &plan{}); err == nil || !strings.Contains(err.Error(), "no running store node would hold all mail") {
		t.Errorf("the only full copy: %v", err)
	}
	if err := mayDrain(all[1], all, &plan{}); err != nil {
		t.Errorf("the node that is being rebuilt: %v", err)
	}
}

func TestAReplicaIsReplacedWhenItsSuccessorHasCopiedAllMail(t *testing.T) {
	const n5 = "eeeeeeeeeeeeeeee"
	s := newSite(t)
	s.addAs(store.RoleReplica)
	delete(s.reports, n4)
	do(s, s.Replace, n4, "")
	s.state.Do(&storepb.Command{Op: &storepb.Command_ConsumeInvite{ConsumeInvite: &storepb.ConsumeInvite{SecretHash: s.invites[1][:], Server: n5, Record: serverRecord(n5, "n5")}}})
	s.add(n5, false)
	s.reports[n5].Copying = true
	s.settles(5)
	s.reports[n5].Copying = false
	s.settles(4)
	if n := s.listed(n5); n.Role != "replica" {
		t.Errorf("the successor: %+v", n)
	}
}

func TestAnUnreachableReplicaBlocksTheUpgradeOnlyIfItIsOld(t *testing.T) {
	const current = state.CommandVersion
	nodes := []admin.UpgradeNode{{Name: "n1", MaxVersion: current, Alive: true}, {Name: "far", Role: "replica", MaxVersion: current}}
	if u := JudgeUpgrade(current-1, nodes); u.State != admin.UpgradeReady {
		t.Errorf("with an upgraded replica: %+v", u)
	}
	nodes[1].MaxVersion--
	if u := JudgeUpgrade(current-1, nodes); u.State != admin.UpgradeMixed || !strings.Contains(u.Obstacles[0].EN, "node remove far") {
		t.Errorf("with an old replica: %+v", u)
	}
}
