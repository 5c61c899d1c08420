package node

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/quorumail/quorumail/cluster/clustertest"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/replica"
	"github.com/quorumail/quorumail/store/storepb"
)

// The link between the sites in these tests.
const (
	linkDelay = 100 * time.Millisecond // in each direction
	mbit      = 1_000_000 / 8          // bytes per second
)

// twoSites is a simulated cluster of three store nodes and a replica.
type twoSites struct {
	*sim
	main []*simNode
	far  *simNode
}

// withTwoSites runs f with the given limits. Those that are zero are the product's defaults.
func withTwoSites(t *testing.T, limits simLimits, f func(s twoSites)) {
	t.Helper()
	plan := newSimPlan(clustertest.Seed(t), []simShape{{"3+replica", 1, append(storeNodes(3), store.RoleReplica)}})
	plan.faults, plan.limits, plan.delay, plan.remote = nil, limits, 100*time.Microsecond, linkDelay
	plan.limits.LogSegmentBytes, plan.limits.BodySegmentBytes = 256<<10, 1<<20
	plan.gossip = false // too slow for a simulated day
	simulate(t, plan, func(s *sim) {
		nodes := s.members()
		s.net.SlowNode(nodes[3].name, linkDelay, 10*mbit)
		s.lead(nodes[0])
		sites := twoSites{s, nodes[:3], nodes[3]}
		s.await("every node knows the recovery point", time.Minute, func() error {
			if slices.ContainsFunc(nodes, func(n *simNode) bool { return sites.point(n).Copying }) {
				return errors.New("a node has not heard of it")
			}
			return nil
		})
		f(sites)
		s.repair()
		s.verify()
	})
}

func (s twoSites) point(on *simNode) (point replica.RecoveryPoint) {
	s.must(on.check(func(p *simProcess) (err error) {
		point, err = p.replica.RecoveryPoint(store.ServerID(s.far.serverID))
		return err
	}))
	return point
}

// reached reports whether the replica says that it has everything from before a time.
func (s twoSites) reached(t time.Time) bool { return s.far.running() && s.point(s.far).Time.After(t) }

// catchUp returns how long the replica takes to get everything acknowledged so far.
func (s twoSites) catchUp() time.Duration {
	began := time.Now()
	s.await("the replica has caught up", 10*time.Minute, func() error {
		if !s.reached(began) {
			return errors.New("its recovery point is older")
		}
		return nil
	})
	return time.Since(began)
}

func (s twoSites) setBandwidth(mbits int) {
	s.must(s.main[0].check(func(p *simProcess) error {
		_, err := p.propose(&storepb.Command{Op: &storepb.Command_PutSetting{PutSetting: &storepb.PutSetting{Name: config.ReplicaBandwidth.Name, Value: strconv.Itoa(mbits)}}})
		return err
	}))
	s.pass(5 * time.Second)
}

// growState adds records that do not compress, in entries of 10 KB.
func (s twoSites) growState(sizeBytes int) {
	table, noise := record.Strings("padding", 0), make([]byte, 10_000)
	for range sizeBytes / len(noise) {
		for i := range noise {
			noise[i] = byte(s.rng.Uint32())
		}
		s.must(s.main[0].check(func(p *simProcess) error {
			_, err := record.Commit(p.ctx, p.replica, table.Put(record.Site, fmt.Sprint(s.rng.Uint64()), string(noise)))
			return err
		}))
	}
}

// outrunLog cuts the link, and makes the replica need a snapshot of about the given size.
func (s twoSites) outrunLog(sizeBytes int) {
	s.split("", s.far)
	s.growState(sizeBytes)
	s.fill(s.main[0], 4)
	s.pass(time.Second)
	s.truncateLogs(s.main...)
	s.pass(time.Second)
}

// flap alternates between a working link and a broken one until the replica has caught up.
func (s twoSites) flap(up time.Duration, whileDown func(round int)) {
	began := time.Now()
	for round := 0; !s.reached(began); round++ {
		if round == 40 {
			s.t.Fatalf("the replica has not caught up: %+v", s.point(s.far))
		}
		s.net.Heal()
		s.pass(up)
		s.split("", s.far)
		s.pass(6 * time.Second) // the connections are reset
		whileDown(round)
	}
}

