package node

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// The bounds on recovery, in simulated time from the end of the faults.
const (
	serveWithin   = 30 * time.Second // a quorum accepts mail
	wholeWithin   = 2 * time.Minute  // every node serves, votes and holds every body
	settleWithin  = 2 * time.Minute  // after the last client: the queue is empty
	collectWithin = time.Minute      // after that: garbage is deleted
)

// awaitService waits until one of the nodes accepts a message whose body travels outside the log.
func (s *sim) awaitService(nodes []*simNode) {
	s.await(fmt.Sprintf("%v accept mail", nodes), serveWithin, func() error {
		if s.deliver(pick(s.rng, nodes...), s.newMessage(s.rng, largeMessage)) != acknowledged {
			return errors.New("the last message was not acknowledged")
		}
		return nil
	})
}

// awaitWhole waits until the operator has finished and each member has been seen whole. The clients
// may go on meanwhile.
func (s *sim) awaitWhole() {
	whole, since := map[*simNode]bool{}, time.Now()
	s.await("the cluster is whole", wholeWithin, func() error {
		if what := s.operation.Load(); what != nil {
			return fmt.Errorf("the operator has not been able to %s", *what)
		}
		for _, n := range s.members() {
			if !whole[n] {
				if err := n.check(func(p *simProcess) error { return p.whole(since) }); err != nil {
					return err
				}
				whole[n] = true
			}
		}
		return nil
	})
	s.degraded = false
	for n := range whole {
		n.damaged.Clear()
		n.reverted.Store(false)
	}
}

// check runs a check on the node's process, and names the node in the error.
func (n *simNode) check(f func(*simProcess) error) (err error) {
	if !n.do(func(p *simProcess) { err = f(p) }) {
		err = errNotRunning
	}
	if err != nil {
		return fmt.Errorf("%s: %w", n, err)
	}
	return nil
}

// onMembers returns a check that passes when f passes on every member.
func (s *sim) onMembers(f func(*simProcess) error) func() error {
	return func() error {
		for _, n := range s.members() {
			if err := n.check(f); err != nil {
				return err
			}
		}
		return nil
	}
}

// whole returns nil if the node serves, is up to date, knows the final voters and lacks no body.
func (p *simProcess) whole(since time.Time) error {
	if err := p.replica.Ready(); err != nil {
		return err
	}
	if voters, want := p.voters(), voting(p.s.members()); len(voters) != len(want) || slices.ContainsFunc(want, func(n *simNode) bool { return !slices.Contains(voters, n) }) {
		return fmt.Errorf("the voters are %v instead of %v", voters, want)
	}
	for _, n := range p.voters() {
		if p.s.plan.gossip && !p.roster.Alive(n.serverID) {
			return fmt.Errorf("gossip does not report %s as alive", n)
		}
	}
	if err := p.replica.ReadBarrier(p.ctx); err != nil {
		return err
	}
	if p.machine.NeedsAllBodies() {
		return errors.New("it is fetching the bodies of a snapshot")
	}
	if n, err := p.replica.ToFetch(1); err != nil || n > 0 {
		return errors.Join(errors.New("it has bodies to fetch"), err)
	}
	return p.wholeInRole(since)
}

// holdsAllBodies looks at the store directly. Asking the replica would make it fetch the bodies.
func (p *simProcess) holdsAllBodies() error {
	v := p.machine.View()
	defer v.Close()
	return v.EachLocalBody(store.BodyID{}, func(id store.BodyID, email store.EmailID) error {
		has, err := p.blobs.Has(id)
		if has && p.on.lostCopy(id) {
			err = p.blobs.Verify(id)
		}
		if !has || err != nil {
			e, _ := v.Email(email)
			return fmt.Errorf("B3: it lacks the body of %s (error %v)", e.GetQueueId(), err)
		}
		return nil
	})
}

// verify waits until a cluster without faults and clients has settled, and then checks everything.
func (s *sim) verify() {
	s.await("the queue is empty", settleWithin, s.onMembers((*simProcess).queueEmpty))
	s.awaitWhole()
	s.awaitTierSettled()
	s.await("all nodes have applied the same entries", serveWithin, s.compareStates)
	for _, n := range s.members() {
		s.must(n.check(func(p *simProcess) error { p.checkContents(); return nil }))
	}
	s.pass(0)
}

func (p *simProcess) queueEmpty() error {
	if err := p.replica.ReadBarrier(p.ctx); err != nil {
		return err
	}
	v := p.replica.View()
	defer v.Close()
	var waiting error
	err := v.QueueEntries(0, 0, func(e *storepb.QueueEntry) bool {
		waiting = fmt.Errorf("this entry is waiting: %v", e)
		return false
	})
	return errors.Join(err, waiting)
}

// compareStates returns an error until all members are at one index. Different states are a violation.
func (s *sim) compareStates() error {
	hashes := map[uint64]string{}
	err := s.onMembers(func(p *simProcess) error {
		index, hash, err := p.machine.Hash()
		if other, seen := hashes[index]; err == nil && seen && other != hash {
			p.violation("the state of %s differs from another node's at entry %d", p.on, index)
		}
		hashes[index] = hash
		return err
	})()
	if err == nil && len(hashes) > 1 {
		err = fmt.Errorf("they are at %d different entries", len(hashes))
	}
	return err
}

// awaitCollection waits until no node stores an expunged message or an abandoned upload (B7).
func (s *sim) awaitCollection() {
	held := false
	if s.ledger.locked(func() { held = s.ledger.held }); !held {
		s.await("the garbage is collected", collectWithin, s.onMembers((*simProcess).holdsNoGarbage))
		s.awaitBucketCollected()
	}
}

func (p *simProcess) holdsNoGarbage() error {
	l := p.s.ledger
	return p.blobs.Each(func(id store.BodyID, _ uint64, _ int64) (err error) {
		if !p.isLive(id) {
			return fmt.Errorf("B7: it stores the unreferenced body %v", id)
		}
		if p.tieredBody(id) != nil {
			return fmt.Errorf("T2: it still stores the tiered body %v", id)
		}
		if p.on.role() == store.RoleWitness && len(p.s.servers()) > 1 {
			return fmt.Errorf("W1: the witness still stores the body %v", id)
		}
		l.locked(func() {
			if m := l.byBody[id]; m != nil && !p.s.mayKeep(m) && !slices.ContainsFunc(m.copies, func(c *simCopy) bool { return c.expungedAt == 0 }) {
				err = fmt.Errorf("B7: it stores %s, which was expunged", m)
			}
		})
		return err
	})
}
