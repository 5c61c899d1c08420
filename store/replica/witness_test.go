package replica

import (
	"bytes"
	"context"
	"errors"
	"io"
	"runtime"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/blob"
	"github.com/quorumail/quorumail/store/storepb"
)

const (
	inlineSize = 1 << 10
	largeSize  = 100 << 10
)

// letWorkFinish waits for all background work.
func letWorkFinish() {
	time.Sleep(time.Minute) // on the fake clock
}

// witnessCluster is a test cluster whose third node is a witness.
type witnessCluster struct {
	*testCluster
	s1, s2, w *testNode
	user      store.AccountID
	noSync    atomic.Bool  // the fsyncs of s2's inline bodies fail
	putDelay  atomic.Int64 // of large bodies, on every node
}

type failingSync struct {
	blob.Store
	fail *atomic.Bool
}

func (s failingSync) Sync() error {
	if s.fail.Load() {
		return errors.New("fsync failed")
	}
	return s.Store.Sync()
}

type slowPut struct {
	blob.Store
	delay *atomic.Int64
}

func (s slowPut) Put(ctx context.Context, id store.BodyID, epoch uint64, encoded io.Reader, size int64, sync bool) error {
	err := s.Store.Put(ctx, id, epoch, encoded, size, sync)
	time.Sleep(time.Duration(s.delay.Load())) // the fsync
	return err
}

func withWitness(t *testing.T, test func(*testing.T, *witnessCluster)) {
	// Pooled compressors hold channels, which must not pass into or out of a bubble.
	emptyPools := func() { runtime.GC(); runtime.GC() }
	emptyPools()
	defer emptyPools()
	synctest.Test(t, func(t *testing.T) {
		c := &witnessCluster{}
		c.testCluster = newTestCluster(t, func(cfg *Config) {
			cfg.Now = time.Now
			cfg.Intervals.Ready, cfg.Intervals.Fetch, cfg.Intervals.Straggler = 500*time.Millisecond, 500*time.Millisecond, 5*time.Millisecond
			cfg.Blobs = slowPut{cfg.Blobs, &c.putDelay}
			if cfg.Self == "n2" {
				cfg.Blobs = failingSync{cfg.Blobs, &c.noSync}
			}
		})
		c.s1, c.s2, c.w = c.nodes[0], c.nodes[1], c.nodes[2]
		if _, err := c.s1.Propose(t.Context(), func(cmd *storepb.Command) {
			cmd.Op = &storepb.Command_RaiseVersion{RaiseVersion: &storepb.RaiseVersion{Version: store.FormatRoles}}
		}); err != nil {
			t.Fatal(err)
		}
		c.everywhere()
		c.user = c.account()
		if err := c.setRole(c.w, store.RoleWitness); err != nil {
			t.Fatal(err)
		}
		test(t, c)
		c.s2.pace.Store(0)
		letWorkFinish() // for slow streams to end
	})
}

func (c *witnessCluster) setRole(n *testNode, role store.Role) error {
	_, err := c.s1.Propose(context.Background(), func(cmd *storepb.Command) {
		cmd.Op = &storepb.Command_SetRole{SetRole: &storepb.SetRole{Server: string(n.id), Role: uint32(role)}}
	})
	return err
}

// setDown cuts a node off from its peers and from the log, or reconnects it.
func (n *testNode) setDown(down bool) {
	n.down.Store(down)
	n.noLog.Store(down)
	n.holdApply(down)
}

func (c *witnessCluster) addBoth() []store.BodyID {
	return []store.BodyID{c.s1.mustAdd(c.user, message(inlineSize)), c.s1.mustAdd(c.user, message(largeSize))}
}

func (n *testNode) expectBodies(want bool, ids []store.BodyID, when string) {
	n.c.t.Helper()
	for i, id := range ids {
		if n.has(id) != want {
			n.c.t.Errorf("%s: %s has body %d: %v, want %v", when, n.id, i, !want, want)
		}
	}
}

