package replica

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// offsiteCluster is a test cluster whose third node is an off-site replica. The clock of s2 is an
// hour behind, and that of the replica an hour ahead.
type offsiteCluster struct {
	*testCluster
	s1, s2, far *testNode
	user        store.AccountID
}

func withReplica(t *testing.T, test func(*testing.T, *offsiteCluster)) {
	// Pooled compressors hold channels, which must not pass into or out of a bubble.
	emptyPools := func() { runtime.GC(); runtime.GC() }
	emptyPools()
	defer emptyPools()
	synctest.Test(t, func(t *testing.T) {
		c := &offsiteCluster{}
		c.testCluster = newTestCluster(t, func(cfg *Config) {
			skew := map[store.ServerID]time.Duration{"n2": -time.Hour, "n3": time.Hour}[cfg.Self]
			cfg.Now, cfg.DataDir = func() time.Time { return time.Now().Add(skew) }, t.TempDir()
			cfg.Intervals.Ready, cfg.Intervals.Fetch, cfg.Intervals.Straggler = 500*time.Millisecond, 500*time.Millisecond, 5*time.Millisecond
			if cfg.Self == "n3" {
				cfg.Peers.(*testNode).admitAsReplica(cfg.DataIncarnation)
			}
		})
		c.s1, c.s2, c.far = c.nodes[0], c.nodes[1], c.nodes[2]
		if _, err := c.s1.Propose(t.Context(), func(cmd *storepb.Command) {
			cmd.Op = &storepb.Command_RaiseVersion{RaiseVersion: &storepb.RaiseVersion{Version: store.FormatRoles}}
		}); err != nil {
			t.Fatal(err)
		}
		c.user = c.account()
		elapse(5 * time.Second)
		test(t, c)
	})
}

// elapse advances the fake clock.
func elapse(d time.Duration) { time.Sleep(d) } // lets the background work run

// admitAsReplica puts the commands of a join at the beginning of the log.
func (n *testNode) admitAsReplica(incarnation [16]byte) {
	hash := bytes.Repeat([]byte{1}, 32)
	record := &storepb.Server{Id: string(n.id), Name: string(n.id), DataIncarnation: incarnation[:], MaxVersion: store.FormatRoles}
	for i, c := range []*storepb.Command{
		{Op: &storepb.Command_PutInvite{PutInvite: &storepb.PutInvite{SecretHash: hash, ExpiresTick: 1000, Role: uint32(store.RoleReplica)}}},
		{Op: &storepb.Command_ConsumeInvite{ConsumeInvite: &storepb.ConsumeInvite{SecretHash: hash, Server: record.Id, Record: record}}},
	} {
		c.Version, c.Incarnation, c.Seq, c.Lowest = store.FormatRoles, make([]byte, 16), uint64(i+1), 1
		raw, err := proto.Marshal(c)
		if err != nil {
			n.c.t.Fatal(err)
		}
		n.c.append(raw, 1)
	}
	n.c.setVoters([]store.ServerID{"n1", "n2"}, n.id)
}

func (c *offsiteCluster) point(on *testNode) RecoveryPoint {
	c.t.Helper()
	p, err := on.RecoveryPoint(c.far.id)
	if err != nil {
		c.t.Fatal(err)
	}
	return p
}

// expectAge requires on every node an age from least to two seconds more.
func (c *offsiteCluster) expectAge(least time.Duration, when string) {
	c.t.Helper()
	for _, n := range c.nodes {
		if p := c.point(n); p.Copying || p.Age < least || p.Age > least+2*time.Second {
			c.t.Errorf("%s: %s reports %+v, want an age of %v", when, n.id, p, least)
		}
	}
}

// expungeAndSweep deletes all mail permanently, and sweeps after a time of the replicated clock.
func (c *offsiteCluster) expungeAndSweep(after time.Duration) {
	c.t.Helper()
	c.s1.expunge(c.user)
	for range 16 { // the undelete window
		c.s1.tickBy(24 * time.Hour)
	}
	c.sweepAfter(after)
}

