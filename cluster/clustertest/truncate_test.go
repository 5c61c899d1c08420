package clustertest

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/quorumail/quorumail/cluster"
)

func TestTruncateLogLosesNothing(t *testing.T) {
	Bubble(t, func(t *testing.T) {
		must := func(err error) {
			t.Helper()
			if err != nil {
				t.Fatal(err)
			}
		}
		c := New(t, rand.New(rand.NewPCG(1, 1)), Options{})
		defer c.Close()
		must(c.Bootstrap(3))
		names := c.names()
		for i := range 60 {
			_, err := c.Propose(names[0], fmt.Sprint("p-", i), 1, 10*time.Second)
			must(err)
		}
		// All catch up first: a follower that lags when the leader truncates gets a snapshot instead of the entries.
		var last uint64
		for _, name := range names {
			machine, err := c.Barrier(name, 10*time.Second)
			must(err)
			last = machine.Position().Index
		}
		for _, name := range names {
			node, _ := c.running(c.member(name))
			must(node.TruncateLog(10))
			if _, err := node.Command(last - 20); !errors.Is(err, cluster.ErrTruncated) {
				t.Errorf("%s, an old entry: %v", name, err)
			}
			_, err := node.Command(last - 5)
			must(err)
		}
		c.Crash(0, names...)
		for _, name := range names {
			must(c.Restart(name))
		}
		must(c.Check())
	})
}
