package replica

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

func (n *testNode) mustPropose(c *storepb.Command) {
	n.c.t.Helper()
	if _, err := n.Propose(n.c.t.Context(), func(into *storepb.Command) { into.Op = c.Op }); err != nil {
		n.c.t.Fatal(err)
	}
}

func (n *testNode) useUndeleteFormat() {
	n.mustPropose(&storepb.Command{Op: &storepb.Command_RaiseVersion{RaiseVersion: &storepb.RaiseVersion{Version: store.FormatUndelete}}})
	n.c.everywhere()
}

// purgeFirst permanently deletes the message with UID 1, which was the account's first deletion.
func (n *testNode) purgeFirst(account store.AccountID) {
	op := &storepb.PurgeDeleted{Account: uint64(account), Parts: []*storepb.DeletionPart{{Deletion: 1, Uids: []uint32{1}}}}
	n.mustPropose(&storepb.Command{Op: &storepb.Command_PurgeDeleted{PurgeDeleted: op}})
}

func (n *testNode) holdSweeps(d time.Duration) {
	op := &storepb.HoldSweeps{Id: make([]byte, 16), ForMs: uint64(d.Milliseconds())}
	n.mustPropose(&storepb.Command{Op: &storepb.Command_HoldSweeps{HoldSweeps: op}})
}

func (n *testNode) bodyUsage() state.BodyUsage {
	v := n.View()
	defer v.Close()
	u, err := v.BodyUsage(n.c.t.Context())
	if err != nil {
		n.c.t.Fatal(err)
	}
	return u
}

func (c *testCluster) waitGone(id store.BodyID) {
	c.t.Helper()
	for _, n := range c.nodes {
		c.wait("the deletion at "+string(n.id), func() bool { return !n.has(id) })
	}
}

func fastReclaim(c *Config) { c.Intervals.Reclaim = 5 * time.Millisecond }

// The periodic sweep and compaction never run in these tests.
func TestPurgeFreesBodiesAfterTheShortGraceAndTheBackup(t *testing.T) {
	c := newTestCluster(t, fastReclaim)
	account, n := c.account(), c.nodes[0]
	n.useUndeleteFormat()
	purged, kept := n.mustAdd(account, message(30_000)), n.mustAdd(account, message(60_000))
	n.expunge(account)
	live := n.mustAdd(account, message(90_000))
	n.tickBy(time.Minute)
	n.purgeFirst(account)
	if u := n.bodyUsage(); u.Unreferenced/1000 != 30 || u.Deleted/1000 != 60 || u.Mailboxes/1000 != 90 {
		t.Errorf("usage: %+v", u)
	}

	n.tickBy(10 * time.Second) // it may have come a moment after the purge
	if o, err := n.sweepUrgently(t.Context(), 1<<62); err != nil || !o.Grace || n.known(purged) != nil {
		t.Fatalf("within the grace period: %+v, %v, %v", o, err, n.known(purged))
	}
	n.holdSweeps(time.Hour)
	n.tickBy(10 * time.Second)
	if o, err := c.nodes[1].FreeSpace(t.Context()); err != nil || o != (Obstacles{Backup: true}) || n.known(purged) != nil {
		t.Fatalf("during a backup: %+v, %v, %v", o, err, n.known(purged))
	}
	n.holdSweeps(0)
	c.waitGone(purged)
	for _, p := range c.nodes {
		if o, err := p.FreeSpace(t.Context()); err != nil || o != (Obstacles{}) {
			t.Errorf("%s: %+v, %v", p.id, o, err)
		}
		for _, id := range []store.BodyID{kept, live} {
			if _, err := p.read(id); err != nil {
				t.Errorf("%s: %v", p.id, err)
			}
		}
	}
}

func TestPurgeAloneFreesBodies(t *testing.T) {
	c := newTestCluster(t, fastReclaim)
	account, n := c.account(), c.nodes[0]
	n.useUndeleteFormat()
	id := n.mustAdd(account, message(30_000))
	n.expunge(account)
	n.purgeFirst(account)
	n.tickBy(20 * time.Second)
	c.waitGone(id)
}

func TestLowFollowerSweepsButKeepsTheOldUndeleteWindow(t *testing.T) {
	c := newTestCluster(t, fastReclaim)
	account, n, follower := c.account(), c.nodes[0], c.nodes[2]
	id := n.mustAdd(account, message(30_000))
	n.expunge(account)
	n.tickBy(20 * time.Second)
	follower.free.Store(1 << 20)
	if o, err := n.sweepUrgently(t.Context(), 1<<62); err != nil || !o.OldFormat || n.known(id) != nil {
		t.Fatalf("before the undelete format: %+v, %v, %v", o, err, n.known(id))
	}
	n.useUndeleteFormat()
	c.waitGone(id)
}

func TestDiskGateNamesTheThresholdThatApplies(t *testing.T) {
	g := diskGate{minFree: 1024 << 20}
	for _, step := range []struct {
		second, freeMiB int64
		refusal         string
	}{
		{0, 1024, ""},
		{1, 1023, "1023 MiB free, 1056 MiB needed"},
		{2, 1055, "1055 MiB free, 1056 MiB needed"},
		{3, 1056, ""},
		{4, 1030, ""},
		{5, 1000, "1000 MiB free, 1056 MiB needed"},
		{24, 1030, "1030 MiB free, 1056 MiB needed"},
		{25, 1030, ""}, // a small disk never reaches the margin
	} {
		err := g.observe(step.freeMiB<<20, time.Unix(step.second, 0))
		if errors.Is(err, store.ErrNoSpace) != (step.refusal != "") || err != nil && !strings.HasPrefix(err.Error(), step.refusal) {
			t.Errorf("%+v: %v", step, err)
		}
	}
}
