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
	var usual uint64
	n.reconfigure(func(rc *raft.ReloadableConfig) { usual, rc.TrailingLogs = rc.TrailingLogs, min(keep, rc.TrailingLogs) })
	defer n.reconfigure(func(rc *raft.ReloadableConfig) { rc.TrailingLogs = usual })
	// If boundLog restores the usual length meanwhile, the log merely stays longer.
	if err := n.raft.Snapshot().Error(); err != nil && !errors.Is(err, raft.ErrNothingNewToSnapshot) {
		return fmt.Errorf("truncate the Raft log: %w", err)
	}
	return nil
}
