package main

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/ops/admin"
)

// move gives a node that does not run other addresses, as in another network, and returns where the others reach it then.
func (l *lone) move() string {
	l.t.Helper()
	raw, err := os.ReadFile(l.config)
	if err != nil {
		l.t.Fatal(err)
	}
	moved := regexp.MustCompile(`127\.0\.0\.1:\d+`).ReplaceAllStringFunc(string(raw), portMap(l.t))
	if err := os.WriteFile(l.config, []byte(moved), 0o600); err != nil {
		l.t.Fatal(err)
	}
	return regexp.MustCompile(`advertise = "([^"]+)"`).FindStringSubmatch(moved)[1]
}

func TestThirdNodeThatMovedComesBack(t *testing.T) {
	c := startCluster(t, 2, 0)
	n := c.newLone("n3")
	n.start("--join", c.command(0, "invite"))
	c.until("it votes", func() bool { voter, alive, ready, _ := c.member(0, "n3"); return voter && alive && ready })
	n.kill()
	c.until("status says why it is not reached", func() bool {
		st, _ := c.statusOf(0)
		for _, m := range st.Members {
			if m.Name == "n3" {
				return m.Unreachable == m.Address+": refused"
			}
		}
		return false
	})
	address := n.move()
	n.start()
	c.until("the membership has its new address, and it can take mail", func() bool {
		st, _ := c.statusOf(0)
		for _, m := range st.Members {
			if m.Name == "n3" && m.Address == address && m.Alive && m.Ready && m.Unreachable == "" {
				return true
			}
		}
		return false
	})
}

// All nodes are in another network, and nobody knows where the others are: one is told.
func TestAllNodesMoveAtOnce(t *testing.T) {
	c := startCluster(t, 3, 1)
	nodes := make([]*lone, 3)
	for i := range nodes {
		name := c.Nodes[i].Name
		nodes[i] = &lone{t: t, bin: c.Bin, config: c.configOf(i), dir: filepath.Join(c.dir, name, "data")}
		t.Cleanup(nodes[i].kill)
	}
	c.stop()
	addresses := make([]string, 3)
	for i, n := range nodes {
		addresses[i] = n.move()
	}
	for _, n := range nodes {
		n.start()
	}
	ask := func(i int, args ...string) string {
		r := nodes[i].cli(args...)
		if r.exit != 0 && (args[0] != "status" || r.stdout == "") {
			return fmt.Sprint("exit status ", r.exit)
		}
		return r.stdout
	}
	c.until("the first node answers administrators", func() bool { return strings.Contains(ask(0, "status"), "not ready") })
	for i := 1; i < 3; i++ {
		name := c.Nodes[i].Name
		c.until("the first node reaches "+name, func() bool {
			var a admin.NodeAddress
			out := ask(0, "node", "address", name, addresses[i], "--json")
			return json.Unmarshal([]byte(out), &a) == nil && a.Name == name && a.Addresses[0] == addresses[i] && a.Unreachable == ""
		})
	}
	for i := range nodes {
		c.until("all know where all are", func() bool {
			var st admin.Status
			if json.Unmarshal([]byte(ask(i, "status", "--json")), &st) != nil || !st.Ready || len(st.Members) != 3 {
				return false
			}
			for k, n := range c.Nodes {
				for _, m := range st.Members {
					if m.Name == n.Name && (m.Address != addresses[k] || m.Unreachable != "") {
						return false
					}
				}
			}
			return true
		})
	}
	if out := ask(0, "node", "address", "n2", "0.0.0.0:1"); !strings.Contains(out, "exit status 1") {
		t.Errorf("an address that nobody reaches: %s", out)
	}
	if out := ask(0, "node", "address", "nobody"); !strings.Contains(out, "exit status 1") {
		t.Errorf("a node that is none: %s", out)
	}
}
