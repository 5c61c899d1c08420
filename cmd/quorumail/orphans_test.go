package main

import (
	"slices"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/cluster/clustertest"
	"github.com/quorumail/quorumail/ops/admin"
)

func TestUpgradeListsAndDeletesOrphans(t *testing.T) {
	clustertest.OnlyLong(t, "builds release 0.3.0")
	t.Parallel()
	bin, err := binary()
	if err != nil {
		t.Fatal(err)
	}
	n := newUpgradedNode(t, clustertest.OldRelease(t, "0.3.0"), t.TempDir())
	n.start("--init")
	t.Cleanup(n.kill)
	n.ready()
	run := func(commands string) (out string) {
		t.Helper()
		for command := range strings.SplitSeq(commands, ";") {
			out += commandLine{t, n.config()}.good("", strings.Fields(command)...)
		}
		return out
	}
	setPolicies := func(scope string) {
		run(strings.ReplaceAll("retention set @ --folder trash --days 7 --yes; signature set @ --text Old; restriction set @ --protocols imap; account 2fa require @", "@", scope))
	}
	expect := func(code, owner string, want int) {
		t.Helper()
		var got []string
		for _, c := range as[admin.Upgrade](t, run("upgrade check --json")).Changes {
			if c.Code == code {
				got = c.Affected
			}
		}
		if len(got) != want || slices.ContainsFunc(got, func(name string) bool { return !strings.HasSuffix(name, owner) }) {
			t.Errorf("%s affects %q, want %d records of %s", code, got, want, owner)
		}
	}
	const addGroup, list = "group add team@kept.test x@far.test", "retention list; signature list; restriction list; account 2fa requirements"
	run("domain add gone.test; domain add kept.test; domain remove kept.test --yes; domain add kept.test;" + addGroup)
	for _, scope := range []string{"gone.test", "kept.test", "team@kept.test"} {
		setPolicies(scope)
	}
	run("domain remove gone.test --yes; group remove team@kept.test --yes;" + addGroup)
	expect("orphaned-records", "gone.test", 4)

	n.stop()
	n.rig.bin = bin
	n.start()
	n.ready()
	await(t, "the node to register the new version", func() bool { return as[admin.Upgrade](t, run("upgrade check --json")).State == admin.UpgradeReady })
	expect("orphaned-records", "gone.test", 4)
	expect("inherited-policies", "team@kept.test", 4)
	if out := run("upgrade finish;" + list); strings.Contains(out, "gone.test") || strings.Count(out, "kept.test") != 8 {
		t.Errorf("after the upgrade:\n%s", out)
	}
	run("restriction set kept.test --exempt team@kept.test; group remove team@kept.test --yes;" + addGroup)
	if out := run(list + "; restriction list --json"); strings.Contains(out, "team@") {
		t.Errorf("the new group has inherited:\n%s", out)
	}
}
