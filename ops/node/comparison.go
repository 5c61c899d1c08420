package node

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/cluster/transport"
	"github.com/quorumail/quorumail/ops/health"
	"github.com/quorumail/quorumail/ops/node/internal/statecheck"
	"github.com/quorumail/quorumail/ops/node/machine"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/broken"
)

// openComparer comes before anything is applied.
func (n *node) openComparer() {
	n.comparer = statecheck.NewComparer(statecheck.ComparerConfig{Self: n.id.ID, Machine: n.machine, Replica: n.replica, Cluster: n.cluster,
		Wanted: &n.wantsComparison, Outvoted: n.restartToRebuild, Now: n.roster.Now, Logger: n.log})
}

// restartToRebuild does not stop in order, which would go on serving wrong data for minutes.
func (n *node) restartToRebuild(index uint64, majority []string) {
	if broken.On(broken.ReplicaHash) {
		return
	}
	n.ports.Sockets.Cut()
	err := n.machine.Persist() // the restart would lose the newest changes, which may be those that differ
	if err == nil {
		err = statecheck.OrderRebuild(n.cfg.DataDir, index, majority)
	}
	if err != nil {
		n.fatal(fmt.Errorf("this node's state differs from the majority's, and its rebuild cannot be recorded: %w", err))
		return
	}
	n.fatal(fmt.Errorf("at entry %d, %w", index, errOutvoted))
}

// errOutvoted makes fatal restart the process.
var errOutvoted = errors.New("this node's state differs from the majority's; restarting to replace it")

// rebuildState replaces a state that has lost a comparison, before the node takes part again.
func (n *node) rebuildState(ctx context.Context, port *transport.Port) error {
	puller := cluster.Newcomer{Port: port, DataDir: n.cfg.DataDir, Machine: machine.Of(n.machine), FS: n.platform.fs, Logger: n.log,
		Offsite: n.role == store.RoleReplica}
	rebuilt, err := statecheck.Rebuild(ctx, n.machine, puller, n.cfg.Raft.LogStore, filepath.Join(n.cfg.DataDir, searchDir))
	if errors.Is(err, cluster.ErrDiverged) {
		n.fatal(err)
	}
	if rebuilt {
		n.wantsComparison.Store(true)
	}
	return err
}

func (n *node) comparisonFindings() []health.Finding {
	found := statecheck.CopyFindings(n.cfg.Name, n.cfg.DataDir)
	if n.cluster.Reverted() {
		found = append(found, health.Reverted(n.cfg.Name))
	}
	return found
}
