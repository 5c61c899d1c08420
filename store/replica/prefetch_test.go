package replica

import (
	"context"
	"net"
	"sync/atomic"
	"testing"

	"github.com/quorumail/quorumail/store"
)

// requestCounter counts the reads that bring requests, which is the number of round trips.
type requestCounter struct {
	net.Conn
	reads *atomic.Int64
}

func (c requestCounter) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if n > 0 {
		c.reads.Add(1)
	}
	return n, err
}

// snapshotOfSmallMail adds messages that the third node does not apply. The returned function gives
// it their snapshot, and waits until it has fetched what it can.
func snapshotOfSmallMail(c *testCluster, count int) (ids []store.BodyID, install func()) {
	account, n := c.account(), c.nodes[2]
	c.everywhere()
	n.holdApply(true)
	c.t.Cleanup(func() { n.holdApply(false) })
	for i := range count {
		ids = append(ids, c.nodes[0].mustAdd(account, message(100+i)))
	}
	c.wait("the second node to apply them", func() bool { return c.nodes[1].has(ids[count-1]) })
	return ids, func() {
		_, _, r, err := c.nodes[0].machine.Checkpoint()
		if err != nil {
			c.t.Fatal(err)
		}
		defer r.Close()
		if err := n.machine.Restore(r); err != nil {
			c.t.Fatal(err)
		}
		c.wait("the bodies of the snapshot", func() bool { return !n.machine.NeedsAllBodies() })
		for _, id := range ids {
			if err := n.cfg.Blobs.Verify(id); err != nil {
				c.t.Errorf("body %v: %v", id, err)
			}
		}
	}
}

func TestRebuildDoesNotTakeARoundTripPerBody(t *testing.T) {
	c := newTestCluster(t)
	var roundTrips atomic.Int64
	for _, n := range c.nodes {
		n.HandleStream(methodGet, func(ctx context.Context, from store.ServerID, conn net.Conn) error {
			return n.serveGet(ctx, from, requestCounter{conn, &roundTrips})
		})
	}
	_, install := snapshotOfSmallMail(c, 3*prefetchDepth)
	install()
	if got := roundTrips.Load(); got != 3 {
		t.Errorf("%d round trips for %d bodies, want 3", got, 3*prefetchDepth)
	}
}

// Whichever peer is asked first lacks half of the bodies. The other answers must stay in step.
func TestRebuildGetsEachBodyFromAPeerThatHasIt(t *testing.T) {
	c := newTestCluster(t)
	ids, install := snapshotOfSmallMail(c, 20)
	for i, id := range ids {
		if err := c.nodes[i%2].cfg.Blobs.Delete(id); err != nil {
			t.Fatal(err)
		}
	}
	install()
}