func TestW1HealthyWitnessGetsNoLargeBodiesAndDropsSmallOnes(t *testing.T) {
	withWitness(t, func(t *testing.T, c *witnessCluster) {
		ids := c.addBoth()
		letWorkFinish()
		c.s1.expectBodies(true, ids, "settled")
		c.s2.expectBodies(true, ids, "settled")
		c.w.expectBodies(false, ids, "settled")
		if n := c.w.puts.Load(); n != 0 {
			t.Errorf("%d streams were opened to the witness", n)
		}
		if n, err := c.w.ToFetch(10); n != 0 || err != nil || c.w.missing(c.w.id) != 0 {
			t.Errorf("the witness has %d bodies to fetch, %d noted as missing: %v", n, c.w.missing(c.w.id), err)
		}
	})
}

func TestW1AnAppliedInlineBodyIsNotDurable(t *testing.T) {
	withWitness(t, func(t *testing.T, c *witnessCluster) {
		c.noSync.Store(true)
		ids := []store.BodyID{c.s1.mustAdd(c.user, message(inlineSize))}
		letWorkFinish()
		c.s2.expectBodies(true, ids, "applied")
		c.w.expectBodies(true, ids, "before the fsync")
		c.noSync.Store(false)
		letWorkFinish()
		c.w.expectBodies(false, ids, "after the fsync")
	})
}

func TestW2TheReturningNodeAndTheWitnessHaveEverything(t *testing.T) {
	withWitness(t, func(t *testing.T, c *witnessCluster) {
		old := c.addBoth()
		letWorkFinish()
		c.s2.setDown(true)
		recent := c.addBoth()
		letWorkFinish()
		c.w.expectBodies(true, recent, "during the outage")
		c.s1.setDown(true)
		c.s2.setDown(false)
		letWorkFinish()
		c.s2.expectBodies(true, append(old, recent...), "after the return")
		c.s1.setDown(false)
		letWorkFinish()
		c.w.expectBodies(false, recent, "with both store nodes back")
	})
}

func TestW1ASettledBodyStaysWhileAStoreNodeLacksIt(t *testing.T) {
	withWitness(t, func(t *testing.T, c *witnessCluster) {
		c.s2.down.Store(true) // it follows the log and reports, but gets no bodies
		ids := []store.BodyID{c.s1.mustAdd(c.user, message(largeSize))}
		letWorkFinish()
		if r, err := c.s1.Redundancy(); err != nil || r.Settled != 1 {
			t.Fatalf("%+v, %v", r, err)
		}
		c.w.expectBodies(true, ids, "while a store node lacks it")
	})
}

func TestB1AWitnessStandsInForASlowStoreNode(t *testing.T) {
	withWitness(t, func(t *testing.T, c *witnessCluster) {
		c.s2.pace.Store(int64(3 * time.Second))
		for i, limit := range []time.Duration{500 * time.Millisecond, 50 * time.Millisecond} {
			began := time.Now()
			id := c.s1.mustAdd(c.user, message(largeSize))
			if took := time.Since(began); took > limit || !c.w.has(id) {
				t.Errorf("message %d took %v; on the witness: %v", i, took, c.w.has(id))
			}
		}
		c.s2.pace.Store(0)
		letWorkFinish()
		c.s1.mustAdd(c.user, message(largeSize))
		time.Sleep(time.Second) // for the store node's copy, which shows that it is fast again
		if id := c.s1.mustAdd(c.user, message(largeSize)); c.w.has(id) {
			t.Error("the witness still gets bodies after the store node has recovered")
		}
	})
}

func TestEquallyBusyStoreNodesDoNotCallTheWitness(t *testing.T) {
	withWitness(t, func(t *testing.T, c *witnessCluster) {
		c.putDelay.Store(int64(time.Second))
		defer c.putDelay.Store(0)
		c.s1.mustAdd(c.user, message(largeSize))
		if n := c.w.puts.Load(); n != 0 {
			t.Errorf("%d streams were opened to the witness", n)
		}
	})
}

func TestW4AFullWitnessRefusesMailOnlyWhileAStoreNodeIsDown(t *testing.T) {
	withWitness(t, func(t *testing.T, c *witnessCluster) {
		c.w.free.Store(1 << 20)
		letWorkFinish()
		c.w.expectBodies(false, c.addBoth(), "full")
		c.s2.setDown(true)
		for _, size := range []int{inlineSize, largeSize} {
			if _, _, err := c.s1.add(t.Context(), c.user, message(size)); !errors.Is(err, store.ErrUnavailable) || errors.Is(err, store.ErrNoSpace) {
				t.Errorf("a message of %d bytes: %v", size, err)
			}
		}
		c.w.free.Store(1 << 40)
		letWorkFinish()
		if _, msg, err := c.s1.add(t.Context(), c.user, message(inlineSize)); err != nil || len(msg.Body.Inline) == 0 {
			t.Errorf("with room again, a small message is not inline: %v", err)
		}
	})
}

