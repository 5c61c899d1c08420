package main

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/ops/health"
)

// The command runs on the node that the drill stops, in a site whose policy would stop other mail.
func TestDrillOnTheLeader(t *testing.T) {
	c := startCluster(t, 3, 0)
	leader := c.leader()
	cli := c.at(t, leader)
	cli.good("", "set", "smtp.rate_per_address", "1")
	cli.good("", "domain", "set", "example.test", "--catch-all", c.Accounts[0].Address)
	target := filepath.Join(t.TempDir(), "backups")
	cli.good("", "backup", "target", target)
	cli.good("", "backup", "now")
	// The drill is to sample a backup with a delta. A node that began tracking late first writes a base.
	await(t, "a backup with a delta", func() bool {
		cli.good("", "backup", "now")
		deltas, _ := filepath.Glob(filepath.Join(target, "deltas", "*"))
		return len(deltas) > 0
	})
	accounts := cli.good("", "account", "list")
	cli.bad(exitUsage, "add --yes", "", "drill")

	d := as[health.Drill](t, cli.good("", "drill", "--yes", "--restore", "--json"))
	if d.Result != health.DrillPassed || d.Leader != c.Nodes[leader].Name || d.NewLeader == "" || d.PauseMs == 0 || d.Backup == nil || d.Backup.Compared == 0 {
		t.Errorf("%+v, backup %+v", d, d.Backup)
	}
	if after := cli.good("", "account", "list"); after != accounts {
		t.Errorf("the accounts were\n%s\nand are\n%s", accounts, after)
	}
	for want, args := range map[string][]string{"ago, passed (pause": {"status"}, "Failover drill of": {"alert", "weekly"}, "drill.start": {"audit"}} {
		if out := cli.good("", args...); !strings.Contains(out, want) {
			t.Errorf("%v lacks %q:\n%s", args, want, out)
		}
	}
	c.check()

	other := (leader + 1) % len(c.Nodes)
	c.command(leader, "drain", c.Nodes[other].Name)
	cli.bad(exitFailed, c.Nodes[other].Name+" is drained", "", "drill", "--yes")
}