func (c *offsiteCluster) sweepAfter(d time.Duration) {
	c.t.Helper()
	c.s1.tickBy(d)
	if err := c.s1.sweep(c.t.Context()); err != nil {
		c.t.Fatal(err)
	}
}

func TestR1IdleClusterIsCurrentWithoutLogEntries(t *testing.T) {
	withReplica(t, func(t *testing.T, c *offsiteCluster) {
		index := c.s1.machine.Position().Index
		elapse(time.Hour)
		c.expectAge(0, "idle")
		if now := c.s1.machine.Position().Index; now != index || c.point(c.s2).Index != index {
			t.Errorf("the log grew from entry %d to %d; the recovery point is %+v", index, now, c.point(c.s2))
		}
		if _, err := c.s1.RecoveryPoint(c.s2.id); !errors.Is(err, store.ErrNotFound) {
			t.Errorf("the recovery point of a store node: %v", err)
		}
	})
}

func TestR1AgesWhileTheLinkIsDownDespiteSkewedClocks(t *testing.T) {
	withReplica(t, func(t *testing.T, c *offsiteCluster) {
		c.far.setDown(true)
		id := c.s1.mustAdd(c.user, message(largeSize))
		elapse(10 * time.Minute)
		c.expectAge(10*time.Minute, "link down")
		c.far.setDown(false)
		elapse(5 * time.Second)
		c.expectAge(0, "link up")
		c.far.expectBodies(true, []store.BodyID{id}, "link up")
	})
}

func TestR1EntryWithoutItsBodyDoesNotCount(t *testing.T) {
	withReplica(t, func(t *testing.T, c *offsiteCluster) {
		c.far.free.Store(0)
		before := c.s1.machine.Position().Index
		c.s1.mustAdd(c.user, message(largeSize))
		elapse(time.Minute)
		c.expectAge(time.Minute, "disk full")
		if p, applied := c.point(c.s1), c.far.machine.Position().Index; p.Index != before || applied == before {
			t.Errorf("the replica has applied entry %d and reports %+v, want entry %d", applied, p, before)
		}
		c.far.free.Store(1 << 40)
		elapse(maxPullWait + 2*time.Second)
		c.expectAge(0, "disk has room")
	})
}

func TestR1NodeThatMissedTheReplicaAsksTheOthers(t *testing.T) {
	withReplica(t, func(t *testing.T, c *offsiteCluster) {
		c.far.setDown(true)
		c.s2.points.update(c.far.id, func(k *knownPoint) { *k = knownPoint{} })
		elapse(time.Minute)
		c.expectAge(time.Minute, "link down")
	})
}

func TestR1IsReadFromTheDataDirectory(t *testing.T) {
	withReplica(t, func(t *testing.T, c *offsiteCluster) {
		c.s1.mustAdd(c.user, message(largeSize))
		elapse(2 * time.Second)
		c.far.setDown(true)
		// The replica's clock is ahead of the reader's, as if it had been set back since.
		p, err := ReadRecoveryPoint(c.far.cfg.DataDir)
		if err != nil || p.Copying || p.Index != c.s1.machine.Position().Index || p.Time.After(time.Now()) {
			t.Errorf("read %+v, %v", p, err)
		}
		if p, err := ReadRecoveryPoint(c.s1.cfg.DataDir); err != nil || !p.Copying {
			t.Errorf("a store node's directory: %+v, %v", p, err)
		}
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, pointsFile), []byte("{"), 0o600); err != nil {
			t.Fatal(err)
		}
		if p, err := ReadRecoveryPoint(dir); err == nil || !p.Copying {
			t.Errorf("a damaged file: %+v, %v", p, err)
		}
	})
}

func TestR1LoadedTimeDoesNotReplaceAMeasuredOne(t *testing.T) {
	now := time.Now()
	k := knownPoint{RecoveryPoint{Index: 7, Time: now.Add(-time.Hour)}, true}
	if k.merge(pointReport{Index: 7, Age: time.Second}, now); k.at(now).Age != time.Hour {
		t.Errorf("a replica that restarted with its clock set back changed the age to %v", k.at(now).Age)
	}
}

