package cluster

import (
	"testing"
	"time"
)

func TestStallRaisesTheElectionTimeoutOnlyUntilThereIsALeader(t *testing.T) {
	l := newSteadyLab(t, 2)
	n, other := l.members[0], l.members[1]
	timeout := func() time.Duration { return n.raft.ReloadableConfig().ElectionTimeout }
	if err := other.ReadBarrier(inTime(t)); err != nil {
		t.Fatal(err)
	}
	if n.extendElections(time.Hour); timeout() != l.heartbeat {
		t.Errorf("with a leader, a late answer set the timeout to %v", timeout())
	}
	l.stop(other)
	l.until("the leader steps down", func() bool { return !n.hasLeader() })
	n.configMu.Lock()
	n.electionLimit = electionLimit{} // the first election of the cluster may have been slow
	n.configMu.Unlock()
	n.extendElections(time.Hour)
	n.extendElections(time.Hour)
	if want := maxElectionGrowth * l.heartbeat; timeout() != want {
		t.Errorf("after two stalls in one term, the timeout is %v, want %v", timeout(), want)
	}
	l.start(other)
	l.until("the timeout is reset", func() bool { return timeout() == l.heartbeat })
}
