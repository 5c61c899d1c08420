package cluster

import (
	"errors"
	"time"

	"github.com/hashicorp/raft"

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
	// rivalHeadStart is for how many heartbeat timeouts a witness leaves the election to a store node.
	rivalHeadStart = 8
	// witnessTransferTimeout allows for several round trips, and for a successor with a slow disk.
	witnessTransferTimeout = 2 * time.Second
)

var errDefers = errors.New("this witness leaves the election to a store node")

// rival is a candidate that has asked this node for its vote, or the target of its transfer.
type rival struct {
	id     ServerID
	since  time.Time
	logEnd logMark
}

// noteRival starts a candidate's head start. The candidate may be unable to reach a quorum, so
// repeated requests renew it only after the witness has had a turn of the same length.
func (n *Node) noteRival(id ServerID, logEnd logMark) {
	if r := n.rival.Load(); r == nil || r.logEnd.before(logEnd) || time.Since(r.since) >= 2*rivalHeadStart*n.cfg.Heartbeat {
		n.rival.Store(&rival{id, time.Now(), logEnd})
	}
}

// transferAsWitness waits longer than Raft would. A witness that gave up and appended entries would
// still be deposed by its successor, which could then not win.
func (n *Node) transferAsWitness(s Server) error {
	n.reconfigure(func(rc *raft.ReloadableConfig) { rc.ElectionTimeout = max(rc.HeartbeatTimeout, witnessTransferTimeout) })
	defer n.reconfigure(func(rc *raft.ReloadableConfig) { rc.ElectionTimeout = rc.HeartbeatTimeout })
	if err := n.askRaftToTransfer(s); err != nil {
		return err
	}
	n.noteRival(s.ID, n.logEnd()) // its request for a vote may come much later than its new term
	return nil
}

// deferToRival stops a witness during the head start of a store node whose log reaches ownEnd. Raft
// relies on random timeouts to avoid split votes, which fails when a round trip takes about as long.
func (n *Node) deferToRival(ownEnd logMark) error {
	r := n.rival.Load()
	if r == nil || r.logEnd.before(ownEnd) || time.Since(r.since) >= rivalHeadStart*n.cfg.Heartbeat {
		return nil
	}
	if n.cfg.IsWitness(n.cfg.ID) && !n.cfg.IsWitness(r.id) {
		return errDefers
	}
	return nil
}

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