func TestR1ReplicaIsAtMostFiveSecondsBehindOnASlowLink(t *testing.T) {
	withTwoSites(t, simLimits{}, func(s twoSites) {
		// The simulated network gives each pair of nodes a link of its own. The limit makes it one link.
		s.setBandwidth(10)
		var ages []time.Duration
		for i := range 5 * 30 {
			m := s.newMessage(s.rng, 100_000)
			s.background.Go(func() { s.deliver(s.main[i%3], m) })
			s.pass(time.Second / 5)
			ages = append(ages, s.point(s.main[i%3]).Age)
		}
		s.checkRecoveryPoints(s.rng, nil)
		slices.Sort(ages)
		p50, p99 := ages[len(ages)/2], ages[len(ages)*99/100]
		if t.Logf("recovery point: p50 %v, p99 %v", p50, p99); p99 > 5*time.Second || s.ledger.count(acknowledged) < len(ages)-1 {
			t.Errorf("p99 is %v with %d messages acknowledged", p99, s.ledger.count(acknowledged))
		}
	})
}

func TestR1SurvivesPowerLossAtBothSites(t *testing.T) {
	withTwoSites(t, simLimits{}, func(s twoSites) {
		s.fill(s.main[0], 6)
		s.catchUp()
		s.pass(time.Minute)
		s.split("", s.far)
		cut := time.Now()
		s.pass(time.Second)
		before := s.point(s.far)
		for _, n := range s.members() {
			n.crash(0)
		}
		s.pass(time.Hour)
		for _, n := range s.members() {
			s.must(n.start())
			if p := s.point(n); p.Copying || p.Index > before.Index || p.Time.After(cut) || p.Age > time.Hour+time.Minute {
				t.Errorf("%s reports %+v, an hour after %+v", n, p, before)
			}
		}
		s.must(s.far.check(func(p *simProcess) error {
			if applied := p.machine.Position().Index; applied < before.Index || s.point(s.far).Index != before.Index {
				return fmt.Errorf("without the main site, its state is at entry %d instead of %d", applied, before.Index)
			}
			return p.holdsAllBodies()
		}))
		s.backUp(s.rng, s.far)
	})
}

func TestR2LogIsKeptForAReplicaUpToABound(t *testing.T) {
	withTwoSites(t, simLimits{SnapshotEntries: 4, TrailingEntries: 16}, func(s twoSites) {
		for _, outage := range []struct{ messages, snapshots int }{{40, 0}, {100, 1}} {
			s.pass(5 * time.Second)
			before := s.far.snapshots.Load()
			s.split("", s.far)
			for range outage.messages {
				s.expect(s.main[0], smallMessage, acknowledged)
			}
			s.pass(time.Second)
			s.lead(s.main[1+outage.snapshots])
			s.net.Heal()
			s.catchUp()
			if got := s.far.snapshots.Load() - before; got != int64(outage.snapshots) {
				t.Errorf("after %d messages the replica loaded %d snapshots, want %d", outage.messages, got, outage.snapshots)
			}
		}
	})
}

// No connection lives long enough to carry half of the snapshot. Meanwhile the leader changes, all
// nodes lose power in turn, and more is written than the log usually keeps.
func TestR2SnapshotResumes(t *testing.T) {
	withTwoSites(t, simLimits{SnapshotEntries: 4, TrailingEntries: 4}, func(s twoSites) {
		s.fill(s.main[0], 4)
		s.catchUp()
		s.outrunLog(3_000_000)
		before, installed := s.point(s.far), s.far.snapshots.Load()
		s.net.SlowNode(s.far.name, linkDelay, mbit)
		s.flap(10*time.Second, func(round int) {
			if p := s.point(s.far); s.far.snapshots.Load() == installed {
				s.must(s.far.check((*simProcess).holdsAllBodies))
				if p.Index != before.Index {
					t.Errorf("while the snapshot loads, the recovery point moved from %+v to %+v", before, p)
				}
			}
			s.lead(s.main[round%3])
			s.fill(s.main[round%3], 20)
			if round == 1 {
				s.far.crash(0)
				s.must(s.far.start())
			}
		})
		if got := s.far.snapshots.Load() - installed; got != 1 {
			t.Errorf("the replica loaded %d snapshots", got)
		}
	})
}

func TestR2SnapshotResumesAfterItsSourceRestarts(t *testing.T) {
	withTwoSites(t, simLimits{}, func(s twoSites) {
		s.outrunLog(3_000_000)
		s.net.SlowNode(s.far.name, linkDelay, mbit)
		s.flap(10*time.Second, func(int) {
			for _, n := range s.main {
				n.crash(0)
				s.must(n.start())
			}
		})
	})
}

func TestR2LargeBodyResumes(t *testing.T) {
	withTwoSites(t, simLimits{}, func(s twoSites) {
		s.split("", s.far)
		s.expect(s.main[0], 4_000_000, acknowledged)
		s.net.SlowNode(s.far.name, linkDelay, mbit)
		s.flap(15*time.Second, func(int) {})
	})
}

