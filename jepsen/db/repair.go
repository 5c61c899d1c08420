package db

import (
	"context"
	"time"
)

// verifyTries is how often "quorumail verify" may report a damaged copy that is being repaired.
const verifyTries = 10

// RepairBodies has the damaged message bodies of a running node found and repaired. Without that,
// damage that no client has read would stay until the daily scrub. A later fault that destroys the
// only other copy would then be a second disk failure, which the cluster need not survive.
func (c *Cluster) RepairBodies(ctx context.Context, n *Node) error {
	if n.Role() == Replica {
		return c.Replace(ctx, n) // "quorumail verify" does not read a replica's bodies
	}
	if c.cfg.Founder != "" || !n.Alive() {
		return nil // an earlier version cannot verify, and Heal deals with a node that has ended
	}
	for try := 1; ; try++ {
		// With a witness, one damaged copy leaves a body below quorum, and verify says so.
		err := c.Stores()[0].Insist(ctx, nil, "verify")
		if ExitCode(err) != ExitRefused || try == verifyTries {
			return err
		}
		select {
		case <-ctx.Done():
			return err
		case <-time.After(time.Second):
		}
		if err := c.WaitWhole(ctx); err != nil {
			return err
		}
	}
}
