package clustertest

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/quorumail/quorumail/cluster/transport"
)

func mustDo(t *testing.T, c *Cluster, steps ...string) {
	t.Helper()
	for _, do := range steps {
		if got := c.Do(do); got != "ok" {
			t.Fatal(do, got)
		}
	}
}

// An idle leader wakes seldom, yet no follower waits longer for it than Raft's longest heartbeat interval.
func TestIdleLeaderSendsHeartbeatsTogetherAndLittleElse(t *testing.T) {
	Bubble(t, func(t *testing.T) {
		c := New(t, rand.New(rand.NewPCG(1, 1)), Options{})
		defer c.Close()
		mustDo(t, c, "start 3", "lead n1", "propose n1 one", "sleep 5s")
		const seconds = 10
		wakeUps, last := map[time.Time]bool{}, map[string]time.Time{"n2": time.Now(), "n3": time.Now()}
		var longest time.Duration
		observe := func(f func(link)) {
			c.net.mu.Lock()
			defer c.net.mu.Unlock()
			c.net.onWrite = f
		}
		observe(func(l link) {
			if l.from != "n1" {
				return
			}
			wakeUps[time.Now()] = true
			if l.proto == transport.ProtoRaft {
				longest, last[l.to] = max(longest, time.Since(last[l.to])), time.Now()
			}
		})
		time.Sleep(seconds * time.Second) // advances the bubble's clock
		observe(nil)
		if got := len(wakeUps) / seconds; got < 20 || got > 23 {
			t.Errorf("the leader sends at %d moments per second, want 20 to 23", got)
		}
		if longest > 50*time.Millisecond {
			t.Errorf("a follower heard nothing for %v", longest)
		}
	})
}

// After a broken connection, neither entries nor the commit index wait for Raft's CommitTimeout.
func TestFollowerCatchesUpPromptlyAfterBrokenConnections(t *testing.T) {
	Bubble(t, func(t *testing.T) {
		c := New(t, rand.New(rand.NewPCG(1, 1)), Options{})
		defer c.Close()
		mustDo(t, c, "start 3", "lead n1", "slow delay=1ms", "sleep 5s")
		_, leader := c.running(c.member("n1"))
		_, silent := c.running(c.member("n3"))
		reset := func() {
			c.net.mu.Lock()
			defer c.net.mu.Unlock()
			for p := range c.net.pipes {
				p.reset = p.reset || p.from == "n3" || p.to == "n3"
			}
		}
		for k := range 20 {
			if k%2 == 0 {
				reset() // loses the entry
			}
			if _, err := c.Propose("n1", string(rune('a'+k)), 1, time.Second); err != nil {
				t.Fatal(err)
			}
			time.Sleep(3 * time.Millisecond) // advances the bubble's clock
			if k%2 == 1 {
				reset() // loses the announcement
			}
			time.Sleep(200 * time.Millisecond) // advances the bubble's clock
			if at, want := silent.Position().Index, leader.Position().Index; at < want {
				t.Errorf("command %d: the follower is at entry %d, and the leader at %d", k, at, want)
			}
		}
	})
}