func TestR2ReplicaCatchesUpAfterADay(t *testing.T) {
	withTwoSites(t, simLimits{SnapshotEntries: 64, TrailingEntries: 64}, func(s twoSites) {
		s.split("", s.far)
		s.fill(s.main[0], 20)
		// An idle day takes minutes to simulate, so the nodes are off for most of it.
		s.pass(5 * time.Minute)
		for _, n := range s.members() {
			n.crash(killed)
		}
		s.pass(24 * time.Hour)
		for _, n := range s.members() {
			s.must(n.start())
		}
		s.awaitService(s.main)
		s.lead(s.main[0])
		s.outrunLog(100_000)
		if p := s.point(s.main[0]); p.Age < 24*time.Hour {
			t.Errorf("after a day: %+v", p)
		}
		s.net.Heal()
		if took := s.catchUp(); took > time.Minute {
			t.Errorf("the replica took %v to catch up", took)
		}
	})
}

func TestReplicaBandwidthCoversLogSnapshotAndBodies(t *testing.T) {
	const sizeBytes = 2_000_000
	withTwoSites(t, simLimits{}, func(s twoSites) {
		s.net.SlowNode(s.far.name, linkDelay, 0)
		bodies := func() {
			for range sizeBytes / 100_000 {
				s.expect(s.main[0], 100_000, acknowledged)
			}
		}
		s.setBandwidth(1)
		for _, traffic := range []struct {
			name  string
			sizes time.Duration // how many times sizeBytes
			send  func()
		}{
			{"snapshot", 1, func() { s.outrunLog(sizeBytes) }},
			{"bodies", 1, bodies},
			{"log", 1, func() { s.growState(sizeBytes) }},
			{"log and bodies", 2, func() { bodies(); s.growState(sizeBytes) }},
		} {
			s.split("", s.far)
			traffic.send()
			s.net.Heal()
			want := traffic.sizes * sizeBytes * time.Second / mbit
			if took := s.catchUp(); took < want*9/10 || took > want+12*time.Second {
				t.Errorf("%s: took %v, want %v", traffic.name, took, want)
			}
		}
		// The log cannot bring a new limit while a snapshot is loading. This one would take 48 seconds.
		s.outrunLog(100_000)
		s.net.Heal()
		s.pass(3 * time.Second)
		s.setBandwidth(0)
		if took := s.catchUp(); took > 15*time.Second {
			t.Errorf("without a limit, the snapshot took %v", took)
		}
	})
}

// The replica answers promptly and falls ever further behind. For a local member, the leader would
// admit fewer commands.
func TestReplicaThatCannotKeepUpDoesNotSlowTheMainSite(t *testing.T) {
	withTwoSites(t, simLimits{}, func(s twoSites) {
		s.setBandwidth(1)
		for range 600 {
			began := time.Now()
			if s.growState(10_000); time.Since(began) > 2*s.plan.logSync+2*time.Millisecond {
				t.Fatalf("a command took %v", time.Since(began))
			}
			s.pass(20*time.Millisecond - min(time.Since(began), 19*time.Millisecond))
		}
		if p := s.point(s.main[0]); p.Age < 5*time.Second {
			t.Errorf("the replica kept up, so nothing was tested: %+v", p)
		}
	})
}

func TestB4VotersChangeWithoutTheReplica(t *testing.T) {
	withTwoSites(t, simLimits{}, func(s twoSites) {
		s.fill(s.main[0], 4)
		s.far.crash(killed)
		s.operate("replace a store node", func() {
			s.join(store.RoleStore)
			s.remove(s.main[2])
		})
		s.await("the new node votes instead of the old one", wholeWithin, func() error {
			return s.main[0].check(func(p *simProcess) error {
				if voters := p.voters(); s.operation.Load() != nil || len(voters) != 3 || slices.Contains(voters, s.far) {
					return fmt.Errorf("the voters are %v", voters)
				}
				return nil
			})
		})
	})
}

func TestB5ReplicaWithANewDiskDoesNotInheritTheRecoveryPoint(t *testing.T) {
	withTwoSites(t, simLimits{}, func(s twoSites) {
		s.fill(s.main[0], 4)
		s.catchUp()
		s.remove(s.far)
		s.must(s.main[0].check(func(p *simProcess) error {
			if point, err := p.replica.RecoveryPoint(store.ServerID(s.far.serverID)); !errors.Is(err, store.ErrNotFound) {
				return fmt.Errorf("the removed replica has the recovery point %+v (error %v)", point, err)
			}
			return nil
		}))
		if s.far = s.join(store.RoleReplica); !s.point(s.main[0]).Copying {
			t.Errorf("the new replica has the recovery point %+v before it has any body", s.point(s.main[0]))
		}
		s.catchUp()
	})
}
