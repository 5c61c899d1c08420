package cluster

import (
	"time"

	"github.com/hashicorp/raft"
)

// Within one election timeout, the candidate saves its term and its vote, and then a voter does the
// same. With a fixed timeout, slow disks would make every election fail. So the timeout grows with
// the measured time of these writes, until there is a leader.
const (
	// writesPerElection counts the writes that may follow each other. Half of them are the voter's.
	writesPerElection = 4
	// maxElectionGrowth is the factor per term, so that one stall does not delay later elections for long.
	maxElectionGrowth = 4
	// maxElectionTimeout leaves time for a voter that answers just within rpcTimeout.
	maxElectionTimeout = 2 * rpcTimeout
)

// electionLimit is how far the measurements of one term may raise the timeout.
type electionLimit struct {
	term    uint64
	timeout time.Duration
}

// timedVotes is the store of term and vote, as Raft uses it.
type timedVotes struct {
	raft.StableStore
	n *Node
}

// Set saves a vote.
func (s timedVotes) Set(key, value []byte) error {
	began := time.Now()
	err := s.StableStore.Set(key, value)
	s.n.extendElections(writesPerElection * time.Since(began))
	return err
}

// noteVoteResponse takes the time that a voter needed to answer, which is half of an election.
func (n *Node) noteVoteResponse(took time.Duration) { n.extendElections(2 * took) }

// extendElections raises the timeout of the following elections towards needed.
func (n *Node) extendElections(needed time.Duration) {
	n.reconfigure(func(rc *raft.ReloadableConfig) {
		if n.hasLeader() {
			return
		}
		if term := n.raft.CurrentTerm(); term != n.electionLimit.term {
			n.electionLimit = electionLimit{term, min(maxElectionGrowth*rc.ElectionTimeout, maxElectionTimeout)}
		}
		rc.ElectionTimeout = max(rc.ElectionTimeout, min(needed, n.electionLimit.timeout))
	})
}

// resetElections restores the configured timeout once there is a leader.
func (n *Node) resetElections() {
	n.reconfigure(func(rc *raft.ReloadableConfig) {
		if n.hasLeader() {
			rc.ElectionTimeout = rc.HeartbeatTimeout
		}
	})
}

// hasLeader does not count the leader that a candidate remembers; see forgetFormerLeader.
func (n *Node) hasLeader() bool { return n.heardLeader() != "" && n.raft.State() != raft.Candidate }

// forgetFormerLeader repairs a state that hashicorp/raft does not leave by itself. The target of a
// leadership transfer accepts heartbeats while it saves its new term. It is then a candidate with a
// leader, and refuses to vote for any other node, even if it cannot win and that leader has stopped.
// A heartbeat without a sender clears the leader. It changes neither the log, the term nor the vote.
// It would depose a node that has just won, so it is sent only before this node asks for a pre-vote.
func (n *Node) forgetFormerLeader(version raft.ProtocolVersion) {
	if n.leaderWrites.raft.Load() == nil { // still starting
		return
	}
	term := n.raft.CurrentTerm()
	if n.heardLeader() != "" && n.raft.State() == raft.Candidate {
		n.trans.inject(n.ctx.Done(), &raft.AppendEntriesRequest{RPCHeader: raft.RPCHeader{ProtocolVersion: version}, Term: term})
	}
}
