package cluster

import (
	"errors"
	"fmt"

	"github.com/hashicorp/raft"
)

// TruncateLog takes a snapshot now and removes all but the newest keep entries from this node's log.
// A member that is further behind will need a whole snapshot if this node leads. Only whole files
// of the log are freed.
func (n *Node) TruncateLog(keep uint64) error {
	n.retention.freeing.Add(1)
	defer n.retention.freeing.Add(-1)
	rc := n.raft.ReloadableConfig()
	short := rc
	short.TrailingLogs = min(keep, rc.TrailingLogs)
	if err := n.raft.ReloadConfig(short); err != nil {
		return fmt.Errorf("truncate the Raft log: %w", err)
	}
	// If boundLog restores the usual length meanwhile, the log merely stays longer.
	err := n.raft.Snapshot().Error()
	if errors.Is(err, raft.ErrNothingNewToSnapshot) {
		err = nil
	}
	if err = errors.Join(err, n.raft.ReloadConfig(rc)); err != nil {
		return fmt.Errorf("truncate the Raft log: %w", err)
	}
	return nil
}