func TestW5WithOneStoreNodeTheWitnessKeepsNewMail(t *testing.T) {
	withWitness(t, func(t *testing.T, c *witnessCluster) {
		c.addBoth()
		letWorkFinish()
		c.s2.setDown(true)
		c.setMembers(c.s1.id, c.w.id)
		recent := append(c.addBoth(), c.addBoth()...)
		letWorkFinish()
		c.w.expectBodies(true, recent, "with one store node")
		if r, err := c.s1.Redundancy(); err != nil || len(r.FullCopies) != 1 || r.Settled != 2 || r.Unsettled != 4 {
			t.Errorf("%+v, %v", r, err)
		}
	})
}

func TestB4AndB9AWitnessRepairsOnlyWhatItMustHold(t *testing.T) {
	withWitness(t, func(t *testing.T, c *witnessCluster) {
		old := c.addBoth()
		letWorkFinish()
		c.s2.setDown(true)
		recent := c.addBoth()
		letWorkFinish()
		for _, id := range recent {
			if err := c.w.blobs.Delete(id); err != nil {
				t.Fatal(err)
			}
		}
		c.w.down.Store(true)
		if n, _, err := c.w.MissingAt(t.Context(), c.w.id); n != 2 || err != nil {
			t.Errorf("cut off, the witness lacks %d bodies: %v", n, err)
		}
		c.w.down.Store(false)
		letWorkFinish()
		c.w.expectBodies(true, recent, "repaired")
		c.w.expectBodies(false, old, "repaired")
		if n, _, err := c.s1.MissingAt(t.Context(), c.w.id); n != 0 || err != nil {
			t.Errorf("repaired, the witness lacks %d bodies: %v", n, err)
		}
	})
}

func TestAWitnessBecomesAStoreNodeAndTheReverse(t *testing.T) {
	withWitness(t, func(t *testing.T, c *witnessCluster) {
		raw := message(largeSize)
		ids := append(c.addBoth(), c.s1.mustAdd(c.user, raw))
		letWorkFinish()
		if err := c.setRole(c.s2, store.RoleWitness); !errors.Is(err, store.ErrConflict) {
			t.Errorf("a second witness of three nodes: %v", err)
		}
		c.w.down.Store(true)
		if err := c.setRole(c.w, store.RoleStore); err != nil {
			t.Fatal(err)
		}
		letWorkFinish()
		if err := c.setRole(c.s2, store.RoleWitness); !errors.Is(err, store.ErrConflict) {
			t.Errorf("a witness while the former one has no mail yet: %v", err)
		}
		c.w.down.Store(false)
		letWorkFinish()
		c.w.expectBodies(true, ids, "as a store node")
		if err := c.setRole(c.s2, store.RoleWitness); err != nil {
			t.Fatal(err)
		}
		letWorkFinish()
		c.s2.expectBodies(false, ids, "as a witness")
		if got, err := c.s2.read(ids[2]); err != nil || !bytes.Equal(got, raw) {
			t.Errorf("read through the witness: %v", err)
		}
	})
}

func TestW3WitnessDoesNotAdvanceTheClock(t *testing.T) {
	withWitness(t, func(t *testing.T, c *witnessCluster) {
		ticksUnder := func(leader int) bool {
			c.mu.Lock()
			c.leader = leader
			c.mu.Unlock()
			before, err := c.s1.replicatedTime()
			letWorkFinish()
			tickErr := c.nodes[leader].tickWhereLeading(t.Context())
			letWorkFinish()
			after, afterErr := c.s1.replicatedTime()
			if err := errors.Join(err, tickErr, afterErr); err != nil {
				t.Fatal(err)
			}
			return after > before
		}
		if ticksUnder(2) {
			t.Error("the witness advanced the cluster clock")
		}
		if !ticksUnder(0) {
			t.Error("a store node did not advance the cluster clock")
		}
	})
}
