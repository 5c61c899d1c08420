package life

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/cluster/clustertest"
	"github.com/quorumail/quorumail/jepsen/db"
)

func TestUpgradeFromLatestRelease(t *testing.T) {
	clustertest.OnlyLong(t, "builds the latest release")
	upgradeFrom(t, clustertest.OldRelease(t, ""))
}

// TestUpgradeFromHistory starts from the first release, which has format 2. QUORUMAIL_UPGRADE_FROM
// names another release or commit of an older format.
func TestUpgradeFromHistory(t *testing.T) {
	from := os.Getenv("QUORUMAIL_UPGRADE_FROM")
	if from == "" {
		clustertest.OnlyLong(t, "builds the first release")
	}
	upgradeFrom(t, clustertest.OldRelease(t, cmp.Or(from, "0.1.0")))
}

// upgradeFrom upgrades a cluster of the binary old under load, rolls one node back, and finishes.
func upgradeFrom(t *testing.T, old string) {
	r := newRig(t, db.Config{Founder: old, Bin: buildToday(t)})
	n1, n2, n3 := r.Nodes()[0], r.Nodes()[1], r.Nodes()[2]
	var from string // the old version
	r.step("the old version founds a cluster", func(ctx context.Context) {
		must(t, r.Setup(ctx))
		r.await(ctx, func() error { return n1.Admin().AddDomain(ctx, domain) })
		status, err := n1.Status(ctx)
		must(t, err)
		if from = status.Version; from == "" || strings.HasSuffix(from, thisVersion) {
			t.Fatalf("the old binary has the version %q", from)
		}
	})
	r.step("2,000 messages", r.fill)
	r.step("people begin to work", r.startWork)
	r.step("one node is new", func(ctx context.Context) {
		r.roll(ctx, n2, r.Bin(), thisVersion)
		r.refused(ctx, n2, "n3 is not running the new version", "upgrade", "finish")
	})
	r.step("all are new", func(ctx context.Context) {
		r.roll(ctx, n1, r.Bin(), thisVersion)
		r.roll(ctx, n3, r.Bin(), thisVersion)
		r.awaitUnfinished(ctx, n3, "ready_to_finish")
	})
	r.step("one goes back", func(ctx context.Context) {
		r.roll(ctx, n2, old, from)
		r.refused(ctx, n1, "n2 is not running the new version", "upgrade", "finish")
		r.awaitUnfinished(ctx, n1, "mixed")
		r.same(n2, r.filled, r.read(ctx, n2, r.resting))
	})
	r.step("and forth, finish", func(ctx context.Context) {
		r.roll(ctx, n2, r.Bin(), thisVersion)
		must(t, r.FinishUpgrade(ctx))
	})
	r.step("the old program stops, and harms nothing", func(ctx context.Context) {
		must(t, n3.Stop(ctx))
		n3.SetBin(old)
		r.refused(ctx, n3, "version", "serve")
		// The node is down, so it cannot be drained first.
		must(t, n3.Upgrade(ctx, r.Bin()))
		must(t, n3.WaitReady(ctx))
		r.workWith(ctx, n3, thisVersion)
	})
	r.step("every mailbox at every node", func(ctx context.Context) { r.settle(ctx) })
}

// roll gives a node a program, and lets people work with that mix of versions.
func (r *rig) roll(ctx context.Context, n *db.Node, bin, version string) {
	r.t.Helper()
	must(r.t, n.Roll(ctx, bin))
	r.workWith(ctx, n, version)
}

// workWith checks that a node runs a build, and lets clients work. Binaries since 0.3.0 put the
// release number before the name of the build.
func (r *rig) workWith(ctx context.Context, n *db.Node, version string) {
	r.t.Helper()
	if s, err := n.Status(ctx); err != nil || s.Version != version && !strings.HasSuffix(s.Version, "+"+version) {
		r.t.Fatalf("%s runs %q, want %q (%v)", n.Name(), s.Version, version, err)
	}
	r.letWork(ctx)
}

func (r *rig) awaitUnfinished(ctx context.Context, n *db.Node, state string) {
	r.t.Helper()
	r.await(ctx, func() error {
		var u db.UpgradeState
		must(r.t, n.Insist(ctx, &u, "upgrade", "check"))
		if !u.CanGoBack || u.ClusterVersion >= u.ProgramVersion {
			r.t.Fatalf("nobody has finished the upgrade, and it says %+v", u)
		}
		if u.State != state {
			return fmt.Errorf("the upgrade is %s, want %s", u.State, state)
		}
		return nil
	})
}
