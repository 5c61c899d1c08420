package nemesis

import (
	"context"
	"fmt"
	"time"

	"github.com/quorumail/quorumail/jepsen/db"
	"github.com/quorumail/quorumail/jepsen/net"
)

// revertFaults take a disk back in time, in the ways that docs/consistency.md says are detected. The
// node exits once, because it has started since the snapshot.
func revertFaults() []Fault {
	const reason = "has restarted since"
	return []Fault{
		{Name: "disk reverted", Family: "process", Heavy: true, Ends: true, EndsWith: reason, Inject: revertOne},
		{Name: "disk reverted with a node behind", Family: "process", Heavy: true, Ends: true, EndsWith: reason, Inject: revertWithOneBehind},
	}
}

// marksExchanged is long enough for all nodes to learn how far each has acknowledged the log.
const marksExchanged = 5 * time.Second

// outgrowSnapshot takes a snapshot of a node's disk, and lets the node go on for a while.
func outgrowSnapshot(ctx context.Context, t *Target, n *db.Node) error {
	if len(t.Cluster.Voters()) != 3 || t.OldBin != "" {
		return fmt.Errorf("%w: it needs three voters that all detect a revert", ErrNotHere)
	}
	if err := n.TakeSnapshot(ctx); err != nil {
		return err
	}
	if _, err := t.Cluster.Heal(ctx); err != nil {
		return err
	}
	pause(ctx, marksExchanged)
	return nil
}

// reverted has the bodies that the node lost fetched at the end. It would do that by itself only after
// a minute, and the next fault may destroy another disk.
func reverted(t *Target, n *db.Node) Done {
	return Done{Nodes: []string{n.Name()}, Detail: "2 times killed", Undo: func(ctx context.Context) error {
		if _, err := t.Cluster.Heal(ctx); err != nil {
			return err
		}
		return t.Cluster.RepairBodies(ctx, n)
	}}
}

func revertOne(ctx context.Context, t *Target) (Done, error) {
	voters := t.Cluster.Voters()
	n := voters[t.Rand.IntN(len(voters))]
	if err := outgrowSnapshot(ctx, t, n); err != nil {
		return Done{Nodes: []string{n.Name()}}, err
	}
	return reverted(t, n), n.Revert(ctx)
}

// revertWithOneBehind leaves a reverted node and one that is behind. They are a majority, but must not
// elect a leader before the third node, which alone has the newest mail, is back.
func revertWithOneBehind(ctx context.Context, t *Target) (Done, error) {
	sw, err := t.network()
	if err != nil {
		return Done{}, err
	}
	n := t.Cluster.Stores()[t.Rand.IntN(len(t.Cluster.Stores()))]
	if err := outgrowSnapshot(ctx, t, n); err != nil {
		return Done{Nodes: []string{n.Name()}}, err
	}
	d, rest := reverted(t, n), otherVoters(t, n)
	behind, newest := rest[0], rest[1]
	d.Down, d.Detail = everyNode(t), d.Detail+"; "+behind.Name()+" was behind, and "+newest.Name()+" was down"
	if err := sw.Apply(net.Isolate(behind.Name(), nameList(others(t, behind)), net.Both)); err != nil {
		return d, err
	}
	pause(ctx, 3*time.Second)
	kill(n, newest)
	sw.Heal()
	if err := n.Revert(ctx); err != nil {
		return d, err
	}
	for range 10 { // as systemd would
		if err := n.Start(ctx); err != nil {
			return d, err
		}
		pause(ctx, time.Second)
	}
	return d, nil
}
