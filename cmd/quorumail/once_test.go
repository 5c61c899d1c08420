package main

import (
	"errors"
	"fmt"
	"net"
	"net/textproto"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/quorumail/quorumail/cluster/clustertest"
)

// sendsElsewhere submits messages with an ID each to ID@elsewhere.test, all at once, by the node that of names.
func (c *devCluster) sendsElsewhere(ids []string, of func(i int) int) {
	c.t.Helper()
	an := c.Accounts[0]
	var wg sync.WaitGroup
	for i, id := range ids {
		wg.Go(func() {
			m := fmt.Sprintf("From: %s\nTo: them\nMessage-ID: <%s@example.test>\n\nHello.\n", an.Address, id)
			for { // a busy machine may put a login off; what is sent again is taken once
				err := submit(c.Nodes[of(i)], an, []string{id + "@elsewhere.test"}, m)
				var reply *textproto.Error
				if !errors.As(err, &reply) || reply.Code >= 500 {
					if err != nil {
						c.t.Errorf("%s: %v", id, err)
					}
					return
				}
			}
		})
	}
	wg.Wait()
}

// cameOnce waits until nothing is on its way, and demands one copy of each message.
func (c *devCluster) cameOnce(s *sink, ids []string) {
	c.t.Helper()
	// An empty queue alone says nothing: a follower's status may not know yet of what another node has just taken.
	for _, id := range ids {
		c.until("the site has "+id, func() bool { return s.copies(id+"@elsewhere.test", "<"+id+"@example.test>") > 0 })
	}
	c.until("the remote queue is empty", func() bool {
		st, ok := c.statusOf(0)
		return ok && s.looks() == 0 && st.Queues.Remote == 0
	})
	copies := map[int]int{}
	for _, id := range ids {
		copies[s.copies(id+"@elsewhere.test", "<"+id+"@example.test>")]++
	}
	if copies[1] != len(ids) {
		c.t.Errorf("messages by their number of copies: %v, want one of each", copies)
	}
}

// A site may think for ten minutes (RFC 5321 §4.5.3.2.6), which is longer than systemd lets a service stop unless it is asked to.
func TestStoppingNodeAsksSystemdForTheTimeThatASiteMayTake(t *testing.T) {
	clustertest.OnlyLong(t, "waits for over a minute")
	s := newSink(t)
	s.slow(75 * time.Second)
	c := startClusterWith(t, 1, 1, elsewhere(t, s, "elsewhere.test"))
	systemd := newSystemd(t)
	c.takeDown(0, syscall.SIGTERM)
	node := endWithTests(exec.Command(c.Bin, "serve", "--config", c.configOf(0)))
	node.Env = append(os.Environ(), systemd.variable())
	if err := node.Start(); err != nil {
		t.Fatal(err)
	}
	defer node.Process.Kill()
	c.until("the node serves", func() bool { st, ok := c.statusOf(0); return ok && st.Ready })
	ids := []string{"slow"}
	c.sendsElsewhere(ids, func(int) int { return 0 })
	c.until("it is looked at", func() bool { return s.looks() == 1 })
	if err := node.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	systemd.hear(fmt.Sprintf("EXTEND_TIMEOUT_USEC=%d\nSTATUS=stopping: waiting for remote servers", (11 * time.Minute).Microseconds()))
	if err := node.Wait(); err != nil || s.looks() != 0 {
		t.Errorf("the node ended with %v, while the site looked at %d messages", err, s.looks())
	}
	s.slow(0)
	c.restart(0)
	c.cameOnce(s, ids)
}

// deaf is an address at which nothing is ever heard, as behind a firewall.
func deaf(t *testing.T) string {
	t.Helper()
	for {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { l.Close() })
		if u, err := net.ListenPacket("udp", l.Addr().String()); err == nil {
			t.Cleanup(func() { u.Close() })
			return l.Addr().String()
		}
	}
}

// No gossip gets from node to node, as when only the port for Raft was opened. The nodes reach each other all the same: nobody takes another's mail for
// left behind, and "status" says what is shut.
func TestMailGoesOnceWithoutGossip(t *testing.T) {
	s := newSink(t)
	c := startClusterWith(t, 3, 1, elsewhere(t, s, "elsewhere.test"))
	address := deaf(t)
	for i := range c.Nodes {
		raw, err := os.ReadFile(c.configOf(i))
		if err != nil {
			t.Fatal(err)
		}
		text := strings.Replace(string(raw), "gossip_listen", fmt.Sprintf("gossip_advertise = %q\ngossip_listen", address), 1)
		if err := os.WriteFile(c.configOf(i), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for i := range c.Nodes { // all at once: who still ran would have been heard
		c.takeDown(i, syscall.SIGKILL)
	}
	var wg sync.WaitGroup
	for i := range c.Nodes {
		wg.Go(func() { c.restart(i) })
	}
	wg.Wait()
	c.until("status says what is shut", func() bool {
		st, ok := c.statusOf(0)
		return ok && slices.ContainsFunc(st.Warnings, func(w string) bool {
			return strings.Contains(w, "gossip between n1 and n2 is blocked") && strings.Contains(w, address) && strings.Contains(w, "TCP and UDP")
		})
	})
	s.slow(5 * time.Second) // longer than it takes to hold a node for dead
	var ids []string
	for i := range 30 {
		ids = append(ids, fmt.Sprint("m", i))
	}
	c.sendsElsewhere(ids, func(i int) int { return i % 3 })
	c.cameOnce(s, ids)
}

// A node is stopped, as for an upgrade, while another system still looks at what it was sent.
func TestPlannedStopSendsOnce(t *testing.T) {
	t.Parallel()
	for _, leads := range clustertest.Few(1, []bool{true, false}) {
		t.Run(fmt.Sprint("leads ", leads), func(t *testing.T) {
			s := newSink(t)
			s.slow(8 * time.Second)
			c := startClusterWith(t, 3, 1, elsewhere(t, s, "elsewhere.test"))
			node := c.leader()
			if !leads {
				node = (node + 1) % 3
			}
			ids := []string{"p1", "p2", "p3", "p4", "p5"}
			c.sendsElsewhere(ids, func(int) int { return node })
			c.until("they are all looked at", func() bool { return s.looks() == len(ids) })
			c.signal(node, syscall.SIGTERM)
			if node == 0 {
				c.Nodes[0], c.Nodes[1] = c.Nodes[1], c.Nodes[0] // who is asked goes on running
			}
			c.cameOnce(s, ids)
		})
	}
}
