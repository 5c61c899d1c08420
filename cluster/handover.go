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
		go func() { answers <- answer{s, n.isClose(ctx, s.ID)} }() // ends with ctx
	}
	errs := []error{errNoSuccessor}
	for range others {
		a := <-answers
		if a.err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", a.s.ID, a.err))
			continue
		}
		n.trans.away.releaseAll()
		if n.cfg.IsWitness(n.cfg.ID) {
			defer n.quiesce()()
		}
		return n.awaitTransfer(n.raft.LeadershipTransferToServer(raft.ServerID(a.s.ID), raft.ServerAddress(a.s.Address)))
	}
	return errors.Join(errs...)
}

// awaitTransfer needs no deadline, because Raft ends a transfer after an election timeout.
func (n *Node) awaitTransfer(f raft.Future) error {
	return n.awaitFuture(context.Background(), "transfer leadership", f)
}
