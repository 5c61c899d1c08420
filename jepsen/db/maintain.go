package db

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/quorumail/quorumail/jepsen/client"
)

// Drained is what "quorumail drain" reports.
type Drained struct {
	Done          bool `json:"done"`
	Leads         bool `json:"leads"`
	SessionsEnded int  `json:"sessions_ended"`
	Cut           int  `json:"cut"`
	QueueLeft     int  `json:"queue_left"`
}

// CanDrain tells whether the node's program has that command, and the cluster is large enough to spare a node.
func (n *Node) CanDrain(ctx context.Context) bool {
	return len(n.c.Voters()) >= 3 && hasCommand(ctx, n.Bin(), "drain")
}

// Drain gives the node's clients and work to the others. That lasts until Undrain, also when it fails.
func (n *Node) Drain(ctx context.Context) (d Drained, err error) {
	if err = n.Insist(ctx, &d, "drain"); err == nil && (!d.Done || d.Leads || d.QueueLeft > 0) {
		err = fmt.Errorf("the drain of %s has returned, and says %+v", n.name, d)
	}
	return d, err
}

// Undrain starts the node if it does not run, and returns when it serves.
func (n *Node) Undrain(ctx context.Context) error {
	if err := n.Start(ctx); err != nil {
		return err
	}
	if err := n.waitStatus(ctx, "know a leader", func(s client.Status) bool { return s.Leader != "" }); err != nil {
		return err
	}
	return n.Insist(ctx, nil, "undrain")
}

// Roll gives the node a program as the manual says, with a drain around the restart if both programs know that, and returns when it serves.
func (n *Node) Roll(ctx context.Context, bin string) error {
	if !n.CanDrain(ctx) || !hasCommand(ctx, bin, "undrain") {
		if err := n.Upgrade(ctx, bin); err != nil {
			return err
		}
		return n.WaitReady(ctx)
	}
	_, err := n.Drain(ctx)
	if err == nil {
		err = n.Upgrade(ctx, bin)
	}
	return errors.Join(err, n.Undrain(ctx))
}

// UpgradeState is what "quorumail upgrade" reports.
type UpgradeState struct {
	State          string `json:"state"`
	ClusterVersion int    `json:"cluster_version"`
	ProgramVersion int    `json:"program_version"`
	CanGoBack      bool   `json:"can_go_back"`
}

// UpgradeAll gives the program under test to each node that has another.
func (c *Cluster) UpgradeAll(ctx context.Context) error {
	for _, n := range c.Nodes() {
		if n.Bin() == c.cfg.Bin {
			continue
		}
		if err := n.Roll(ctx, c.cfg.Bin); err != nil {
			return err
		}
	}
	return nil
}

// FinishUpgrade is for when all nodes run one program. No older one can take part afterwards.
func (c *Cluster) FinishUpgrade(ctx context.Context) error {
	var u UpgradeState
	err := c.Stores()[0].Insist(ctx, &u, "upgrade", "finish")
	if err == nil && (u.State != "current" || u.CanGoBack || u.ClusterVersion != u.ProgramVersion) {
		err = fmt.Errorf("the upgrade is finished, and says %+v", u)
	}
	return err
}

// CanReplace tells whether every node's program has "node replace", and the cluster is large enough to spare a node.
func (c *Cluster) CanReplace(ctx context.Context) bool {
	nodes := c.Nodes()
	return len(c.Voters()) >= 3 && !slices.ContainsFunc(nodes, func(n *Node) bool { return !hasCommand(ctx, n.Bin(), "node", "replace") })
}

// ReplaceBy puts a node with an empty disk in the place of old, by "quorumail node replace". The successor is one from Prepare, or old itself after Destroy.
func (c *Cluster) ReplaceBy(ctx context.Context, old, successor *Node) error {
	desk := slices.DeleteFunc(c.Stores(), func(n *Node) bool { return n == old })[0]
	id := old.ID()
	c.enlist(successor)
	var r struct{ Step, Token string }
	if err := desk.Insist(ctx, &r, "node", "replace", id, "--no-wait"); err != nil {
		return err
	}
	old.expectEnd()
	if err := successor.joinBy(ctx, r.Token); err != nil {
		return err
	}
	if err := desk.Insist(ctx, &r, "node", "replace", id); err != nil {
		return err
	}
	if r.Step != "done" {
		return fmt.Errorf("the replacement of %s has returned at the step %q", old.name, r.Step)
	}
	if old != successor {
		c.retire(old)
	}
	return c.WaitWhole(ctx)
}

// Remove takes a running node out of the cluster, by "quorumail drain" there and "quorumail node remove" at another.
func (c *Cluster) Remove(ctx context.Context, n, desk *Node) error {
	if _, err := n.Drain(ctx); err != nil {
		return err
	}
	n.expectEnd()
	if err := desk.Insist(ctx, nil, "node", "remove", n.name); err != nil {
		return err
	}
	c.retire(n)
	return c.WaitWhole(ctx)
}

// expectEnd is for a node that is about to be removed, and may end when it hears of that.
func (n *Node) expectEnd() {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.ending = true
}
