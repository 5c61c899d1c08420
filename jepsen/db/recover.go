package db

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/quorumail/quorumail/jepsen/client"
)

// ErrNoCommand is that the program of a node, an earlier version, has no command for what is to be done.
var ErrNoCommand = errors.New("this program cannot do it")

// LoseMajority loses the disks of all nodes but one store node for good, makes that one a cluster of its own ("quorumail recover"), and lets the others join it with
// empty disks.
//
// The order makes what may be lost certain: nothing. At first so many end that no majority is left without the one that stays. When that has caught up, it has
// all that was acknowledged, and whatever is acknowledged later it takes part in. Only then the others end. So the checkers need to know nothing of this.
func (c *Cluster) LoseMajority(ctx context.Context, stays *Node) error {
	if !hasCommand(ctx, stays.Bin(), "recover") {
		return fmt.Errorf("%w: recover a node", ErrNoCommand)
	}
	others := slices.DeleteFunc(c.Voters(), func(n *Node) bool { return n == stays })
	majority := (len(others)+1)/2 + 1
	first := len(others) + 1 - majority // that may end while the rest goes on
	for _, n := range others[:first] {
		n.Kill()
	}
	leader, err := c.WaitLeader(ctx)
	if err != nil {
		return err
	}
	now, err := leader.Status(ctx)
	if err != nil {
		return fmt.Errorf("ask how far the cluster is: %w", err)
	}
	if err := stays.waitStatus(ctx, "have everything", func(s client.Status) bool { return s.Applied >= now.Last && s.Missing == 0 }); err != nil {
		return err
	}
	for _, n := range others[first:] {
		n.Kill()
	}
	stays.Kill()
	// A replica belongs to the old cluster, too. Store nodes join first: a witness needs two of them.
	others = slices.Concat(slices.DeleteFunc(c.Stores(), func(n *Node) bool { return n == stays }), c.WithRole(Witness, Replica))
	for _, n := range others {
		if err := n.Destroy(); err != nil {
			return err
		}
		n.forget()
	}
	if err := stays.recover(ctx); err != nil {
		return err
	}
	for _, n := range others {
		if err := c.join(ctx, n); err != nil {
			return err
		}
	}
	return c.adoptTier(ctx)
}

// recover makes a stopped node a cluster of one, and starts it.
func (n *Node) recover(ctx context.Context) error {
	if err := n.Run(ctx, nil, "recover", "--yes"); err != nil {
		return err
	}
	n.note("was recovered as a cluster of one")
	return n.startAsFounder(ctx)
}

// startAsFounder starts a node that is now a new cluster of one, unless it runs already.
func (n *Node) startAsFounder(ctx context.Context) error {
	n.forget()
	n.mu.Lock()
	n.role = Store
	n.tls = nil // the new cluster has an authority of its own
	n.mu.Unlock()
	if err := n.Start(ctx); err != nil {
		return err
	}
	return n.WaitReady(ctx)
}
