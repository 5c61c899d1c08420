package node

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/cluster/clustertest"
	"github.com/quorumail/quorumail/cluster/transport"
	"github.com/quorumail/quorumail/ops/node/identity"
	"github.com/quorumail/quorumail/store"
)

// scenario runs a fixed sequence of faults in the simulator. The seed chooses only limits and timing.
func scenario(t *testing.T, roles []store.Role, f func(s *sim, nodes []*simNode)) {
	t.Helper()
	plan := newSimPlan(clustertest.Seed(t), []simShape{{fmt.Sprint(roles), 1, roles}})
	plan.opening, plan.faults, plan.load.Backups = simOpening{}, nil, false
	simulate(t, plan, func(s *sim) {
		f(s, s.members())
		s.repair()
		s.awaitWhole()
		s.verify()
	})
}

// expect delivers a message, and requires one of the given outcomes.
func (s *sim) expect(n *simNode, size int, want ...simOutcome) {
	s.t.Helper()
	if got := s.deliver(n, s.newMessage(s.rng, size)); !slices.Contains(want, got) {
		s.t.Fatalf("a message of %d bytes to %s: %s, want one of %v", size, n, got, want)
	}
}

// fill delivers messages whose bodies travel inside and outside the log in turn.
func (s *sim) fill(n *simNode, count int) {
	s.t.Helper()
	for i := range count {
		s.expect(n, []int{smallMessage, largeMessage}[i%2], acknowledged)
	}
}

func (s *sim) lead(n *simNode) {
	s.await(fmt.Sprintf("%s is the leader", n), wholeWithin, func() error {
		leader := s.leader()
		if leader == n {
			return nil
		}
		if leader != nil {
			leader.do(func(p *simProcess) {
				_ = p.cluster.HandOver(p.ctx, slices.DeleteFunc(p.roster.Others(), func(id cluster.ServerID) bool { return id == n.serverID })...)
			})
		}
		return fmt.Errorf("the leader is %v", leader)
	})
}

// The majority accepts mail and the minority does not, wherever the leader was. A body that travels
// outside the log is never even proposed by the minority, so its refusal is certain.
func TestB1OnlyTheMajorityOfAPartitionAcceptsMail(t *testing.T) {
	scenario(t, storeNodes(5), func(s *sim, nodes []*simNode) {
		majority, minority := nodes[:3], nodes[3:]
		for _, leader := range []*simNode{minority[0], majority[0]} {
			s.lead(leader)
			stop := s.startClients()
			s.pass(3 * time.Second)
			s.split("", minority...)
			for _, n := range minority {
				s.expect(n, largeMessage, refused)
				s.expect(n, smallMessage, refused, unknown)
				s.expect(n, largeMessage, refused)
			}
			for _, n := range majority {
				s.awaitService([]*simNode{n})
			}
			s.net.Heal()
			s.awaitWhole()
			stop()
		}
	})
}

// A snapshot holds no bodies. Its receiver fetches all of them, including those that travelled inline.
func TestB3ReceiverOfASnapshotFetchesEveryBody(t *testing.T) {
	scenario(t, storeNodes(3), func(s *sim, nodes []*simNode) {
		away := nodes[2]
		s.fill(nodes[0], 10)
		s.lead(nodes[0])
		installed := away.snapshots.Load()
		away.crash(killed) // in a partition, a request with the first message could wait for the link
		s.fill(nodes[1], 40)
		s.truncateLogs(nodes[:2]...)
		s.split(transport.ProtoBulk, away)
		s.must(away.start())
		s.await("it knows which bodies of the snapshot it lacks", wholeWithin, func() error {
			return away.check(func(p *simProcess) error {
				if n, err := p.replica.ToFetch(1000); err != nil || n < 40 || away.snapshots.Load() == installed {
					return fmt.Errorf("it has %d bodies to fetch, error %v", n, err)
				}
				return nil
			})
		})
		s.net.Heal()
		s.await("it believes that it has fetched them", wholeWithin, func() error {
			if away.is(func(p *simProcess) bool { return p.machine.NeedsAllBodies() }) {
				return errors.New("it is still fetching")
			}
			return nil
		})
		s.must(away.check((*simProcess).holdsAllBodies))
		nodes[0].crash(0)
		s.awaitService([]*simNode{away})
	})
}

