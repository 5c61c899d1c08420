package node

import (
	"slices"
	"time"
)

// marksExchanged is long enough for all nodes to learn how far each has acknowledged the log.
const marksExchanged = 5 * time.Second

// revertDisk takes a voter's disk back in time, in the ways that docs/consistency.md says are detected.
// The cluster must be whole again before the next fault.
func (s *sim) revertDisk() {
	s.settle()
	if !s.mayDestroy() {
		return
	}
	voters := s.shuffled(voting(s.members()))
	n, half := voters[0], len(voters)/2
	revert := s.snapshotDisk(n)
	if s.rng.IntN(3) == 0 {
		n.crash(killed)
		n.startAfter(0)
	}
	s.settle()
	s.burst(3)
	s.pass(marksExchanged)
	if s.rng.IntN(2) == 0 {
		// With those that are behind, the reverted node is a majority that lacks the newest mail.
		behind, newest := voters[1:1+half], voters[1+half:]
		s.split("", behind...)
		s.pass(2 * time.Second)
		s.burst(3)
		s.pass(upTo(s.rng, 2*time.Second))
		for _, other := range newest {
			other.crash(killed)
		}
	}
	revert()
	s.bringBack(n)
	s.pass(upTo(s.rng, 10*time.Second))
	s.repair()
	s.awaitWhole()
}

// snapshotDisk returns a function that kills the node and reverts its disk.
func (s *sim) snapshotDisk(n *simNode) (revert func()) {
	s.note(lineFault, "a snapshot is taken of the disk of %s", n)
	n.mu.Lock()
	defer n.mu.Unlock()
	restore, id := n.disk.volume.Snapshot(), n.id
	return func() {
		n.crash(killed)
		s.note(lineFault, "the disk of %s is reverted", n)
		n.reverted.Store(true)
		n.noteCopiesLostBy(restore)
		n.mu.Lock()
		defer n.mu.Unlock()
		n.id = id
	}
}

// noteCopiesLostBy marks the copies that the node holds before a change of its disk, and not after.
func (n *simNode) noteCopiesLostBy(change func()) {
	var before []*simMessage
	n.s.ledger.locked(func() { before = slices.Clone(n.s.ledger.messages) })
	before = slices.DeleteFunc(before, func(m *simMessage) bool { return !n.holdsBytes(m.digest(), true) })
	change()
	for _, m := range before {
		if !n.holdsBytes(m.digest(), false) {
			n.damaged.Store(m.digest(), true)
		}
	}
}