func TestR1BodyThatIsLostEverywhereDoesNotBlock(t *testing.T) {
	withReplica(t, func(t *testing.T, c *offsiteCluster) {
		c.far.setDown(true)
		lost, next := c.s1.mustAdd(c.user, message(largeSize)), c.s1.mustAdd(c.user, message(largeSize))
		elapse(time.Second)
		if err := errors.Join(c.s1.blobs.Delete(lost), c.s2.blobs.Delete(lost)); err != nil {
			t.Fatal(err)
		}
		c.far.setDown(false)
		elapse(time.Minute)
		c.far.expectBodies(true, []store.BodyID{next}, "after a body that nobody has")
		c.expectAge(time.Minute+time.Second, "the loss is not recorded")
		c.s1.Suspect(lost)
		c.s2.Suspect(lost)
		elapse(time.Minute)
		c.expectAge(0, "the loss is recorded")
	})
}

func TestR2GarbageCollectionWaitsForAReplicaUpToABound(t *testing.T) {
	withReplica(t, func(t *testing.T, c *offsiteCluster) {
		c.far.setDown(true)
		id := c.s1.mustAdd(c.user, message(largeSize))
		c.s1.points.update(c.far.id, func(k *knownPoint) { k.Time = k.Time.Add(-30 * 24 * time.Hour) })
		c.s1.expunge(c.user)
		var ticked time.Duration
		for ; c.s1.known(id) == nil && ticked < 30*24*time.Hour; ticked += time.Hour {
			c.sweepAfter(time.Hour)
		}
		const undelete = 14 * 24 * time.Hour
		if delay := ticked - undelete; delay < maxSweepDelay || delay > maxSweepDelay+3*time.Hour {
			t.Errorf("the body was swept %v after the undelete window, want %v", delay, maxSweepDelay)
		}
		c.far.setDown(false)
		elapse(5 * time.Second)
		c.expectAge(0, "after the sweep of a body that the replica never got")
	})
}

func TestB1ReplicaDoesNotCountAsACopy(t *testing.T) {
	withReplica(t, func(t *testing.T, c *offsiteCluster) {
		c.s2.down.Store(true)
		if _, _, err := c.s1.add(t.Context(), c.user, message(largeSize)); !errors.Is(err, store.ErrUnavailable) {
			t.Errorf("with one of two voters and the replica: %v", err)
		}
		if n := c.far.puts.Load(); n != 0 {
			t.Errorf("%d streams were opened to the replica", n)
		}
	})
}

func TestB3ReplicaIsAskedForABodyOnlyAsALastResort(t *testing.T) {
	withReplica(t, func(t *testing.T, c *offsiteCluster) {
		raw := message(largeSize)
		id := c.s1.mustAdd(c.user, raw)
		elapse(5 * time.Second)
		lose := func(nodes ...*testNode) {
			for _, n := range nodes {
				if err := n.blobs.Delete(id); err != nil {
					t.Fatal(err)
				}
			}
			if got, err := c.s1.read(id); err != nil || !bytes.Equal(got, raw) {
				t.Fatalf("read the body: %v", err)
			}
			elapse(5 * time.Second)
		}
		for range 10 {
			lose(c.s1)
		}
		if n := c.far.puts.Load(); n != 0 {
			t.Errorf("%d streams were opened to the replica, although a store node has the body", n)
		}
		lose(c.s1, c.s2)
	})
}

func TestB7ReplicaDeletesSweptAndUnreferencedBodies(t *testing.T) {
	withReplica(t, func(t *testing.T, c *offsiteCluster) {
		id := c.s1.mustAdd(c.user, message(largeSize))
		elapse(5 * time.Second)
		encoded, size, err := c.far.blobs.OpenEncoded(id)
		if err != nil {
			t.Fatal(err)
		}
		defer encoded.Close()
		c.expungeAndSweep(time.Hour)
		elapse(5 * time.Second)
		c.far.expectBodies(false, []store.BodyID{id}, "swept")

		// A seed brings bodies whose sweep the replica never sees, and so does a snapshot.
		err = errors.Join(c.far.blobs.Put(t.Context(), id, 1, encoded, size, true), c.s1.advanceEpoch(t.Context()), c.s1.advanceEpoch(t.Context()))
		c.everywhere()
		c.far.points.update(c.far.id, func(k *knownPoint) { k.Contact = time.Time{} })
		c.far.noLog.Store(true)
		err = errors.Join(err, c.far.reconcile(t.Context()))
		c.far.expectBodies(true, []store.BodyID{id}, "after a start, before the log has caught up")
		c.far.noLog.Store(false)
		elapse(time.Second)
		if err = errors.Join(err, c.far.reconcile(t.Context())); err != nil {
			t.Fatal(err)
		}
		c.far.expectBodies(false, []store.BodyID{id}, "unreferenced")
	})
}

