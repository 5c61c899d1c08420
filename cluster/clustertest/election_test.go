package clustertest

import (
	"math/rand/v2"
	"testing"
	"time"
)

const slowVote = 400 * time.Millisecond

func (c *Cluster) delayVotes(delay time.Duration, names ...string) {
	for _, name := range names {
		d := c.member(name).disk
		d.mu.Lock()
		d.voteDelay = delay
		d.mu.Unlock()
	}
}

// Each case loses the leader n1, and leaves the election to n2 and n3.
func TestElectionOnSlowDisks(t *testing.T) {
	onlyN2CanWin := func(candidate, voter time.Duration) func(*testing.T, *Cluster) {
		return func(t *testing.T, c *Cluster) {
			c.must(t, "kill n3", "propose n1 missed", "kill n1", "restart n3")
			c.delayVotes(candidate, "n2")
			c.delayVotes(voter, "n3")
		}
	}
	for name, loseLeader := range map[string]func(*testing.T, *Cluster){
		"slow candidate": onlyN2CanWin(2*slowVote, slowVote/10),
		"slow voter":     onlyN2CanWin(0, slowVote),
		"equal logs": func(t *testing.T, c *Cluster) {
			c.delayVotes(slowVote, "n2", "n3")
			c.must(t, "kill n1")
		},
		"the target of a transfer falls behind": func(t *testing.T, c *Cluster) {
			c.delayVotes(5*slowVote, "n2")
			leader, _ := c.running(c.member("n1"))
			if err := c.handOver(leader, "n2"); err == nil {
				t.Fatal("the transfer ended before n2 had saved its term")
			}
			c.must(t, "propose n1 missed", "kill n1")
			c.delayVotes(0, "n2")
		},
	} {
		t.Run(name, func(t *testing.T) {
			Bubble(t, func(t *testing.T) {
				c := New(t, rand.New(rand.NewPCG(1, 1)), Options{})
				defer c.Close()
				c.must(t, "start 3", "lead n1", "propose n1 before", "sleep 1s")
				began := time.Now()
				loseLeader(t, c)
				if _, err := c.Propose("n3", "after", 1, time.Minute); err != nil {
					t.Fatal(err)
				}
				if took := time.Since(began); took < 2*slowVote {
					t.Errorf("the election took only %v, so no disk was slow", took)
				}
				c.must(t, "restart n1", "check")
			})
		})
	}
}

func TestVoterThatMissedAMembershipChangeVotesForTheNewMember(t *testing.T) {
	Bubble(t, func(t *testing.T) {
		c := New(t, rand.New(rand.NewPCG(1, 1)), Options{})
		defer c.Close()
		c.must(t, "start 3", "lead n1", "propose n1 before", "sleep 1s", "kill n2", "join n4", "remove n3", "propose n4 missed")
		c.must(t, "kill n1", "restart n2")
		if _, err := c.Propose("n2", "after", 1, time.Minute); err != nil {
			t.Fatal(err)
		}
		c.must(t, "restart n1", "check")
	})
}
