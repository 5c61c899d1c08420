package clustertest

import (
	"context"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"
)

// withWitness runs a test with the store nodes n1 and n2 and the witness n3. The leader is n1.
func withWitness(t *testing.T, test func(*testing.T, *Cluster)) {
	seed := Seed(t)
	Bubble(t, func(t *testing.T) {
		c := New(t, rand.New(rand.NewPCG(seed, 1)), Options{Witness: "n3"})
		defer c.Close()
		if err := c.Bootstrap(3); err != nil {
			t.Fatal(err)
		}
		if err := c.Lead("n1"); err != nil {
			t.Fatal(err)
		}
		test(t, c)
		if err := c.Check(); err != nil {
			t.Error(err)
		}
	})
}

func (c *Cluster) mustPropose(name, prefix string, commands int) {
	c.t.Helper()
	for i := range commands {
		if _, err := c.Propose(name, fmt.Sprint(prefix, i), 1, 10*time.Second); err != nil {
			c.t.Fatal(err)
		}
	}
}

func (c *Cluster) leads(name string) bool {
	node, _ := c.running(c.member(name))
	return node != nil && node.IsLeader()
}

func TestW3AWitnessWithTheLongestLogReplicatesItAndTransfersLeadership(t *testing.T) {
	withWitness(t, func(t *testing.T, c *Cluster) {
		c.Kill("n2")
		c.mustPropose("n1", "without n2 ", 500)
		c.Kill("n1")
		began := time.Now()
		if err := c.Restart("n2"); err != nil { // it cannot win an election with its short log
			t.Fatal(err)
		}
		if err := c.until("n2 leads", func() bool { return c.leads("n2") }); err != nil {
			t.Fatal(err)
		}
		if took := time.Since(began); took > 3*time.Second {
			t.Errorf("the store node became leader after %v", took)
		}
		c.mustPropose("n2", "without n1 ", 10)
		if err := c.Restart("n1"); err != nil {
			t.Fatal(err)
		}
	})
}

func TestW3LeadershipIsNeverTransferredToAWitness(t *testing.T) {
	withWitness(t, func(t *testing.T, c *Cluster) {
		c.net.SlowNode("n2", 20*time.Millisecond, 0) // the witness answers first, and has the longer log
		for round := range 4 {
			c.mustPropose("n1", fmt.Sprint("round ", round, " "), 5)
			node, _ := c.running(c.member("n1"))
			term := node.Status().Term
			ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
			transfer := node.TransferLeadership
			if round%2 == 0 {
				transfer = func() error { return node.HandOver(ctx) }
			}
			err := transfer()
			cancel()
			if err == nil {
				err = c.until("n2 leads", func() bool { return c.leads("n2") })
			}
			if now := node.Status().Term; err != nil || now != term+1 {
				t.Fatalf("the transfer from term %d ended in term %d: %v", term, now, err)
			}
			if err := c.Lead("n1"); err != nil {
				t.Fatal(err)
			}
		}
	})
}

func TestADistantWitnessDelaysNeitherProposalsNorBarriers(t *testing.T) {
	withWitness(t, func(t *testing.T, c *Cluster) {
		c.net.Slow(100*time.Microsecond, 0, 0, 0)
		measure := func(prefix string) time.Duration {
			began := time.Now()
			for round := range 20 {
				c.mustPropose("n2", fmt.Sprint(prefix, round, " "), 10)
				if _, err := c.Barrier("n2", time.Second); err != nil {
					t.Fatal(err)
				}
			}
			return time.Since(began)
		}
		near := measure("near ")
		c.net.SlowNode("n3", 50*time.Millisecond, 0)
		if far := measure("far "); far > near+near/10 {
			t.Errorf("took %v with a distant witness, and %v with a near one", far, near)
		}
		c.net.SlowNode("n3", 0, 0)
	})
}

func TestW3ADistantWitnessTransfersLeadershipUnderLoad(t *testing.T) {
	withWitness(t, func(t *testing.T, c *Cluster) {
		c.net.SlowNode("n3", 80*time.Millisecond, 0)
		c.Kill("n2")
		c.mustPropose("n1", "without n2 ", 5)
		c.Kill("n1")
		if err := c.Restart("n2"); err != nil {
			t.Fatal(err)
		}
		c.StartLoad(32)
		if err := c.until("the witness leads", func() bool { return c.leads("n3") }); err != nil {
			t.Fatal(err)
		}
		began := time.Now()
		if err := c.until("n2 leads", func() bool { return c.leads("n2") }); err != nil {
			t.Fatal(err)
		}
		if took := time.Since(began); took > 3*time.Second {
			t.Errorf("the witness was the leader for %v", took)
		}
		c.net.SlowNode("n3", 0, 0)
		if _, err := c.StopLoad(); err != nil {
			t.Error(err)
		}
		if err := c.Restart("n1"); err != nil {
			t.Fatal(err)
		}
	})
}

// Raft's timers are random, so one failover shows little. Nothing is proposed, so the later rounds
// also need a transfer after a long run of no-op entries.
func TestFailoversWithADistantWitnessTakeFewElections(t *testing.T) {
	OnlyLong(t, "fails over 80 times")
	const rounds = 80
	withWitness(t, func(t *testing.T, c *Cluster) {
		c.net.SlowNode("n3", 80*time.Millisecond, 0)
		witness, _ := c.running(c.member("n3"))
		leader, follower := "n1", "n2"
		first := witness.Status().Term
		for range rounds {
			c.must(t, "sleep 5s")
			c.Kill(leader)
			if err := c.until("the other store node leads", func() bool { return c.leads(follower) }); err != nil {
				t.Fatal(err)
			}
			c.must(t, "restart "+leader)
			leader, follower = follower, leader
		}
		// A failover takes a second election if the witness wins the first.
		if elections := witness.Status().Term - first; elections > rounds*5/2 {
			t.Errorf("%d failovers took %d elections", rounds, elections)
		}
		c.net.SlowNode("n3", 0, 0)
	})
}

func TestAWitnessAppendsNothingWhileItsSuccessorIsElected(t *testing.T) {
	withWitness(t, func(t *testing.T, c *Cluster) {
		c.must(t, "kill n2", "propose n1 missed", "kill n1", "restart n2")
		c.delayVotes(slowVote, "n2")
		c.StartLoad(4)
		if err := c.until("the witness leads", func() bool { return c.leads("n3") }); err != nil {
			t.Fatal(err)
		}
		witness, _ := c.running(c.member("n3"))
		term := witness.Status().Term
		err := c.until("n2 leads", func() bool { return c.leads("n2") })
		if now := witness.Status().Term; err != nil || now != term+1 {
			t.Errorf("the transfer from term %d ended in term %d: %v", term, now, err)
		}
		if _, err := c.StopLoad(); err != nil {
			t.Error(err)
		}
		c.must(t, "restart n1")
	})
}
