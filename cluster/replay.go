package cluster

import (
	"fmt"

	"github.com/hashicorp/raft"
)

// replayBatch is how many entries ApplyCommitted hands to the Machine at once.
const replayBatch = 64

// ApplyCommitted applies this node's log up to an index that the caller knows to be committed. It may
// be called only from Config.Before.
//
// After a crash the Machine is behind the log, and Raft applies nothing until a leader has told it the
// commit index. A node that may never hear from a leader again uses this to regain its state.
func (n *Node) ApplyCommitted(index uint64) error {
	last, err := n.log.LastIndex()
	if err != nil {
		return err
	}
	last = min(last, index)
	var batch []Entry
	for i := n.cfg.Machine.Position().Index + 1; i <= last; i++ {
		var e raft.Log
		if err := n.log.GetLog(i, &e); err != nil {
			return fmt.Errorf("read entry %d: %w", i, err)
		}
		if e.Type == raft.LogCommand || e.Type == raft.LogConfiguration {
			batch = append(batch, entryOf(&e))
		}
		if len(batch) == replayBatch || i == last && len(batch) > 0 {
			if err := n.cfg.Machine.Apply(batch); err != nil {
				return fmt.Errorf("apply the log up to entry %d: %w", i, err)
			}
			batch = nil
		}
	}
	n.noteMachine()
	return nil
}
