package node

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"github.com/quorumail/quorumail/cluster/transport"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// simOpening is a sequence of faults that leads the Raft log into a state which independent faults
// reach too rarely. It runs on a healthy cluster of at least three voters, before the random episodes.
// The seed chooses the nodes and the timing.
type simOpening struct {
	name     string
	run      func(s *sim, leader, n *simNode) // n is another voter
	longLogs bool                             // the nodes keep their logs unless told to truncate them
}

var (
	idleElections    = simOpening{name: "elections without commands", run: (*sim).electWhileIdle}
	doomedSnapshot   = simOpening{name: "snapshot from a doomed leader", run: (*sim).snapshotFromDoomedLeader}
	busyFormerLeader = simOpening{name: "snapshot to a leader that is still writing", run: (*sim).snapshotToWritingLeader}
	lostAck          = simOpening{name: "lost acknowledgement", run: (*sim).loseAcknowledgement}
	troubledJoin     = simOpening{name: "crash during a join", run: (*sim).crashJoiner, longLogs: true}
	slowSnapshot     = simOpening{name: "snapshot over a slow link", run: (*sim).catchUpSlowly}
	twoSnapshots     = simOpening{name: "overlapping snapshots", run: (*sim).overlapSnapshots, longLogs: true}
	unappliedMail    = simOpening{name: "snapshot over unapplied mail", run: (*sim).snapshotOverUnappliedMail}
	earlyDamage      = simOpening{name: "damaged log", run: func(s *sim, _, _ *simNode) { s.damageLog() }}

	simOpenings = []simOpening{idleElections, doomedSnapshot, busyFormerLeader, lostAck, troubledJoin, slowSnapshot, twoSnapshots, unappliedMail, earlyDamage}
)

func (s *sim) runOpening() {
	leader := s.leader()
	if s.plan.opening.run == nil || leader == nil {
		return
	}
	s.plan.opening.run(s, leader, pick(s.rng, without(voting(s.members()), leader)...))
	s.pass(upTo(s.rng, 2*time.Second))
	s.repair()
	s.awaitWhole()
}

func without(nodes []*simNode, not ...*simNode) []*simNode {
	return slices.DeleteFunc(nodes, func(n *simNode) bool { return slices.Contains(not, n) })
}

// passUntil lets time pass in small steps until a condition holds, or for at most limit.
func (s *sim) passUntil(limit time.Duration, condition func() bool) {
	for deadline := time.Now().Add(limit); !condition() && time.Now().Before(deadline); {
		s.pass(5 * time.Millisecond)
	}
}

// quiesce pauses the clients and lets their operations finish.
func (s *sim) quiesce() {
	s.pauseClients()
	s.pass(time.Second)
}

// flood proposes small commands at the same moment, and returns a function that waits for them.
func (s *sim) flood(n *simNode, count int) (wait func()) {
	s.note(lineFault, "%s proposes %d commands at once", n, count)
	var proposals sync.WaitGroup
	for range count {
		proposals.Go(func() {
			n.do(func(p *simProcess) {
				_, _ = p.propose(&storepb.Command{Op: &storepb.Command_SetSubscribed{SetSubscribed: &storepb.SetSubscribed{
					Account: uint64(s.ledger.sender.id), Name: "INBOX"}}}) // only its log entry matters
			})
		})
	}
	s.background.Go(proposals.Wait)
	return proposals.Wait
}

// crashAt makes a node crash at a write and start again soon after.
func (s *sim) crashAt(n *simNode, t *diskTrap, how simCrash) {
	after := upTo(s.rng, 200*time.Millisecond)
	t.spring = func() { n.crash(how); n.startAfter(after) }
	s.note(lineFault, "%s will crash at %s", n, t)
	n.disk.set(func(f *diskFaults) { f.trap = t })
}

// logSync matches the fsync of log entries.
const logSync = "sync raft/wal/0"

// electWhileIdle ends the logs with entries that never reach the state, and truncates them.
func (s *sim) electWhileIdle(_, _ *simNode) {
	s.quiesce()
	for range 2 + s.rng.IntN(3) {
		s.transferLeadership()
		s.pass(upTo(s.rng, time.Second))
	}
	s.truncateLogs(s.members()...)
	s.planCrash(randomCrash(s.rng), s.members()...)()
}

// snapshotFromDoomedLeader gives a node a snapshot and then entries that are never committed. The
// node crashes while the next leader replaces them.
func (s *sim) snapshotFromDoomedLeader(leader, n *simNode) {
	s.fallBehind(n)
	s.quiesce()
	s.slowLogOf(leader, 5*time.Second)
	s.net.Heal()
	s.split("", leader, n)
	s.flood(leader, 1)
	s.pass(time.Millisecond)
	s.flood(leader, 1) // waits for the first, which keeps the leader from stepping down
	n.startAfter(0)
	s.pass(2 * time.Second)
	leader.crash(0)
	s.endFaults()
	s.split("", n)
	leader.startAfter(0)
	s.pass(2 * time.Second)
	s.crashAt(n, &diskTrap{match: "raft/wal", skip: s.rng.IntN(16)}, randomCrash(s.rng))
	s.bringBack(n)
	s.pass(6 * time.Second)
}

