package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/quorumail/quorumail/internal/task"
)

// HandOver hands the lead, if this node has it, to a voter that is close, and returns when another node is known to lead. Proposals wait
// meanwhile, so it first waits until there is such a voter, or until this node has lost the lead. Nothing happens where there is nobody else.
// It tries until ctx ends. None of but gets it, and no witness.
func (n *Node) HandOver(ctx context.Context, but ...ServerID) error {
	for n.IsLeader() {
		others := n.successors(but)
		if len(others) == 0 {
			return nil
		}
		err := n.handOverTo(ctx, others)
		if err == nil {
			return n.awaitOther(ctx)
		}
		if !task.Sleep(ctx, retryAfter) {
			return fmt.Errorf("transfer leadership: %w: %w", ctx.Err(), err)
		}
	}
	return nil
}

// awaitOther returns when another node is known to lead.
func (n *Node) awaitOther(ctx context.Context) error {
	for {
		changed := n.leaderChanged()
		if id := n.Leader(); id != "" && id != n.cfg.ID {
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return fmt.Errorf("transfer leadership: no new leader yet: %w", ctx.Err())
		}
	}
}

// successors returns the voters to which this node may transfer leadership.
func (n *Node) successors(but []ServerID) []Server {
	return slices.DeleteFunc(n.otherVoters(), func(s Server) bool { return n.isWitness(s) || slices.Contains(but, s.ID) })
}

func (n *Node) isWitness(s Server) bool { return n.cfg.IsWitness(s.ID) }

func (n *Node) otherVoters() (others []Server) {
	for _, s := range n.latest().Servers {
		if s.Voter && s.ID != n.cfg.ID {
			others = append(others, s)
		}
	}
	return others
}

// closeWithin bounds the question how far a voter is. One that takes longer to answer would take longer to lead, too.
const closeWithin = 500 * time.Millisecond

var errNoSuccessor = errors.New("no other node can take over as leader")

// handOverTo hands the lead to the first of others that says that it is close.
func (n *Node) handOverTo(ctx context.Context, others []Server) error {
	ctx, cancel := context.WithTimeout(ctx, closeWithin)
	defer cancel()
	type answer struct {
		s   Server
		err error
	}
	answers := make(chan answer, len(others))
	for _, s := range others {
		go func() { answers <- answer{s, n.canSucceed(ctx, s.ID)} }() // ends with ctx
	}
	errs := []error{errNoSuccessor}
	for range others {
		a := <-answers
		if a.err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", a.s.ID, a.err))
			continue
		}
		return n.transferTo(a.s)
	}
	return errors.Join(errs...)
}

// canSucceed also checks replication, because a node whose disk hangs still answers calls.
func (n *Node) canSucceed(ctx context.Context, id ServerID) error {
	commit := n.raft.CommitIndex()
	if err := n.isClose(ctx, id); err != nil {
		return err
	}
	return n.awaitAcknowledged(ctx, id, func() uint64 { return commit })
}

const (
	// quiesceLimit bounds the wait for the entries that are under way before a transfer.
	quiesceLimit = time.Second
	// acknowledgedPoll is short because proposals wait meanwhile.
	acknowledgedPoll = 2 * time.Millisecond
)

// transferTo refuses proposals, as Raft does during a transfer, and asks Raft only when s has the
// whole log. hashicorp/raft could send the rest itself, but:
//   - It allows one election timeout for that, which is too short for a distant witness.
//   - A transfer that times out leaves a request in a channel with room for one. The next transfer
//     blocks on that channel, forever if the term ends meanwhile. The node then refuses every
//     proposal whenever it is the leader.
func (n *Node) transferTo(s Server) error {
	if !n.quiet.CompareAndSwap(false, true) {
		return raft.ErrLeadershipTransferInProgress
	}
	defer n.quiet.Store(false)
	ctx, cancel := context.WithTimeout(n.ctx, quiesceLimit)
	defer cancel()
	if err := n.awaitAcknowledged(ctx, s.ID, n.raft.LastIndex); err != nil {
		return fmt.Errorf("%s: %w", s.ID, err)
	}
	n.trans.away.releaseAll()
	if n.cfg.IsWitness(n.cfg.ID) {
		return n.transferAsWitness(s)
	}
	return n.askRaftToTransfer(s)
}

// askRaftToTransfer needs no deadline: Raft waits one election timeout for the successor's response,
// and another for the end of its own term.
func (n *Node) askRaftToTransfer(s Server) error {
	f := n.raft.LeadershipTransferToServer(raft.ServerID(s.ID), raft.ServerAddress(s.Address))
	return n.awaitFuture(n.ctx, "transfer leadership", f)
}

// awaitAcknowledged waits until a follower has acknowledged this leader's log up to index.
func (n *Node) awaitAcknowledged(ctx context.Context, id ServerID, index func() uint64) error {
	for !n.announcements.acknowledged(raft.ServerID(id), n.raft.CurrentTerm(), index()) {
		if !n.IsLeader() {
			return raft.ErrNotLeader
		}
		if !task.Sleep(ctx, acknowledgedPoll) {
			return fmt.Errorf("the node has not acknowledged log entry %d", index())
		}
	}
	return nil
}
