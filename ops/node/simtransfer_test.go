package node

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/cluster/clustertest"
	"github.com/quorumail/quorumail/cluster/transport"
	"github.com/quorumail/quorumail/internal/progress"
	"github.com/quorumail/quorumail/store"
)

// transferBytes is the size of the state in these tests. It does not compress, and takes half a
// minute to arrive.
const transferBytes = 4_000_000

// withTransfer runs f in a cluster whose logs are short, and whose first node is the leader.
func withTransfer(t *testing.T, roles []store.Role, f func(s twoSites)) {
	t.Helper()
	plan := newSimPlan(clustertest.Seed(t), []simShape{{fmt.Sprint(roles), 1, roles}})
	plan.opening, plan.faults, plan.load.Backups, plan.gossip = simOpening{}, nil, false, false
	plan.delay, plan.remote = 100*time.Microsecond, linkDelay
	plan.limits = simLimits{SnapshotEntries: 4, TrailingEntries: 4, LogSegmentBytes: 256 << 10, BodySegmentBytes: 1 << 20}
	simulate(t, plan, func(s *sim) {
		nodes := s.members()
		s.lead(nodes[0])
		f(twoSites{s, nodes[:len(nodes)-1], nodes[len(nodes)-1]})
		s.repair()
		s.awaitWhole()
		s.verify()
	})
}

// bulkMeter counts the bytes of snapshots and bodies that reach a node from now on.
func (s *sim) bulkMeter(n *simNode) func() int64 {
	before := s.net.Received(n.name, transport.ProtoBulk)
	return func() int64 { return s.net.Received(n.name, transport.ProtoBulk) - before }
}

func (s *sim) awaitBytes(received func() int64, want int64) {
	s.t.Helper()
	s.passUntil(3*time.Minute, func() bool { return received() >= want })
	if received() < want {
		s.t.Fatalf("%d bytes have arrived, want %d", received(), want)
	}
}

// checkResumed allows for what was in flight at each interruption, and for what was written
// meanwhile. That is less than had arrived at the first interruption.
func (s *sim) checkResumed(received, size int64) {
	s.t.Helper()
	s.t.Logf("%d bytes arrived for %d", received, size)
	if received < size || received > size*13/10 {
		s.t.Errorf("%d bytes arrived for a transfer of %d", received, size)
	}
}

func TestSnapshotTransferResumesInEveryRole(t *testing.T) {
	for name, roles := range map[string][]store.Role{
		"store":   storeNodes(3),
		"witness": append(storeNodes(2), store.RoleWitness),
		"replica": append(storeNodes(3), store.RoleReplica),
	} {
		t.Run(name, func(t *testing.T) { withTransfer(t, roles, interruptSnapshot) })
	}
}

func interruptSnapshot(s twoSites) {
	s.outrunLog(transferBytes)
	installed, received := s.far.snapshots.Load(), s.bulkMeter(s.far)
	s.net.SlowNode(s.far.name, 10*time.Millisecond, mbit)
	s.net.Heal()
	var last cluster.SnapshotProgress
	reach := func(percent int64) {
		s.awaitBytes(received, transferBytes*percent/100)
		s.must(s.far.check(func(p *simProcess) error {
			now, ok := p.cluster.SnapshotProgress()
			if !ok || now.Done <= last.Done || now.Total < transferBytes || now.Total > transferBytes*11/10 {
				return fmt.Errorf("at %d%% the progress is %+v, after %+v", percent, now, last)
			}
			last = now
			return nil
		}))
	}
	reach(35)
	if want := time.Duration(last.Total-last.Done) * time.Second / mbit; last.Left < want/2 || last.Left > 2*want {
		s.t.Errorf("the estimate is %v, want about %v", last.Left, want)
	}
	s.net.Reset(s.far.name)
	reach(50)
	s.far.crash(0)
	s.must(s.far.start())
	reach(65)
	s.growState(100_000) // more entries than the log keeps, with keys among those that have arrived
	s.lead(s.main[1])
	reach(85)
	s.main[0].crash(0) // the source, and the leader that asked for the snapshot
	s.passUntil(3*time.Minute, func() bool { return s.far.snapshots.Load() > installed })
	s.checkResumed(received(), transferBytes)
	s.awaitService(s.main[1:])
	s.pass(10 * time.Second)
	if got := s.far.snapshots.Load() - installed; got != 1 {
		s.t.Errorf("the node loaded %d snapshots", got)
	}
}

func TestSnapshotTransferToAJoiningNodeResumes(t *testing.T) {
	withTransfer(t, storeNodes(3), func(s twoSites) {
		s.growState(transferBytes)
		s.degraded = true
		s.net.Slow(s.plan.delay, 0, mbit, 0)
		s.operate("add a node", func() { s.join(store.RoleStore) })
		s.pass(time.Microsecond)
		joiner := s.allNodes()[3]
		received := s.bulkMeter(joiner)
		s.awaitBytes(received, transferBytes*35/100)
		s.net.Reset(joiner.name)
		s.awaitBytes(received, transferBytes*50/100)
		joiner.crash(0)
		s.awaitBytes(received, transferBytes*65/100)
		s.main[0].crash(0)
		s.awaitBytes(received, transferBytes*90/100)
		s.fill(s.main[1], 1)
		s.flood(s.main[1], 30)() // more entries than the log keeps
		s.await("it has joined", 3*time.Minute, func() error {
			if !joiner.joined.Load() {
				return errors.New("it has not")
			}
			return nil
		})
		s.awaitService([]*simNode{joiner})
		s.checkResumed(received(), transferBytes)
		if got := joiner.snapshots.Load(); got != 1 {
			t.Errorf("the node loaded %d snapshots", got)
		}
	})
}

func TestBodyRefillResumes(t *testing.T) {
	withTransfer(t, storeNodes(3), func(s twoSites) {
		const messages = 700 // more than one batch of 512, which is synced
		s.far.crash(killed)
		for range messages {
			s.expect(s.main[0], smallMessage, acknowledged)
		}
		s.truncateLogs(s.main...)
		s.net.SlowNode(s.far.name, 10*time.Millisecond, mbit/8)
		s.must(s.far.start())
		refill := func() (r progress.Report) {
			s.far.do(func(p *simProcess) { r, _ = p.replica.RefillProgress() })
			return r
		}
		s.passUntil(5*time.Minute, func() bool { return refill().Done > 550 })
		before := refill()
		if before.Done <= 550 || before.Total < messages || before.Left == 0 {
			t.Fatalf("the progress is %+v", before)
		}
		s.far.crash(0)
		s.lead(s.main[1])
		received := s.bulkMeter(s.far)
		s.must(s.far.start())
		s.passUntil(time.Minute, func() bool { return refill().Total > 0 })
		after := refill()
		if after.Done < 512 || after.Total != before.Total {
			t.Errorf("the progress went from %+v to %+v", before, after)
		}
		s.passUntil(5*time.Minute, func() bool { return refill().Total == 0 })
		s.must(s.far.check(func(p *simProcess) error {
			if all := p.blobs.Stats().LiveBytes; received() > all/2 {
				return fmt.Errorf("%d of %d bytes arrived after the restart", received(), all)
			}
			return p.holdsAllBodies()
		}))
	})
}
