package main

import (
	"encoding/json"
	"os"
	"slices"
	"syscall"
	"testing"

	"github.com/quorumail/quorumail/cluster/clustertest"
	"github.com/quorumail/quorumail/ops/admin"
)

// startWitnessCluster starts two store nodes and a witness, and what further flags of "dev" add.
func startWitnessCluster(t *testing.T, also string, flags ...string) *devCluster {
	t.Helper()
	return startShapedCluster(t, 2, also, append(flags, "--witness")...)
}

// startShapedCluster founds a cluster of store nodes, with further flags of "dev".
func startShapedCluster(t *testing.T, nodes int, also string, flags ...string) *devCluster {
	t.Helper()
	clustertest.OnlyLong(t, "starts a cluster")
	bin, err := binary()
	if err != nil {
		t.Fatal(err)
	}
	return startShapedClusterOf(t, bin, nodes, also, flags...)
}

// startShapedClusterOf is startShapedCluster for the given binary.
func startShapedClusterOf(t *testing.T, bin string, nodes int, also string, flags ...string) *devCluster {
	t.Helper()
	besideOthers(t)
	c := &devCluster{t: t, also: also, flags: flags}
	for {
		ports, first, err := reservePorts()
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = ports.Close() })
		c.dir = t.TempDir()
		if err := planPorts(c.dir, first, nodes, flags...); err != nil {
			t.Fatal(err)
		}
		if err = c.start(bin, nodes, 0); err == nil {
			break
		} else if !portTaken(err) {
			t.Fatal(err)
		}
	}
	t.Cleanup(c.discard)
	if err := c.setFoundedSettings(); err != nil {
		t.Fatal(err)
	}
	return c
}

// memberRoles returns "name role" for each member, as node i sees it.
func (c *devCluster) memberRoles(i int) (roles []string) {
	c.t.Helper()
	var list admin.Nodes
	if err := c.admin(i, "node.list", admin.Empty{}, &list); err != nil {
		c.t.Fatal(err)
	}
	for _, n := range list.Nodes {
		roles = append(roles, n.Name+" "+n.Role)
	}
	return roles
}

func TestDrainAndReplaceWithAWitnessAndAReplica(t *testing.T) {
	c := startWitnessCluster(t, "", "--replica")
	for i, role := range []string{"store", "store", "witness", "replica"} {
		if n := c.Nodes[i]; n.Role != role || (n.SMTP != "") != (role == "store") || !c.readyz(i) {
			t.Errorf("want a ready %s: %+v", role, n)
		}
	}
	mentions(t, c.fails(0, "invite", "--witness", "--replica"), "only one of")
	mentions(t, c.fails(0, "node", "remove", "n2"), "only one store node would hold all mail", "--force")
	c.fill(t, 0, 8)
	want := fetchAll(t, login(t, c.Nodes[0].IMAP, c.Accounts[0]))

	first := c.leader()
	c.command(2, "drain", c.Nodes[first].Name)
	if now := c.leader(); now != 1-first {
		t.Errorf("%s leads after the drain of %s", c.Nodes[now].Name, c.Nodes[first].Name)
	}
	mentions(t, c.fails(2, "drain"), "quorum would be lost")
	c.command(first, "undrain")
	c.command(2, "drain")
	mentions(t, c.command(2, "undrain"), "back in service as a witness")

	replace := func(old string, by *lone) {
		var r admin.Replacement
		if err := json.Unmarshal([]byte(c.command(0, "node", "replace", old, "--no-wait", "--json")), &r); err != nil {
			t.Fatal(err)
		}
		by.start("--join", r.Token)
		mentions(t, c.command(0, "node", "replace", old), "has replaced")
	}
	c.takeDown(1, syscall.SIGKILL)
	wiped := c.loneNode(1)
	if err := os.RemoveAll(wiped.dir); err != nil {
		t.Fatal(err)
	}
	replace("n2", wiped)
	replace("n3", c.newLone("w"))
	replace("n4", c.newLone("r"))
	if got := c.memberRoles(0); !slices.Equal(got, []string{"n1 store", "n2 store", "r replica", "w witness"}) {
		t.Errorf("members: %v", got)
	}
	c.takeDown(0, syscall.SIGKILL)
	c.until("n2 leads", func() bool { st, ok := c.statusOf(1); return ok && st.State == "leader" && st.Ready })
	equalMessages(t, fetchAll(t, login(t, c.Nodes[1].IMAP, c.Accounts[0])), want)
	mentions(t, c.fails(1, "node", "remove", "n2"), "store node")
}
