package main

import (
	"encoding/json"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/quorumail/quorumail/ops/health"
)

// screenOf returns what "status --json" prints on node i, whatever its exit status.
func (c *devCluster) screenOf(i int) (s statusScreen) {
	c.t.Helper()
	out := []byte(c.cli(i, "status", "--json").stdout)
	if err := json.Unmarshal(out, &s); err != nil {
		c.t.Fatalf("status on %s: %v\n%s", c.Nodes[i].Name, err, out)
	}
	return s
}

func (s statusScreen) has(code string) bool {
	return slices.ContainsFunc(s.Health.Findings, func(f health.Finding) bool { return f.Code == code })
}

func TestStatusAndToolsWithAWitnessAndAReplica(t *testing.T) {
	const witness, replica = 2, 3
	c := startWitnessCluster(t, "", "--replica")
	c.fill(t, 0, 8)
	for i, n := range c.Nodes {
		c.until(n.Name+" finds no problem", func() bool {
			s := c.screenOf(i)
			return s.Role == n.Role && s.Health.Verdict.MayFail == 1 && len(health.Problems(s.Health.Findings)) == 0
		})
	}
	mentions(t, c.command(0, "status"), "witness n3: with one store node down, its disk would last", "replica n4: recovery point: ")
	plan := c.command(witness, "dns", "example.test")
	if plan != c.command(0, "dns", "example.test") || strings.Contains(plan, "n3.") || strings.Contains(plan, "n4.") {
		t.Errorf("the DNS plan on the witness:\n%s", plan)
	}
	mentions(t, c.fails(witness, "backup", filepath.Join(t.TempDir(), "backup")), "run the command on a store node (n1, n2)")

	front := c.newFront("f1")
	front.start("--join", c.command(witness, "invite", "--frontend"))
	front.reaches(2)
	if stores := front.status().Stores; len(stores) != 2 {
		t.Errorf("the front end's store nodes: %+v", stores)
	}

	c.command(0, "set", "health.recovery_point", "2s")
	c.takeDown(replica, syscall.SIGSTOP)
	c.until("the replica is behind", func() bool { return c.screenOf(0).has("replica.behind") })
	mentions(t, c.command(0, "status"), "can tolerate 1 node failure")
	mentions(t, c.command(0, "verify"), "Every message is accounted for")
	mentions(t, c.command(0, "admin", "state-hash", "--all"), "not compared", "all nodes of the main site have the same state")
	mentions(t, c.command(0, "space"), "Mail held by the witness", "n4 is not shown")
	c.signal(replica, syscall.SIGCONT)
	c.until("the replica has caught up", func() bool { return !c.screenOf(0).has("replica.behind") })

	c.takeDown(1, syscall.SIGKILL)
	c.until("old mail has one copy", func() bool { s := c.screenOf(0); return s.has("bodies.one-copy") && s.Health.SingleCopy >= 8 })
	mentions(t, c.fails(1, "recover", "--yes"), "the witness n3 is running")

	c.takeDown(0, syscall.SIGKILL)
	c.takeDown(witness, syscall.SIGKILL)
	mentions(t, c.fails(witness, "recover", "--yes"), "n3 is a witness")
	c.until("the replica reports the loss of the main site", func() bool {
		s := c.screenOf(replica)
		return s.has(health.CodeNoMajority) && s.RecoveryPointSeconds != nil && *s.RecoveryPointSeconds > 2
	})
}
