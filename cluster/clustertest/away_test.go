package clustertest

import (
	"math/rand/v2"
	"testing"
	"time"
)

// A member that was away has what it missed soon after it is back, however long it was away.
func TestMemberThatComesBackNeedNotWait(t *testing.T) {
	Bubble(t, func(t *testing.T) {
		c := New(t, rand.New(rand.NewPCG(1, 1)), Options{})
		defer c.Close()
		for _, do := range []string{"start 3", "lead n1", "kill n3", "propose n1 missed"} {
			if got := c.Do(do); got != "ok" {
				t.Fatal(do, got)
			}
		}
		for range 5 {
			c.net.PowerOn("n3")          // the machine runs, and says that nobody listens
			time.Sleep(37 * time.Second) // of the bubble's clock
			if got := c.Do("restart n3"); got != "ok" {
				t.Fatal(got)
			}
			back := time.Now()
			if _, err := c.Barrier("n3", time.Minute); err != nil {
				t.Fatal(err)
			}
			if took := time.Since(back); took > time.Second {
				t.Errorf("it has waited %v", took)
			}
			c.Kill("n3")
		}
	})
}

// Status must not report a broken link to a member that has just come back.
func TestMemberThatComesBackIsReachableAtOnce(t *testing.T) {
	Bubble(t, func(t *testing.T) {
		c := New(t, rand.New(rand.NewPCG(1, 1)), Options{})
		defer c.Close()
		for _, do := range []string{"start 3", "lead n1"} {
			if got := c.Do(do); got != "ok" {
				t.Fatal(do, got)
			}
		}
		n2, _ := c.running(c.member("n2"))
		for range 5 {
			c.Kill("n3")
			c.net.PowerOn("n3")
			time.Sleep(7300 * time.Millisecond) // of the bubble's clock; ends between two rounds
			if n2.Contacts()["n3"].Trouble == "" {
				t.Fatal("a stopped member counts as reachable")
			}
			if got := c.Do("restart n3"); got != "ok" {
				t.Fatal(got)
			}
			time.Sleep(200 * time.Millisecond) // a tenth of the time between two rounds
			if trouble := n2.Contacts()["n3"].Trouble; trouble != "" {
				t.Error(trouble)
			}
		}
	})
}
