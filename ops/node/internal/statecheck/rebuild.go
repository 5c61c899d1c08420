package statecheck

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/ops/health"
	"github.com/quorumail/quorumail/ops/node/machine"
	"github.com/quorumail/quorumail/store/durable"
	"github.com/quorumail/quorumail/store/state"
)

const (
	// RebuildFile is in the data directory from the loss of a round until the state is replaced.
	RebuildFile = "rebuild.json"
	// copyPrefix and a log index name the directory with the state that differed.
	copyPrefix   = "state-differed-"
	rebuildRetry = 2 * time.Second
)

type rebuildOrder struct {
	Index    uint64   `json:"index"`
	Majority []string `json:"majority"` // the ids of the nodes whose state is right
}

// OrderRebuild makes the next start replace the state before the node serves anything.
func OrderRebuild(dataDir string, index uint64, majority []string) error {
	return durable.WriteJSON(filepath.Join(dataDir, RebuildFile), rebuildOrder{index, majority})
}

// Rebuild replaces the state with the majority's if that was ordered, and reports whether it was.
// The node keeps its log, term and vote, so it can vote again afterwards. It can be interrupted and
// repeated. logStore is the kind of the log, and derived names directories that are built from the state.
func Rebuild(ctx context.Context, m *state.Machine, puller cluster.Newcomer, logStore string, derived ...string) (rebuilt bool, err error) {
	var order rebuildOrder
	path := filepath.Join(puller.DataDir, RebuildFile)
	if err := durable.ReadJSON(path, &order); errors.Is(err, fs.ErrNotExist) {
		return false, nil
	} else if err != nil {
		return false, fmt.Errorf("read %s: %w", RebuildFile, err)
	}
	if err := keepCopy(m, puller.DataDir, order.Index); err != nil {
		return false, fmt.Errorf("keep a copy of the state that differs: %w", err)
	}
	if err := salvage(ctx, m, puller, logStore); err != nil {
		return false, fmt.Errorf("save the messages in the log: %w", err)
	}
	if err := pullFrom(ctx, m, puller, order); err != nil {
		return false, fmt.Errorf("replace the state that differs: %w", err)
	}
	for _, dir := range derived {
		if err := os.RemoveAll(dir); err != nil {
			return false, err
		}
	}
	puller.Logger.Info("replaced this node's state with that of the majority", "pkg", "node")
	return true, durable.Remove(path)
}

// keepCopy keeps only the newest copy, so that a node which differs every day does not fill its disk.
func keepCopy(m *state.Machine, dataDir string, index uint64) error {
	dir := filepath.Join(dataDir, fmt.Sprint(copyPrefix, index))
	if _, err := os.Stat(filepath.Join(dir, "CURRENT")); err == nil {
		return nil // the state in use may be the new one already
	}
	for _, old := range copies(dataDir) {
		if err := os.RemoveAll(old); err != nil {
			return err
		}
	}
	return m.KeepCopy(dir)
}

func copies(dataDir string) (dirs []string) {
	files, _ := os.ReadDir(dataDir) // the node has just opened it
	for _, f := range files {
		if strings.HasPrefix(f.Name(), copyPrefix) {
			dirs = append(dirs, filepath.Join(dataDir, f.Name()))
		}
	}
	return dirs
}

// salvage makes the bodies in the log durable, because the new state skips those entries.
func salvage(ctx context.Context, m *state.Machine, puller cluster.Newcomer, logStore string) error {
	log, err := cluster.OpenStoppedLog(ctx, puller.DataDir, logStore, puller.Logger)
	if err != nil {
		return err
	}
	err = m.Salvage(func(yield func([]byte, error) bool) {
		err := log.Behind(machine.Of(m).Position(), func(e cluster.Entry) error {
			if e.Command != nil && !yield(e.Command, nil) {
				return io.EOF
			}
			return nil
		})
		// After an interrupted rebuild, the log need not continue the state.
		if err != nil && err != io.EOF && !errors.Is(err, cluster.ErrLostDisk) {
			yield(nil, err)
		}
	})
	return errors.Join(err, log.Close())
}

// pullFrom tries until one of the sources has supplied its state.
func pullFrom(ctx context.Context, m *state.Machine, puller cluster.Newcomer, order rebuildOrder) error {
	var addresses []string
	for _, s := range machine.Of(m).Position().Configuration.Servers {
		if slices.Contains(order.Majority, string(s.ID)) {
			addresses = append(addresses, cluster.StoppedAddresses(puller.DataDir, s)...)
		}
	}
	for said := ""; ; {
		err := puller.PullCheckpoint(ctx, addresses)
		if err == nil || errors.Is(err, cluster.ErrDiverged) {
			return err
		}
		if err.Error() != said && ctx.Err() == nil {
			said = err.Error()
			puller.Logger.Warn("failed to copy the state from the other nodes; retrying", "pkg", "node", "err", err)
		}
		if errors.Is(err, state.ErrOlder) {
			m.AcceptOlder(order.Index) // without this node, the source may lack a quorum and never catch up
			if err := m.DiscardIncoming(); err != nil {
				return err
			}
		}
		if !task.Sleep(ctx, rebuildRetry) {
			return ctx.Err()
		}
	}
}

// CopyFindings reports the copy that a rebuild has kept.
func CopyFindings(node, dataDir string) (found []health.Finding) {
	for _, dir := range copies(dataDir) {
		found = append(found, health.Rebuilt(node, dir))
	}
	return found
}
