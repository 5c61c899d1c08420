package cluster

import (
	"errors"
	"time"

	"github.com/quorumail/quorumail/internal/task"
)

const (
	// witnessPoll is how often a witness that is the leader asks whether a store node has caught up.
	witnessPoll = 100 * time.Millisecond
	// leaderRolePoll is how often any other leader checks that it has not become a witness.
	leaderRolePoll = time.Second
	// maxTransferPause bounds the pause after failed transfers. Raft refuses proposals during a
	// transfer, so a witness that retried at once would stop the cluster.
	maxTransferPause = 10 * time.Second
)

// yieldAsWitness transfers leadership whenever this node has it as a witness (W3). A witness has to
// stand for election, because it may be the only running voter with the whole log.
func (n *Node) yieldAsWitness() {
	for n.ctx.Err() == nil {
		changed := n.leaderChanged()
		var recheck <-chan time.Time
		if n.IsLeader() {
			n.yieldUntilFollower()
			recheck = time.After(task.Aligned(leaderRolePoll))
		}
		select {
		case <-changed:
		case <-recheck:
		case <-n.ctx.Done():
		}
	}
}

func (n *Node) yieldUntilFollower() {
	pause := witnessPoll
	for n.IsLeader() && n.cfg.IsWitness(n.cfg.ID) {
		err := n.handOverTo(n.ctx, n.successors(n.cfg.Resting()))
		if errors.Is(err, errNoSuccessor) {
			err = n.handOverTo(n.ctx, n.successors(nil))
		}
		switch {
		case err == nil:
			n.cfg.Logger.Info("this witness transferred leadership to a store node", "pkg", "cluster")
			pause = witnessPoll
		case errors.Is(err, errNoSuccessor):
			pause = witnessPoll
		default:
			pause = min(max(2*pause, 4*n.cfg.Heartbeat), maxTransferPause)
			n.cfg.Logger.Warn("failed to transfer leadership from this witness to a store node; will retry", "pkg", "cluster", "err", err)
		}
		if !task.Sleep(n.ctx, pause) {
			return
		}
	}
}
