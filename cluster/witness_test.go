package cluster

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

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

func TestWitnessDefersToAStoreNodeForHalfOfTheTimeAtMost(t *testing.T) {
	const requests = 4 * rivalHeadStart
	for name, c := range map[string]struct {
		self, candidate ServerID
		logEnd          logMark
		deferred        int
	}{
		"equal logs":      {"w1", "s1", logMark{2, 10}, requests / 2},
		"a shorter log":   {"w1", "s1", logMark{2, 9}, 0},
		"two store nodes": {"s2", "s1", logMark{2, 10}, 0},
		"two witnesses":   {"w1", "w2", logMark{2, 10}, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			n := &Node{cfg: Config{ID: c.self, Heartbeat: time.Second, IsWitness: func(id ServerID) bool { return id[0] == 'w' }}}
			deferred := 0
			for range requests {
				n.noteRival(c.candidate, c.logEnd)
				if n.deferToRival(logMark{2, 10}) != nil {
					deferred++
				}
				time.Sleep(n.cfg.Heartbeat) // on the bubble's clock
			}
			if deferred != c.deferred {
				t.Errorf("%s: deferred %d times, want %d", name, deferred, c.deferred)
			}
		})
	}
}
