package main

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"math/rand/v2"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/emersion/go-imap/v2"

	"github.com/quorumail/quorumail/cluster/clustertest"
	"github.com/quorumail/quorumail/ops/admin"
)

func TestCARotatesWhileMailFlows(t *testing.T) {
	clustertest.OnlyLong(t, "starts a cluster and kills nodes")
	c := startCluster(t, 3, 3)
	oldCA, token := c.readCA(), c.command(0, "invite")
	c.whileMailFlows(c.rotateAcrossAKill)
	if bytes.Contains(c.readCA(), oldCA) {
		t.Error("the old CA is still trusted")
	}
	c.clientsAccept(oldCA)
	c.clientsAccept(c.readCA())
	c.check()

	// The invite is of the old CA, and stays in the service file.
	n4 := c.newLone("n4")
	for range 2 {
		n4.kill()
		n4.start("--join", token)
		c.until("n4 serves", func() bool { return n4.cli("status").exit == 0 })
	}
	c.until("n4 votes", func() bool { voter, _, _, _ := c.member(0, "n4"); return voter })
	c.command(0, "node", "remove", "n4")
	c.saysRemoved(n4)
	n4.start()
	c.saysRemoved(n4)
	if out := c.command(1, "cluster", "rotate-ca"); !strings.Contains(out, "step 1 of 3") || !strings.Contains(out, "no node accepts the old one") {
		t.Errorf("rotate-ca says:\n%s", out)
	}
	n4.start()
	c.saysRemoved(n4)
}

// rotateAcrossAKill kills the leader when a rotation has begun, and starts it again when its successor waits for it.
func (c *devCluster) rotateAcrossAKill() {
	dead := c.leader()
	other, name := (dead+1)%3, c.Nodes[dead].Name
	var certs admin.Certificates
	if err := json.Unmarshal([]byte(c.command(other, "cluster", "rotate-ca", "--wait", "0", "--json")), &certs); err != nil || certs.Step == "" {
		c.t.Fatalf("it begins with %+v (%v)", certs, err)
	}
	c.kill(dead)
	c.until("status tells of the wait", func() bool { return c.warnsOf(other, "CA rotation is waiting for "+name) })
	if out := c.fails(other, "cluster", "rotate-ca", "--wait", "1s"); !strings.Contains(out, "waiting for "+name) {
		c.t.Errorf("rotate-ca says:\n%s", out)
	}
	c.until("the log tells of the dead node", func() bool { return strings.Contains(c.logOf(other), "a node is unreachable") })
	if log := c.logOf(c.leader()); strings.Count(log, "failed to heartbeat") > 1 {
		c.t.Errorf("the leader repeats itself:\n%s", log)
	}
	c.restart(dead)
	c.until("the log tells that it is back", func() bool { return strings.Contains(c.logOf(other), "a node is reachable again") })
	c.until("the rotation ends", func() bool {
		return c.admin(other, "cluster.certificates", admin.Empty{}, &certs) == nil && certs.Rotations == 1
	})
}

// whileMailFlows demands that what clients write before, during and after something is there.
func (c *devCluster) whileMailFlows(do func()) {
	load := &rollingLoad{c: c, stop: make(chan struct{}), pause: 50 * time.Millisecond}
	flows := func() {
		before := load.acks.Load()
		c.until("mail flows", func() bool { return load.acks.Load() > before+10 })
	}
	var wg sync.WaitGroup
	for w := range 3 {
		wg.Go(func() { load.write(w, rand.New(rand.NewPCG(1, uint64(w)))) })
	}
	stop := sync.OnceFunc(func() { close(load.stop); wg.Wait() })
	defer stop()
	flows()
	do()
	flows()
	stop()
	var there int64
	for _, a := range c.Accounts[2:] {
		eachMessage(c.t.(*testing.T), c.Nodes[0].IMAP, a, func(imap.UID, []byte) { there++ })
	}
	c.t.Logf("%d writes acknowledged, %d messages are there", load.acks.Load(), there)
	if failed := load.failed(); there < load.acks.Load() || len(failed) > 0 {
		c.t.Errorf("messages are missing, or %d writes failed: %v", len(failed), failed[:min(len(failed), 3)])
	}
}

func (c *devCluster) readCA() []byte {
	raw, err := os.ReadFile(c.CA)
	if err != nil {
		c.t.Fatal(err)
	}
	return raw
}

func (c *devCluster) clientsAccept(ca []byte) {
	c.t.Helper()
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(ca)
	for _, n := range c.Nodes {
		conn, err := tls.Dial("tcp", n.IMAPS, &tls.Config{RootCAs: roots})
		if err != nil {
			c.t.Fatalf("a mail client at %s: %v", n.Name, err)
		}
		conn.Close()
	}
}

// saysRemoved waits for a node's status to say so, ends the node, and reads its log.
func (c *devCluster) saysRemoved(l *lone) {
	c.t.Helper()
	c.until("the node says that it was removed", func() bool {
		r := l.cli("status")
		return r.exit == 1 && strings.HasPrefix(r.stdout, "This node was removed") && strings.Contains(r.stdout, "empty "+l.dir)
	})
	l.kill()
	if strings.Count(l.out.String(), "this node was removed") != 1 {
		c.t.Errorf("its log:\n%s", &l.out)
	}
	l.out.Reset()
}
