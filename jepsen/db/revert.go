package db

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
)

func (n *Node) snapshotDir() string { return filepath.Join(n.dir, "snapshot") }

// TakeSnapshot kills the node and copies its disk, as a hypervisor would.
func (n *Node) TakeSnapshot(ctx context.Context) error {
	n.Kill()
	return n.volume.Content(func(dir string) error { return copyTree(ctx, dir, n.snapshotDir()) })
}

// Revert kills the node and takes its disk back to the snapshot.
func (n *Node) Revert(ctx context.Context) error {
	if err := n.Destroy(); err != nil {
		return err
	}
	return errors.Join(n.volume.Content(func(dir string) error { return copyTree(ctx, n.snapshotDir(), dir) }), os.RemoveAll(n.snapshotDir()))
}

func copyTree(ctx context.Context, from, to string) error {
	if out, err := exec.CommandContext(ctx, "cp", "-a", "--sparse=never", from+"/.", to).CombinedOutput(); err != nil {
		return fmt.Errorf("copy %s: %w: %s", from, err, out)
	}
	return nil
}