// A node that lost its disk does not return under its old ID (B5), and its replacement does not vote
// while it lacks bodies (B4).
func TestB4ReplacementVotesOnlyWhenItHoldsEveryBody(t *testing.T) {
	scenario(t, storeNodes(3), func(s *sim, nodes []*simNode) {
		leader, old := nodes[0], nodes[2]
		s.lead(leader)
		s.fill(leader, 30)
		s.awaitWhole()
		old.condemned.Store(true)
		old.crash(0)
		old.disk.volume, old.id.DataIncarnation = clustertest.NewVolume(), identity.RandomHex(16)
		s.must(old.start())
		s.await("the node with an empty disk stops itself", wholeWithin, func() error {
			if old.running() {
				return errors.New("it is running")
			}
			return nil
		})
		s.operate("remove it", func() { s.remove(old) })
		s.awaitWhole()
		s.operate("add a node", func() { s.join(store.RoleStore) })
		s.passUntil(10*time.Second, func() bool { return len(s.nodesWhere((*simNode).running)) == 3 }) // it has the state, but no bodies yet
		added := s.allNodes()[3]
		s.split(transport.ProtoBulk, added)
		s.pass(30 * time.Second) // long enough for any promotion
		s.must(leader.check(func(p *simProcess) error {
			lacking, _, err := p.replica.MissingAt(p.ctx, store.ServerID(added.serverID))
			waits, _ := p.manager.Waits(p.ctx)
			if err != nil || lacking != 30 || slices.Contains(p.voters(), added) || waits[added.serverID] == "" {
				return fmt.Errorf("%s lacks %d bodies (error %v), the voters are %v, and the reasons for waiting are %v", added, lacking, err, p.voters(), waits)
			}
			return nil
		}))
	})
}

var twoAndWitness = []store.Role{store.RoleStore, store.RoleStore, store.RoleWitness}

// One store node misses mail, and then the other loses its disk. The first and the witness still
// have everything, and the witness, which has the longest log, hands the leadership over (W3).
func TestW2ReturningStoreNodeAndWitnessHoldAllMail(t *testing.T) {
	scenario(t, twoAndWitness, func(s *sim, nodes []*simNode) {
		s.fill(nodes[0], 10)
		s.awaitWhole()
		nodes[0].crash(0)
		s.awaitService(nodes[1:2])
		s.fill(nodes[1], 20)
		s.destroy(nodes[1])
	})
}

func TestW4FullWitnessDefersMailWhileAStoreNodeIsDown(t *testing.T) {
	scenario(t, twoAndWitness, func(s *sim, nodes []*simNode) {
		s.lead(nodes[0])
		s.fillDisk(nodes[2], simMinFreeBytes/4)
		s.pass(5 * time.Second)
		s.fill(nodes[0], 4) // the store nodes do not need the witness
		nodes[1].crash(0)
		s.pass(5 * time.Second)
		s.expect(nodes[0], largeMessage, refused)
		s.endFaults()
		s.awaitService(nodes[:1])
	})
}

// Elections without commands leave Raft's snapshot at a barrier entry, and the log truncated right
// after the state. A follower that has exactly that state must still get the next entry.
func TestFollowerAtTheLeadersStateGetsTheTruncatedLog(t *testing.T) {
	scenario(t, storeNodes(3), func(s *sim, nodes []*simNode) {
		s.lead(nodes[0])
		s.fill(nodes[0], 2)
		s.awaitWhole()
		s.split("", nodes[2])
		for _, n := range []*simNode{nodes[1], nodes[0], nodes[1], nodes[0]} {
			s.lead(n)
			s.must(n.check(func(p *simProcess) error { return p.cluster.ReadBarrier(p.ctx) }))
		}
		s.truncateLogs(nodes[:2]...)
		nodes[1].crash(0)
		s.net.Heal()
		s.awaitService(nodes[:1])
	})
}
