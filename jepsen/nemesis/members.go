package nemesis

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/quorumail/quorumail/jepsen/db"
	"github.com/quorumail/quorumail/jepsen/history"
	"github.com/quorumail/quorumail/jepsen/lab"
)

// memberFaults change who belongs to the cluster, under load.
func memberFaults() []Fault {
	return []Fault{
		{Name: "wipe and replace", Family: "process", Heavy: true, Planned: true, Inject: wipe},
		{Name: "join and leave", Family: "process", Heavy: true, Inject: joinAndLeave},
		{Name: "kill during join", Family: "process", Heavy: true, Ends: true, Inject: killDuringJoin},
		{Name: history.MajorityLost, Family: "process", Heavy: true, Inject: loseMajority},
	}
}

// wipe loses the disk of a node, which joins anew under a new id.
func wipe(ctx context.Context, t *Target) (Done, error) {
	n := t.Cluster.Random(t.Rand)
	began := time.Now()
	err := replaceWiped(ctx, t.Cluster, n)
	if err == nil {
		err = t.Cluster.WaitWhole(ctx)
	}
	return Done{Nodes: []string{n.Name()}, Detail: fmt.Sprintf("whole again after %v", time.Since(began).Round(10*time.Millisecond))}, err
}

// replaceWiped takes the way by "node remove" and "invite" where the programs know no other.
func replaceWiped(ctx context.Context, c *db.Cluster, n *db.Node) error {
	if !c.CanReplace(ctx) {
		return c.Replace(ctx, n)
	}
	if err := n.Destroy(); err != nil {
		return err
	}
	return c.ReplaceBy(ctx, n, n)
}

var errLabFull = fmt.Errorf("%w: the lab is full", ErrNotHere)

// joinAndLeave adds a node and takes an old one out.
func joinAndLeave(ctx context.Context, t *Target) (Done, error) {
	if len(t.Lab.Names()) >= lab.MaxNodes {
		return Done{}, errLabFull
	}
	old := t.Cluster.Random(t.Rand)
	n, err := t.Cluster.JoinAs(ctx, old.Role())
	if n == nil {
		return Done{}, err
	}
	d := Done{Nodes: []string{n.Name(), old.Name()}, Detail: n.Name() + " joined, " + old.Name() + " left"}
	if err != nil {
		return d, err
	}
	if err := t.Cluster.WaitWhole(ctx); err != nil {
		return d, err
	}
	return d, t.Cluster.Leave(ctx, old)
}

// killDuringJoin kills the node that joins, and whoever leads, while it does.
func killDuringJoin(ctx context.Context, t *Target) (Done, error) {
	n := t.Cluster.Random(t.Rand)
	d := Done{Nodes: []string{n.Name()}} // one whose join breaks off may end
	again := make(chan error, 1)
	go func() { again <- t.Cluster.Replace(ctx, n) }()
	pause(ctx, 300*time.Millisecond+t.upTo(1500))
	if leader, err := t.Cluster.Leader(ctx); err == nil && leader != n {
		d.Detail = "the leader " + leader.Name() + " was killed during the join of " + n.Name()
		d.Down = []string{n.Name(), leader.Name()}
		leader.Kill()
		if err := leader.Start(ctx); err != nil {
			return d, errors.Join(err, <-again)
		}
	}
	return d, <-again
}

// loseMajority loses all disks but one, whose node becomes a cluster of its own. Nothing that was acknowledged may be gone: see db.LoseMajority.
func loseMajority(ctx context.Context, t *Target) (Done, error) {
	nodes := t.Cluster.Nodes()
	if len(t.Cluster.Voters()) < 2 {
		return Done{}, fmt.Errorf("%w: there is one node", ErrNotHere)
	}
	stores := t.Cluster.Stores()
	stays := stores[t.Rand.IntN(len(stores))]
	err := t.Cluster.LoseMajority(ctx, stays)
	if errors.Is(err, db.ErrNoCommand) {
		return Done{}, fmt.Errorf("%w: %w", ErrNotHere, err)
	}
	return Done{Nodes: nameList(nodes), Detail: stays.Name() + " was recovered"}, err
}
