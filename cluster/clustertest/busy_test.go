package clustertest

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"github.com/quorumail/quorumail/cluster"
)

// A follower whose machine is busy for long takes in its log all the same. With the third node away the cluster needs it for each commit.
func TestBusyMachineDoesNotHoldUpTheLog(t *testing.T) {
	Bubble(t, func(t *testing.T) {
		c := New(t, rand.New(rand.NewPCG(1, 1)), Options{})
		defer c.Close()
		for _, do := range []string{"start 3", "lead n1", "kill n2"} {
			if got := c.Do(do); got != "ok" {
				t.Fatal(do, got)
			}
		}
		_, m := c.running(c.member("n3"))
		free := m.occupy()
		for i := range 1000 {
			if _, err := c.Propose("n1", fmt.Sprint(i), 1, 10*time.Second); err != nil {
				t.Errorf("after %d commands: %v", i, err)
				break
			}
		}
		free()
		if _, err := c.Barrier("n3", time.Minute); err != nil {
			t.Error(err)
		}
		if got := c.Do("check"); got != "ok" {
			t.Error(got)
		}
	})
}

// A new leader confirms its term before it has applied its backlog. Readers must be able to tell
// that from a lost quorum.
func TestBusyLeaderConfirmsTheQuorum(t *testing.T) {
	Bubble(t, func(t *testing.T) {
		c := New(t, rand.New(rand.NewPCG(1, 1)), Options{})
		defer c.Close()
		for _, do := range []string{"start 3", "lead n1"} {
			if got := c.Do(do); got != "ok" {
				t.Fatal(do, got)
			}
		}
		n2, m2 := c.running(c.member("n2"))
		n3, m3 := c.running(c.member("n3"))
		free2, free3 := m2.occupy(), m3.occupy()
		proposeMany(t, c, "n1", 100)
		c.Kill("n1")
		var backlogs []interface{ Applied() bool }
		for _, n := range []*cluster.Node{n2, n3} {
			ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
			err := n.ReadBarrier(ctx)
			cancel()
			var backlog interface{ Applied() bool }
			if !errors.Is(err, cluster.ErrBehind) || !errors.As(err, &backlog) || backlog.Applied() {
				t.Errorf("got %v, want that the node is behind", err)
				continue
			}
			backlogs = append(backlogs, backlog)
		}
		free2()
		free3()
		for i, backlog := range backlogs {
			if _, err := c.Barrier(fmt.Sprint("n", i+2), time.Minute); err != nil || !backlog.Applied() {
				t.Errorf("after the backlog: %v, applied: %v", err, backlog.Applied())
			}
		}
	})
}

// A leader hands its machine all that is committed before it does anything else. So one whose machine has much to do does not lead when another node can.
func TestBusyMachineDoesNotLead(t *testing.T) {
	Bubble(t, func(t *testing.T) {
		c := New(t, rand.New(rand.NewPCG(1, 1)), Options{})
		defer c.Close()
		for _, do := range []string{"start 3", "lead n1"} {
			if got := c.Do(do); got != "ok" {
				t.Fatal(do, got)
			}
		}
		_, m := c.running(c.member("n3"))
		defer m.occupy()() // until before Close, which waits for the machine
		proposeMany(t, c, "n1", 9000)
		leader, other := "n1", "n2"
		for range 8 {
			proposeMany(t, c, leader, 300)
			c.Kill(leader)
			if _, err := c.Propose(other, "x", 1, 10*time.Second); err != nil {
				t.Fatal(err)
			}
			if got := c.Do("restart " + leader); got != "ok" {
				t.Fatal(got)
			}
			if _, err := c.Barrier(leader, 10*time.Second); err != nil {
				t.Fatal(err)
			}
			leader, other = other, leader
		}
	})
}

// A machine that is always slower than what comes does not fill its disk: the log ends somewhere, and the rest comes as a checkpoint.
func TestBusyMachineBoundsItsLog(t *testing.T) {
	Bubble(t, func(t *testing.T) {
		c := New(t, rand.New(rand.NewPCG(1, 1)), Options{SnapshotEntries: 100, TrailingEntries: 100})
		defer c.Close()
		for _, do := range []string{"start 3", "lead n1"} {
			if got := c.Do(do); got != "ok" {
				t.Fatal(do, got)
			}
		}
		node, m := c.running(c.member("n3"))
		free := m.occupy()
		proposeMany(t, c, "n1", 10_000)
		time.Sleep(5 * time.Second) // what it takes is there by then
		if last := node.Status().Last; last > 9000 {
			t.Errorf("its log has %d entries", last)
		}
		free()
		if _, err := c.Barrier("n3", time.Minute); err != nil {
			t.Error(err)
		}
		if got := c.Do("check"); got != "ok" {
			t.Error(got)
		}
	})
}

// A new leader does not know how far a node's log goes that was away for long. It has to hear that, however much there is to apply.
func TestMemberThatMissedMuchIsFound(t *testing.T) {
	Bubble(t, func(t *testing.T) {
		c := New(t, rand.New(rand.NewPCG(1, 1)), Options{SnapshotEntries: 100, TrailingEntries: 1000})
		defer c.Close()
		for _, do := range []string{"start 3", "lead n1", "kill n3"} {
			if got := c.Do(do); got != "ok" {
				t.Fatal(do, got)
			}
		}
		proposeMany(t, c, "n1", 9000)
		if got := c.Do("lead n2"); got != "ok" {
			t.Fatal(got)
		}
		proposeMany(t, c, "n1", 100) // of which the leader sends the first to n3
		if got := c.Do("restart n3"); got != "ok" {
			t.Fatal(got)
		}
		if _, err := c.Barrier("n3", time.Minute); err != nil {
			t.Error(err)
		}
	})
}

// occupy keeps the machine busy until the function that it returns is called.
func (m *Machine) occupy() (free func()) {
	m.mu.Lock()
	defer m.mu.Unlock()
	busy := make(chan struct{})
	m.busy = busy
	return func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		close(busy)
		m.busy = nil
	}
}

func proposeMany(t *testing.T, c *Cluster, name string, count int) {
	var wg sync.WaitGroup
	for range 100 {
		wg.Go(func() {
			for range count / 100 {
				if _, err := c.Propose(name, "x", 1, 10*time.Second); err != nil {
					t.Error(err)
					return
				}
			}
		})
	}
	wg.Wait()
}
