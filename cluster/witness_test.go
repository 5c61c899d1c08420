package cluster

import (
	"fmt"
	"testing"

	"github.com/hashicorp/raft"
)

func TestAdmissionSeesAWitnessThatAppliesSlowly(t *testing.T) {
	l := newSteadyLab(t, 3)
	leader, witness := l.leader(), l.followers()[0]
	l.witness.Store(witness.id)
	before := leader.raft.LastIndex()
	witness.machine.mu.Lock()
	defer witness.machine.mu.Unlock()
	for i := range 10 {
		if err := leader.Propose(inTime(t), fmt.Append(nil, i)); err != nil {
			t.Fatal(err)
		}
	}
	l.until("the witness has the whole log", func() bool {
		return leader.announcements.acknowledged(raft.ServerID(witness.id), leader.raft.CurrentTerm(), before+10)
	})
	if applied, seen := leader.askApplied()[witness.id]; !seen || applied > before {
		t.Errorf("the witness is seen: %v, at entry %d; it stopped at %d", seen, applied, before)
	}
}

func TestEntriesUnderWayToAWitnessAreCounted(t *testing.T) {
	a := newAnnouncements(t.Context().Done())
	a.sent("far", "far:1", &raft.AppendEntriesRequest{Term: 1, PrevLogEntry: 40}, true)
	for index, want := range map[uint64]uint64{100: 60, 40: 0, 30: 0} {
		if got := a.unacknowledged("far", index); got != want {
			t.Errorf("%d entries up to %d are not acknowledged, want %d", got, index, want)
		}
	}
}
