package clustertest

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"
)

// A lone client at a follower waits for the network and no longer: not until the leader speaks again by itself, which is after CommitTimeout (1 to
// 2 s). The times are the bubble's.
func TestLoneClientWaitsForTheNetworkOnly(t *testing.T) {
	Bubble(t, func(t *testing.T) {
		c := New(t, rand.New(rand.NewPCG(1, 1)), Options{})
		defer c.Close()
		if err := c.Bootstrap(3); err != nil {
			t.Fatal(err)
		}
		const delay = time.Millisecond
		c.net.Slow(delay, 0, 0, 0)
		time.Sleep(5 * time.Second) // the first time that a heartbeat meets another message, the leader makes a second connection
		leader, err := c.Leader()
		if err != nil {
			t.Fatal(err)
		}
		var followers []string
		for _, name := range c.names() {
			if name != leader {
				followers = append(followers, name)
			}
		}
		pipes := func() int {
			c.net.mu.Lock()
			defer c.net.mu.Unlock()
			return len(c.net.pipes)
		}
		connectedLate := false
		for k := range 50 {
			time.Sleep(time.Duration(k) * time.Millisecond) // at any moment between two messages of the leader
			writer, reader := followers[k%2], followers[(k+1)%2]
			begin, before := time.Now(), pipes()
			if _, err := c.Propose(writer, fmt.Sprintf("p-%d", k), 1, time.Second); err != nil {
				t.Fatal(err)
			}
			proposed := time.Since(begin)
			_, there := c.running(c.member(leader))
			_, here := c.running(c.member(writer))
			want := there.Position().Index // the leader may have entries of its own later
			time.Sleep(3 * delay)          // of the bubble's time
			if at := here.Position().Index; at < want {
				t.Errorf("%v after its command was committed, %s is at entry %d, and the leader at %d", 3*delay, writer, at, want)
			}
			begin = time.Now()
			if _, err := c.Barrier(reader, time.Second); err != nil {
				t.Fatal(err)
			}
			read := time.Since(begin)
			// To the leader, from it to a voter, and both back: four ways, and up to two until an earlier message of the leader was answered. The
			// first use of a connection makes it, too.
			if k > 1 && max(proposed, read) > 6*delay {
				// The first entry that meets both a heartbeat and an announcement needs a third connection.
				if !connectedLate && pipes() > before {
					connectedLate = true
					continue
				}
				t.Errorf("a proposal at a follower took %v, a read at the other one %v: more than the network makes them take", proposed, read)
			}
		}
		if err := c.Check(); err != nil {
			t.Error(err)
		}
	})
}

// A follower that neither proposes nor reads, such as one with a client in IMAP IDLE, does not wait for CommitTimeout either.
func TestSilentFollowerAppliesACommandPromptly(t *testing.T) {
	Bubble(t, func(t *testing.T) {
		c := New(t, rand.New(rand.NewPCG(1, 1)), Options{})
		defer c.Close()
		for _, do := range []string{"start 3", "lead n1", "slow delay=1ms", "sleep 5s"} {
			if got := c.Do(do); got != "ok" {
				t.Fatal(do, got)
			}
		}
		_, leader := c.running(c.member("n1"))
		_, silent := c.running(c.member("n3"))
		for k := range 50 {
			time.Sleep(time.Duration(k) * time.Millisecond) // at any moment between two messages of the leader
			if _, err := c.Propose([]string{"n1", "n2"}[k%2], fmt.Sprintf("p-%d", k), 1, time.Second); err != nil {
				t.Fatal(err)
			}
			want := leader.Position().Index
			time.Sleep(20 * time.Millisecond) // of the bubble's time
			if at := silent.Position().Index; at < want {
				t.Errorf("command %d: the follower is at entry %d, and the leader at %d", k, at, want)
			}
		}
		if err := c.Check(); err != nil {
			t.Error(err)
		}
	})
}
