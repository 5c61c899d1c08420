package nemesis

import (
	"context"
	"fmt"

	"github.com/quorumail/quorumail/jepsen/db"
	"github.com/quorumail/quorumail/jepsen/lab"
)

// maintenanceFaults are an administrator's planned work, by the program's own commands. They come alone, for beside another fault they are rightly refused.
func maintenanceFaults() []Fault {
	return []Fault{
		{Name: "drain one", Family: "process", Heavy: true, Planned: true, Inject: func(ctx context.Context, t *Target) (Done, error) {
			return drain(ctx, t.Cluster.Random(t.Rand))
		}},
		{Name: "drain leader and kill it", Family: "process", Heavy: true, Planned: true, Inject: drainAndKill},
		{Name: "rolling upgrade", Family: "process", Heavy: true, Planned: true, Inject: rollingUpgrade},
		{Name: "replace a running node", Family: "process", Heavy: true, Planned: true, Inject: replaceRunning},
	}
}

var errNoMaintenance = fmt.Errorf("%w: there are fewer than three nodes, or their program is too old", ErrNotHere)

func drain(ctx context.Context, n *db.Node) (Done, error) {
	if !n.CanDrain(ctx) {
		return Done{}, errNoMaintenance
	}
	d, err := n.Drain(ctx)
	return Done{Nodes: []string{n.Name()}, Detail: fmt.Sprintf("%d sessions ended, %d operations cut", d.SessionsEnded, d.Cut), Undo: n.Undrain}, err
}

// drainAndKill takes the drain at its word: nobody may need the node any longer.
func drainAndKill(ctx context.Context, t *Target) (Done, error) {
	n, err := t.Cluster.WaitLeader(ctx)
	if err != nil {
		return Done{}, err
	}
	d, err := drain(ctx, n)
	if err == nil {
		n.Kill()
	}
	return d, err
}

// rollingUpgrade drains each node, restarts it with the program under test, and undrains it.
func rollingUpgrade(ctx context.Context, t *Target) (Done, error) {
	nodes := some(t, len(t.Cluster.Nodes()))
	d := Done{Nodes: nameList(nodes), Down: oneAtATime(t)}
	for _, n := range nodes {
		if err := n.Roll(ctx, t.Cluster.Bin()); err != nil {
			return d, err
		}
	}
	return d, nil
}

// replaceRunning puts a new machine in the place of a node that is well.
func replaceRunning(ctx context.Context, t *Target) (Done, error) {
	if len(t.Lab.Names()) >= lab.MaxNodes {
		return Done{}, errLabFull
	}
	if !t.Cluster.CanReplace(ctx) {
		return Done{}, errNoMaintenance
	}
	old := t.Cluster.Random(t.Rand)
	n, err := t.Cluster.PrepareAs(old.Role())
	if err != nil {
		return Done{}, err
	}
	return Done{Nodes: []string{n.Name(), old.Name()}, Detail: n.Name() + " replaced " + old.Name()}, t.Cluster.ReplaceBy(ctx, old, n)
}
