package db

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/quorumail/quorumail/jepsen/client"
	"github.com/quorumail/quorumail/jepsen/lab"
)

// FrontEndName is the name of the front end.
const FrontEndName = "f1"

// frontEnd is a front end, and what it needs to find its cluster. It stands in the clients' place: whatever a fault does between clients and nodes, it
// does between the front end and the nodes.
type frontEnd struct {
	*Node
	authority string   // of the cluster that it joined
	stores    []string // addresses that it has known
}

// AddFrontEnd lets a front end join the cluster, which is whole.
func (c *Cluster) AddFrontEnd(ctx context.Context) error {
	n, err := c.newNode(FrontEndName, c.cfg.Bin, Store)
	if err != nil {
		return err
	}
	c.mu.Lock()
	c.front, c.gone = &frontEnd{Node: n}, append(c.gone, n) // its log is collected, and it is closed, like theirs
	c.mu.Unlock()
	// All clients have one address, and reconnect as fast as they can.
	if err := c.Nodes()[0].Admin().Set(ctx, "frontends.connections_per_minute", "0"); err != nil {
		return err
	}
	return c.renewFrontEnd(ctx)
}

// FrontEnd is nil where there is none.
func (c *Cluster) FrontEnd() *Node {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.front == nil {
		return nil
	}
	return c.front.Node
}

// ThroughFrontEnd is Clients with the front end in the place of each node.
func (c *Cluster) ThroughFrontEnd() []client.Node {
	nodes := c.Clients()
	if len(nodes) == 0 {
		return nil
	}
	front := c.FrontEnd().Client()
	front.TLS = nodes[0].TLS.Clone() // a front end has no file of the authority
	front.TLS.ServerName = c.FrontEnd().hostname()
	return slices.Repeat([]client.Node{front}, len(nodes))
}

func (n *Node) isFrontEnd() bool { return n.name == FrontEndName }

// place is where the node is in the lab.
func (n *Node) place() string {
	if n.isFrontEnd() {
		return lab.Clients
	}
	return n.name
}

// renewFrontEnd puts a new front end in the place of the old one, which nobody removes.
func (c *Cluster) renewFrontEnd(ctx context.Context) (err error) {
	f := c.front
	if err := f.Destroy(); err != nil {
		return err
	}
	var invite struct{ Token string }
	if err := c.eventually(ctx, "an invite for a front end", func(ctx context.Context, n *Node) error {
		return n.Admin().Call(ctx, "invite", map[string]any{"valid_minutes": 10, "frontend": true}, &invite)
	}); err != nil {
		return err
	}
	f.authority, f.stores = c.whereabouts()
	// A join fails for as long as the nodes have no leader, or take the old one for alive.
	return c.eventually(ctx, "the joining of the front end", func(ctx context.Context, _ *Node) error {
		if err := f.start(ctx, "--join", invite.Token); err != nil {
			return err
		}
		return f.WaitReady(ctx)
	})
}

func (c *Cluster) whereabouts() (authority string, stores []string) {
	for _, n := range c.Stores() {
		stores = append(stores, n.at(PortCluster))
	}
	raw, _ := os.ReadFile(filepath.Join(c.Stores()[0].dataDir(), "ca.pem")) // a cluster that is whole has it
	return string(raw), stores
}

// healFrontEnd starts the front end, if there is one. It is replaced only where the manual says so: it has lost its disk, the cluster was recovered, or
// all nodes have moved.
func (c *Cluster) healFrontEnd(ctx context.Context) error {
	f := c.front
	if f == nil {
		return nil
	}
	authority, stores := c.whereabouts()
	_, lost := os.Stat(filepath.Join(f.dataDir(), "frontend.json"))
	if lost != nil || authority != f.authority || !slices.ContainsFunc(stores, func(s string) bool { return slices.Contains(f.stores, s) }) {
		return c.renewFrontEnd(ctx)
	}
	f.stores = stores
	f.Resume()
	if err := f.Start(ctx); err != nil {
		return err
	}
	if err := f.WaitReady(ctx); err != nil {
		return fmt.Errorf("the front end: %w", err)
	}
	return nil
}
