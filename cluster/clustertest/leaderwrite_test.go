package clustertest

import (
	"math/rand/v2"
	"testing"
	"time"
)

func (c *Cluster) must(t *testing.T, commands ...string) {
	t.Helper()
	for _, do := range commands {
		if got := c.Do(do); got != "ok" {
			t.Fatal(do, ": ", got)
		}
	}
}

// assertNotCommitted proposes a command at a leader whose disk hangs.
func (c *Cluster) assertNotCommitted(t *testing.T, leader string) (id string) {
	t.Helper()
	id, err := c.Propose(leader, "in flight", 1, time.Second)
	if err == nil {
		t.Error("a command was acknowledged before the leader had synced it")
	}
	for _, m := range c.up() {
		if _, machine := c.running(m); machine.has(id) {
			t.Errorf("%s applied a command before the leader had synced it", m.name)
		}
	}
	return id
}

// The followers get an entry while the leader's own write is still in progress: the next leader has it.
func TestLeaderReplicatesWhileItWrites(t *testing.T) {
	Bubble(t, func(t *testing.T) {
		c := New(t, rand.New(rand.NewPCG(1, 1)), Options{})
		defer c.Close()
		c.must(t, "start 3", "lead n1", "propose n1 before", "disk n1 hang")
		id := c.assertNotCommitted(t, "n1")
		c.Crash(0, "n1")
		if m, err := c.Barrier("n2", time.Minute); err != nil || !m.has(id) {
			t.Errorf("the followers did not get the command while the leader was writing it (%v)", err)
		}
		c.must(t, "restart n1", "check")
	})
}

func TestOnlyVoterCommitsAfterItsWrite(t *testing.T) {
	Bubble(t, func(t *testing.T) {
		c := New(t, rand.New(rand.NewPCG(1, 1)), Options{})
		defer c.Close()
		c.must(t, "start 1", "propose n1 before", "disk n1 hang")
		c.assertNotCommitted(t, "n1")
	})
}

func TestForwardedCommandIsAnsweredBeforeTheLeaderAppliesIt(t *testing.T) {
	Bubble(t, func(t *testing.T) {
		c := New(t, rand.New(rand.NewPCG(1, 1)), Options{})
		defer c.Close()
		c.must(t, "start 3", "lead n1", "propose n1 before", "sleep 1s")
		_, leader := c.running(c.member("n1"))
		free := leader.occupy()
		_, err := c.Propose("n2", "forwarded", 1, time.Second)
		free()
		if err != nil {
			t.Error(err)
		}
		c.must(t, "check")
	})
}
