package ui_test

import (
	"encoding/json"
	"os/exec"
	"slices"
	"syscall"
	"testing"
)

// midway is where the long form kills the leader, which serves the page. The test waits here until
// the others that run beside it have reached their own midway or have ended. They all continue
// during the election, and the node stays down until the next kill is prepared.
func (p *page) midway() { p.midwayAfter(func() {}) }

// midwayAfter is midway for work that must still be in progress at the kill. It calls start just
// before.
func (p *page) midwayAfter(start func()) {
	if !long {
		start()
		return
	}
	p.nearMidway()
	schedule.meet(false, func() {})
	start()
	schedule.meet(true, func() { p.cluster.kill(p.t, p.cluster.leader(p.t)) })
	p.gathered = false
}

// nearMidway does the long part of midway's waiting. A test calls it before it creates something
// that expires, such as a challenge.
func (p *page) nearMidway() {
	if !long || p.gathered {
		return
	}
	p.gathered = true
	schedule.meet(false, func() { p.cluster.restartKilled(p.t) })
	p.serveFrom(p.cluster.leader(p.t))
}

// leader waits for a leader and returns its index.
func (c *cluster) leader(t testing.TB) (at int) {
	t.Helper()
	eventually(t, "a leader", func() bool {
		var status struct{ Leader string }
		err := c.call(c.Nodes[c.liveFrom(0)], "status", object{}, &status)
		at = slices.IndexFunc(c.Nodes, func(n *clusterNode) bool { return n.Name == status.Leader })
		return err == nil && at >= 0 && !c.Nodes[at].killed.Load()
	})
	return at
}

// liveFrom returns the index of the first node from at on that has not been killed.
func (c *cluster) liveFrom(at int) int {
	for c.Nodes[at].killed.Load() {
		at = (at + 1) % len(c.Nodes)
	}
	return at
}

func (c *cluster) kill(t testing.TB, at int) {
	t.Helper()
	must(t, syscall.Kill(c.Nodes[at].PID, syscall.SIGKILL))
	c.Nodes[at].killed.Store(true)
}

// restartKilled starts the killed nodes again, and waits until they serve.
func (c *cluster) restartKilled(t testing.TB) {
	t.Helper()
	for _, n := range c.Nodes {
		if !n.killed.Load() {
			continue
		}
		restart := exec.Command(c.bin, "dev", "restart", n.Name, "--dir", c.dir)
		restart.Env = c.env
		var started struct{ PID int }
		must(t, json.Unmarshal(output(t, restart), &started))
		n.PID = started.PID
		n.killed.Store(false)
	}
}
