package membership

import (
	"errors"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/store"
)

func (w *world) setRole(id cluster.ServerID, role store.Role) { w.servers[id].Role = uint32(role) }

func TestAReplicaNeverVotes(t *testing.T) {
	w := newWorld(t, "a")
	w.add("r", false)
	w.setRole("r", store.RoleReplica)
	if err := w.letLeaderWork(); err != nil {
		t.Error(err)
	}
	w.want("a")
}

// A witness lacks nothing even without the older bodies, so it cannot be their second copy.
func TestB4AWitnessIsNoFullCopy(t *testing.T) {
	w := newWorld(t, "a", "b", "c", "w")
	w.setRole("w", store.RoleWitness)
	w.locked(func() { w.missing["b"] = 5 })
	if p, err := w.remove("a", "c"); err != nil || p.Done || !strings.Contains(p.Waiting, "name-b (b) is missing 5 messages") {
		t.Errorf("a removal that would leave bodies on one store node: %+v %v", p, err)
	}
	w.locked(func() { w.missing["b"] = 0 })
	w.manager("a").quick()
	if p, err := w.remove("a", "c"); err != nil || !p.Done {
		t.Errorf("with two whole store nodes: %+v %v", p, err)
	}
	w.locked(func() { w.missing["b"] = -1 })
	if p, err := w.remove("a", "b"); err != nil || !p.Done {
		t.Errorf("the removal of a dead store node: %+v %v", p, err)
	}
	if _, err := w.remove("a", "a"); !errors.Is(err, store.ErrConflict) || !strings.Contains(err.Error(), "last store node") {
		t.Errorf("the removal of the last store node: %v", err)
	}
	w.want("a", "w")
}

func TestAnUnreachableReplicaDoesNotDelayAMembershipChange(t *testing.T) {
	w := newWorld(t, "a", "b", "c")
	w.add("r", false)
	w.setRole("r", store.RoleReplica)
	lost := []store.BodyID{{1}}
	w.locked(func() { w.named["a"], w.named["b"], w.named["c"], w.missing["r"] = lost, lost, lost, -1 })
	if p, err := w.remove("a", "c"); err != nil || !p.Done {
		t.Errorf("%+v %v", p, err)
	}
}

func TestB4AFullWitnessCanBeReplacedWhileAStoreNodeIsDown(t *testing.T) {
	w := newWorld(t, "a", "b", "w")
	w.add("x", false)
	w.setRole("w", store.RoleWitness)
	w.setRole("x", store.RoleWitness)
	w.locked(func() { w.missing["b"] = -1 })
	if err := w.letLeaderWork(); err != nil {
		t.Error(err)
	}
	if p, err := w.remove("a", "w"); err != nil || !p.Done {
		t.Errorf("%+v %v", p, err)
	}
	w.want("a", "b", "x")
}

// The disk of b is lost, and one body is corrupt on a. The witness dropped its copy long ago.
func TestB4OnlyForceGivesUpABodyThatALostNodeMayHold(t *testing.T) {
	w := newWorld(t, "a", "b", "w")
	w.setRole("w", store.RoleWitness)
	w.locked(func() { w.named["a"], w.missing["b"] = []store.BodyID{{1}}, -1 })
	if p, err := w.remove("a", "b"); err != nil || p.Done || !strings.Contains(p.Waiting, "add --force") {
		t.Errorf("without force: %+v %v", p, err)
	}
	w.locked(func() { w.missing["b"] = 0 })
	w.manager("a").force("b")
	if p, err := w.remove("a", "b"); err != nil || p.Done {
		t.Errorf("with force, while the node answers and has the body: %+v %v", p, err)
	}
	w.locked(func() { w.missing["b"] = -1 })
	if p, err := w.remove("a", "b"); err != nil || !p.Done {
		t.Errorf("with force: %+v %v", p, err)
	}
	w.want("a", "w")
}