// snapshotToWritingLeader isolates a leader with a long write of many entries. The others move on
// by fewer entries, and have a snapshot for it before the write has finished.
func (s *sim) snapshotToWritingLeader(leader, _ *simNode) {
	s.quiesce()
	write := 3*time.Second + upTo(s.rng, time.Second)
	last := leader.status().Last
	s.slowLogOf(leader, write)
	s.split("", leader)
	for _, count := range []int{1, 1, 60} { // the last ones queue up behind two writes, and form one batch
		s.flood(leader, count)
		s.pass(time.Millisecond)
	}
	s.pass(2 * time.Second)
	others := without(s.members(), leader)
	s.flood(pick(s.rng, others...), 2)()
	s.truncateLogs(others...)
	s.passUntil(2*write, func() bool { return leader.status().Last > last+30 })
	s.pass(upTo(s.rng, write))
	s.net.Reset(leader.name) // drops the requests that were sent before the truncation
	s.endFaults()
	s.pass(write)
}

// loseAcknowledgement lets a node store an entry without the leader hearing of it. The leader then
// truncates its log, and needs that node for a quorum.
func (s *sim) loseAcknowledgement(leader, n *simNode) {
	s.quiesce()
	n.disk.set(func(f *diskFaults) { f.trap = &diskTrap{match: logSync, spring: func() { n.crash(killed) }} })
	s.flood(leader, 1)()
	s.truncateLogs(leader)
	voters := voting(s.members())
	spare := s.shuffled(without(slices.Clone(voters), leader, n))
	s.checkQuorum(append([]*simNode{leader, n}, spare...)[:len(voters)/2+1])
}

// snapshotOverUnappliedMail leaves a node with a message only in its log. That node gets a snapshot
// before the nodes that missed the message have fetched its body.
func (s *sim) snapshotOverUnappliedMail(leader, n *simNode) {
	s.quiesce()
	voters := voting(s.members())
	behind := without(slices.Clone(voters), leader, n)[:(len(voters)-1)/2]
	for _, b := range behind {
		b.crash(killed)
	}
	s.deliver(leader, s.newMessage(s.rng, smallMessage))
	s.flood(leader, 2)()
	n.crash(randomPowerLoss(s.rng))
	s.truncateLogs(leader)
	s.split(transport.ProtoBulk, behind...)
	for _, b := range behind {
		b.startAfter(0)
	}
	// They cannot pull their snapshots either, so the leader pushes them after a while.
	applied := leader.status().Applied
	s.passUntil(30*time.Second, func() bool {
		return !slices.ContainsFunc(behind, func(b *simNode) bool { return b.status().Applied < applied })
	})
	s.flood(leader, 5)()
	s.truncateLogs(without(voters, n)...)
	n.startAfter(0)
	s.pass(2 * time.Second)
}

// crashJoiner crashes a new node at one of its first log writes.
func (s *sim) crashJoiner(_, _ *simNode) {
	s.degraded = true
	known := len(s.allNodes())
	s.operate("add a node", func() { s.join(store.RoleStore) })
	s.pass(time.Microsecond)
	joiner := s.allNodes()[known]
	s.crashAt(joiner, &diskTrap{match: logSync, skip: pick(s.rng, 0, 0, 1)}, pick(s.rng, killed, killed, randomPowerLoss(s.rng)))
	s.pass(2 * time.Second)
}

// catchUpSlowly sends a snapshot that takes longer than the leader needs to truncate its log again.
// The node must get entries afterwards, and not one snapshot after the other.
func (s *sim) catchUpSlowly(leader, n *simNode) {
	term := leader.status().Term
	s.fallBehind(n)
	s.note(lineFault, "the links of %s are slow", n)
	s.net.SlowNode(n.name, 100*time.Millisecond, 20_000)
	s.bringBack(n)
	for range 30 {
		s.flood(leader, 3)
		s.pass(200 * time.Millisecond)
		s.truncateLogs(leader)
		if row := n.snapshotsInARow.Load(); row > 3 && leader.status().Term == term {
			s.violation("%s has installed %d snapshots in a row from one leader, and applied no entry", n, row)
		}
	}
}

// overlapSnapshots has a node take a snapshot of its own while it receives the leader's. The leader
// then fails. Its successor may have a longer log, and the node crashes while it catches up from that.
func (s *sim) overlapSnapshots(leader, n *simNode) {
	installed := n.snapshots.Load()
	s.split("", n)
	s.flood(leader, 300+s.rng.IntN(100))() // more than one request holds
	s.truncateLogs(leader)
	s.net.SlowNode(n.name, 30*time.Millisecond, 0)
	s.net.Reset(n.name)
	overlap := &diskTrap{match: "raft/incoming", spring: func() {
		s.flood(leader, 1)
		s.beginTruncation(n)
		s.sleep(200 * time.Millisecond) // a slow write
	}}
	n.disk.set(func(f *diskFaults) { f.trap = overlap })
	s.bringBack(n)
	s.passUntil(10*time.Second, func() bool { return n.snapshots.Load() > installed })
	leader.crash(killed)
	s.placeOffSite(n)
	s.crashAt(n, &diskTrap{after: logSync, match: "write raft/wal/0", skip: pick(s.rng, 0, 0, 1)}, randomCrash(s.rng))
	s.pass(3 * time.Second)
}

func (o simOpening) String() string { return cmp.Or(o.name, "none") }