func TestB8HoldOnAReplicaKeepsSweptBodies(t *testing.T) {
	withReplica(t, func(t *testing.T, c *offsiteCluster) {
		ids, hold := []store.BodyID{c.s1.mustAdd(c.user, message(largeSize))}, [16]byte{1}
		elapse(5 * time.Second)
		if err := c.far.HoldBodies(hold, time.Minute, false); err != nil {
			t.Fatal(err)
		}
		c.expungeAndSweep(time.Hour)
		err := errors.Join(c.s1.advanceEpoch(t.Context()), c.s1.advanceEpoch(t.Context()))
		elapse(5 * time.Second)
		if err = errors.Join(err, c.far.reconcile(t.Context()), c.far.HoldBodies(hold, time.Minute, true)); err != nil {
			t.Fatal(err)
		}
		c.s1.expectBodies(false, ids, "held on the replica")
		c.far.expectBodies(true, ids, "held")
		elapse(time.Minute)
		if err := errors.Join(c.far.HoldBodies(hold, time.Minute, true), c.far.HoldBodies(hold, 0, false)); !errors.Is(err, store.ErrNotFound) {
			t.Errorf("renewing a lapsed hold: %v", err)
		}
		elapse(time.Second)
		c.far.expectBodies(false, ids, "released")
	})
}

func TestB8ReplicaNamesBodiesThatNeverArrivedOnlyWithoutTheMainSite(t *testing.T) {
	withReplica(t, func(t *testing.T, c *offsiteCluster) {
		c.far.free.Store(0)
		id := c.s1.mustAdd(c.user, message(largeSize))
		c.everywhere()
		if ids, err := c.far.UnavailableBodies(t.Context(), 10); err != nil || len(ids) > 0 {
			t.Errorf("with the main site: %v, %v", ids, err)
		}
		c.far.setDown(true)
		if ids, err := c.far.UnavailableBodies(t.Context(), 10); err != nil || !slices.Equal(ids, []store.BodyID{id}) {
			t.Errorf("without the main site: %v, %v", ids, err)
		}
		if ids, err := c.far.UnavailableAmong(t.Context(), slices.Values([]store.BodyID{{1}, id}), 10); err != nil || !slices.Equal(ids, []store.BodyID{id}) {
			t.Errorf("among a deleted body and the absent one: %v, %v", ids, err)
		}
		if ids, err := c.far.UnavailableAmong(t.Context(), slices.Values([]store.BodyID{{1}}), 10); err != nil || len(ids) > 0 {
			t.Errorf("among other bodies: %v, %v", ids, err)
		}
	})
}

func TestB9ReplicaFetchesACorruptBodyAgain(t *testing.T) {
	withReplica(t, func(t *testing.T, c *offsiteCluster) {
		id := c.s1.mustAdd(c.user, message(largeSize))
		elapse(5 * time.Second)
		c.far.free.Store(0)
		if err := errors.Join(c.far.blobs.Damage(id), c.s1.blobs.Damage(id), c.far.scrub(t.Context())); err != nil {
			t.Fatal(err)
		}
		elapse(time.Minute)
		if p := c.point(c.s2); p.Damaged != 1 || p.Age < time.Minute {
			t.Errorf("with a corrupt body: %+v", p)
		}
		c.far.free.Store(1 << 40)
		elapse(maxPullWait + 2*time.Second)
		if p, err := c.point(c.s2), c.far.blobs.Verify(id); err != nil || p.Damaged != 0 {
			t.Errorf("after the repair: %+v, %v", p, err)
		}
		c.expectAge(0, "repaired")
	})
}
