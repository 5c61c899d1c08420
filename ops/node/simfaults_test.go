package node

import (
	"context"
	"fmt"
	"math/rand/v2"
	"path"
	"slices"
	"time"

	"github.com/quorumail/quorumail/cluster/transport"
	"github.com/quorumail/quorumail/store"
)

// simFault is a kind of fault. Its effect lasts until the end of an episode, unless it says otherwise.
type simFault struct {
	name   string
	weight int
	inject func(*sim)
}

func simFaults() []simFault {
	return []simFault{
		{"kill", 2, func(s *sim) { s.crashSome(killed) }},
		{"power loss", 3, func(s *sim) { s.crashSome(randomPowerLoss(s.rng)) }},
		{"fault at a disk write", 4, (*sim).trapAnyWrite},
		{"fault during a snapshot", 4, (*sim).trapSnapshot},
		{"partition", 3, (*sim).partition},
		{"one-way link", 1, (*sim).breakLink},
		{"slow network", 1, (*sim).slowNetwork},
		{"slow log", 1, (*sim).slowLog},
		{"frozen leader", 1, (*sim).freezeLeader},
		{"leadership transfers", 1, (*sim).churnLeadership},
		{"log truncation", 1, func(s *sim) { s.truncateLogs(s.someNodes()...) }},
		{"idle clients", 1, (*sim).pauseClients},
		{"full disk", 2, (*sim).fillDisks},
		{"corrupt body", 1, (*sim).corruptBodies},
		{"damaged log", 1, (*sim).damageLog},
		{"lost disk", 2, (*sim).loseDisk},
		{"resize", 2, (*sim).resize},
		{"relay through a third voter", 2, (*sim).relayThroughThird},
		{"full witness", 1, (*sim).fillWitness},
		{"role change", 3, (*sim).changeRole},
	}
}

// runEpisodes injects the plan's faults under load, and then checks everything.
func (s *sim) runEpisodes() {
	stopClients := s.startClients()
	s.pass(upTo(s.rng, 4*time.Second))
	s.runOpening()
	for range s.plan.episodes {
		for range 1 + s.rng.IntN(3) {
			pickWeighted(s.rng, s.plan.faults, func(f simFault) int { return f.weight }).inject(s)
			s.pass(upTo(s.rng, 2*time.Second))
		}
		s.pass(upTo(s.rng, 8*time.Second))
		s.endEpisode()
	}
	s.repair()
	s.awaitWhole()
	stopClients()
	s.awaitService(s.servers())
	s.verify()
	s.awaitCollection()
}

func (s *sim) endEpisode() {
	switch s.rng.IntN(5) {
	case 0: // the next faults come on top
	case 1: // the next faults hit the recovery
		s.repair()
	case 2:
		s.repair()
		s.awaitWhole()
	default:
		s.checkBareQuorum()
		s.repair()
	}
}

// checkBareQuorum ends the faults for a quorum only, which must then accept mail without the rest.
func (s *sim) checkBareQuorum() {
	if s.degraded {
		return // the voters may be changing
	}
	voters := s.shuffled(voting(s.members()))
	s.checkQuorum(voters[:len(voters)/2+1])
}

func (s *sim) checkQuorum(quorum []*simNode) {
	s.endFaults()
	s.split("", without(s.members(), quorum...)...)
	for _, n := range quorum {
		_ = n.start() // start reports a refusal
	}
	s.awaitService(withRole(quorum, store.RoleStore))
}

// repair ends all faults and starts all nodes.
func (s *sim) repair() {
	s.endFaults()
	for _, n := range s.targets() {
		n.startAfter(upTo(s.rng, time.Second))
	}
}

func (s *sim) endFaults() {
	s.note(lineFault, "the network and the disks work again")
	s.healNetwork()
	s.idle.Store(false)
	s.bucket.heal()
	for _, n := range s.allNodes() {
		n.disk.set(func(f *diskFaults) { *f = diskFaults{} })
	}
}

func (s *sim) healNetwork() {
	s.net.Heal()
	s.net.Slow(s.plan.delay, s.plan.delay/2, 0, 0)
	for _, n := range s.allNodes() {
		s.placeOffSite(n)
	}
}

// placeOffSite sets the healthy delay of a node's links, which is longer for a witness or a replica.
func (s *sim) placeOffSite(n *simNode) {
	if n.role() == store.RoleStore {
		s.net.SlowNode(n.name, 0, 0)
	} else {
		s.net.SlowNode(n.name, s.plan.remote, 0)
	}
}

// targets returns the nodes that can have faults, including those that are joining or leaving.
func (s *sim) targets() []*simNode {
	return s.nodesWhere(func(n *simNode) bool {
		n.mu.Lock()
		defer n.mu.Unlock()
		return !n.off && n.creds.Cert != nil
	})
}

func (s *sim) shuffled(nodes []*simNode) []*simNode {
	s.rng.Shuffle(len(nodes), func(i, j int) { nodes[i], nodes[j] = nodes[j], nodes[i] })
	return nodes
}

// someNodes returns one, several or all nodes. The leader comes first more often than by chance.
func (s *sim) someNodes() []*simNode {
	nodes := s.shuffled(s.targets())
	if i := slices.Index(nodes, s.leader()); s.rng.IntN(3) == 0 && i >= 0 {
		nodes[0], nodes[i] = nodes[i], nodes[0]
	}
	return nodes[:pick(s.rng, 1, 1, 1+s.rng.IntN(len(nodes)), len(nodes))]
}

func (s *sim) someNode() *simNode { return s.someNodes()[0] }

func randomPowerLoss(rng *rand.Rand) simCrash { return pick[simCrash](rng, 0, 0, 50, 90) }

func randomCrash(rng *rand.Rand) simCrash { return pick(rng, killed, randomPowerLoss(rng)) }

func (s *sim) crashSome(how simCrash) { s.planCrash(how, s.someNodes()...)() }

// planCrash returns a function that crashes nodes at the same moment. They may restart soon after.
func (s *sim) planCrash(how simCrash, nodes ...*simNode) func() {
	restart, after := s.rng.IntN(2) == 0, upTo(s.rng, 2*time.Second)
	return func() {
		for _, n := range nodes {
			n.crash(how)
			if restart {
				n.startAfter(after)
			}
		}
	}
}

// setTrap makes a random fault happen just before a certain write of a node.
func (s *sim) setTrap(n *simNode, t *diskTrap) {
	other := s.someNode()
	t.spring = pick(s.rng,
		s.planCrash(killed, n), s.planCrash(killed, n), s.planCrash(randomPowerLoss(s.rng), n), s.planCrash(randomPowerLoss(s.rng), n),
		s.planCrash(randomPowerLoss(s.rng), s.targets()...), s.planCrash(randomCrash(s.rng), other),
		func() { s.split("", n) }, func() { s.split("", n, other) })
	s.note(lineFault, "%s will have a fault at %s", n, t)
	n.disk.set(func(f *diskFaults) { f.trap = t })
}

// trapAnyWrite hits the n-th write of a node, or the n-th of a kind, so that rare writes are hit too.
// It may restart the node first, to hit its recovery.
func (s *sim) trapAnyWrite() {
	n := s.someNode()
	match := pick(s.rng, "", "", "raft/", "sync raft/wal", "raft/wal/segments", "raft/stable", "state/", "blobs/", "blobs/seg", "rename ", "remove ")
	s.setTrap(n, &diskTrap{match: match, skip: s.rng.IntN(pick(s.rng, 4, 16, 64))})
	if s.rng.IntN(4) == 0 {
		n.crash(randomCrash(s.rng))
		n.startAfter(0)
	}
}

// trapSnapshot keeps a node away until it needs a snapshot, and hits the installation or what follows.
func (s *sim) trapSnapshot() {
	n := s.someNode()
	s.fallBehind(n)
	s.setTrap(n, &diskTrap{after: pick(s.rng, "raft/incoming", "raft/install.json", "state/CURRENT"),
		match: pick(s.rng, "", "raft/", "raft/end", "sync raft/wal"), skip: s.rng.IntN(pick(s.rng, 2, 8, 32))})
	if s.rng.IntN(3) == 0 {
		s.slowNode(n)
	}
	s.bringBack(n)
}

// fallBehind takes a node away and truncates the logs of the others past its position.
func (s *sim) fallBehind(n *simNode) {
	pick(s.rng, func() { n.crash(randomCrash(s.rng)) }, func() { s.split("", n) })()
	s.pass(time.Second + upTo(s.rng, 2*time.Second))
	s.burst(3)
	s.truncateLogs(without(s.targets(), n)...)
}

func (s *sim) bringBack(n *simNode) {
	s.note(lineFault, "all links work again")
	s.net.Heal()
	n.startAfter(0)
}

// burst delivers small messages to the leader at the same moment, and does not wait for the answers.
func (s *sim) burst(count int) {
	if leader := s.leader(); slices.Contains(s.servers(), leader) {
		for range count {
			m := s.newMessage(s.rng, smallMessage)
			s.background.Go(func() { s.deliver(leader, m) })
			s.pass(upTo(s.rng, 20*time.Millisecond))
		}
	}
	s.pass(100 * time.Millisecond)
}

func (s *sim) truncateLogs(nodes ...*simNode) {
	for _, n := range nodes {
		s.beginTruncation(n)
	}
	s.pass(50 * time.Millisecond)
}

// beginTruncation does what a node does when its disk is low.
func (s *sim) beginTruncation(n *simNode) {
	s.note(lineFault, "%s truncates its log", n)
	s.background.Go(func() {
		n.do(func(p *simProcess) {
			done := make(chan struct{})
			go func() { defer close(done); _ = p.cluster.TruncateLog(1) }() // it fails during a membership change
			select {
			case <-done:
			case <-p.ctx.Done(): // Raft may never answer once it is shut down
			}
		})
	})
}

// split blocks one protocol, or all for "", between some nodes and the others.
func (s *sim) split(proto string, side ...*simNode) {
	if len(side) == 0 {
		return
	}
	s.note(lineFault, "%v cut off from the others %s", side, proto)
	for _, a := range side {
		for _, b := range s.nodesWhere(func(n *simNode) bool { return !slices.Contains(side, n) }) {
			s.net.Block(a.name, b.name, proto)
			s.net.Block(b.name, a.name, proto)
		}
	}
}

func (s *sim) partition() {
	side := s.someNodes()
	s.split(pick(s.rng, "", "", "", transport.ProtoBulk, transport.ProtoRaft, protoGossip), side[:(len(side)+1)/2]...)
}

func (s *sim) breakLink() {
	from := s.someNode()
	for _, to := range s.someNodes() {
		s.note(lineFault, "nothing passes from %s to %s", from, to)
		s.net.Block(from.name, to.name, "")
	}
}

func (s *sim) slowNetwork() {
	if s.rng.IntN(2) == 0 {
		s.slowNode(s.someNode())
		return
	}
	delay, resets := upTo(s.rng, 100*time.Millisecond), pick(s.rng, 0, 1, 5.0)
	s.note(lineFault, "the network delays by %v and resets the connection at %v%% of the writes", delay, resets)
	s.net.Slow(delay, delay, 0, resets)
}

func (s *sim) slowNode(n *simNode) {
	delay, rate := upTo(s.rng, 100*time.Millisecond), pick[int64](s.rng, 10_000, 100_000)
	s.note(lineFault, "the links of %s delay by %v and carry %d bytes per second", n, delay, rate)
	s.net.SlowNode(n.name, delay, rate)
}

func (s *sim) slowLog() { s.slowLogOf(s.someNode(), upTo(s.rng, 2*time.Second)) }

func (s *sim) slowLogOf(n *simNode, d time.Duration) {
	s.note(lineFault, "each fsync of the log of %s takes %v", n, d)
	n.disk.set(func(f *diskFaults) { f.logSync = d })
}

// freezeLeader isolates a leader that is stuck in a log write, so that it does not step down. A client
// then writes through the new leader and reads from the old one.
func (s *sim) freezeLeader() {
	old := s.leader()
	if old == nil {
		return
	}
	s.slowLogOf(old, time.Second+upTo(s.rng, 6*time.Second))
	s.split("", old)
	s.burst(1 + s.rng.IntN(3))
	s.pass(700*time.Millisecond + upTo(s.rng, time.Second))
	m, to, rng := s.newMessage(s.rng, smallMessage), pick(s.rng, s.servers()...), s.newRand(s.rng.Uint64())
	s.background.Go(func() {
		if s.deliver(to, m) == acknowledged && slices.Contains(s.servers(), old) {
			s.read(rng, old)
		}
	})
}

func (s *sim) churnLeadership() {
	for range 1 + s.rng.IntN(6) {
		s.transferLeadership()
		s.pass(upTo(s.rng, 200*time.Millisecond))
	}
}

func (s *sim) transferLeadership() {
	if leader := s.leader(); leader != nil {
		s.note(lineFault, "%s transfers leadership", leader)
		leader.do(func(p *simProcess) {
			ctx, cancel := context.WithTimeout(p.ctx, time.Second)
			defer cancel()
			_ = p.cluster.HandOver(ctx) // other faults may prevent it
		})
	}
}

func (s *sim) pauseClients() {
	s.note(lineFault, "the clients pause")
	s.idle.Store(true)
}

// fillDisks leaves too little space for new mail, too little for other nodes' bodies, or none.
func (s *sim) fillDisks() {
	for _, n := range s.someNodes() {
		s.fillDisk(n, pick[int64](s.rng, simMinFreeBytes-1, simMinFreeBytes/4, 0))
	}
}

func (s *sim) fillDisk(n *simNode, free int64) {
	held := n.disk.holdsReserve()
	if !held {
		free = max(free, simReserveBytes) // the other program does not take what the node has released
	}
	s.note(lineFault, "the disk of %s has %d bytes free", n, free)
	n.disk.set(func(f *diskFaults) { f.usedBytes, f.reserveHeld = simDiskBytes-free, held })
}

// mayChangeMembers reports whether the cluster has been whole since the last change of its members or
// loss of data, and if so, notes a new one.
func (s *sim) mayChangeMembers() bool {
	was := s.degraded
	s.degraded = true
	return !was
}

// mayDestroy is mayChangeMembers for a loss of data. Three voters survive one at a time.
func (s *sim) mayDestroy() bool { return len(voting(s.members())) >= 3 && s.mayChangeMembers() }

// victim returns a member whose data may be destroyed, or nil.
func (s *sim) victim() *simNode {
	if !s.mayDestroy() {
		return nil
	}
	return s.someNode()
}

func (s *sim) corruptBodies() {
	n := s.victim()
	if n == nil {
		return
	}
	records := n.bodyOffsets("blobs")
	for range 1 + s.rng.IntN(3) {
		file, offset := s.corrupt(n, "blobs", "seg-")
		for ; offset >= 0; offset-- {
			if digest, begins := records[path.Base(file)][offset]; begins {
				n.damaged.Store(digest, true)
				break
			}
		}
	}
}

func (s *sim) corrupt(n *simNode, dir, prefix string) (file string, offset int) {
	if file, offset = n.disk.volume.Corrupt(n.dataDir()+"/"+dir, prefix, s.rng); file != "" {
		s.note(lineFault, "a bit flips at offset %d of %s", offset, file[len(s.dir)+1:])
	}
	return file, offset
}

// damageLog flips a bit in a node's log, or deletes its entries. The node must stop rather than take
// part with less than it has acknowledged. It is replaced afterwards.
func (s *sim) damageLog() {
	n := s.victim()
	if n == nil {
		return
	}
	n.condemned.Store(true)
	hasEntries := n.is(func(p *simProcess) bool {
		_, err := p.cluster.Command(p.machine.Position().Index)
		return err == nil && !p.machine.NeedsAllBodies()
	})
	n.crash(killed)
	if hasEntries && s.rng.IntN(2) == 0 {
		s.note(lineFault, "the log of %s loses its files", n)
		s.must(n.disk.volume.Mount(nil).RemoveAll(n.dataDir() + "/raft/wal"))
		if _ = n.start(); n.running() {
			s.violation("B5: %s runs although it has lost its log", n)
		}
	} else {
		s.corrupt(n, "raft/wal", "")
		_ = n.start() // the bit may be in an entry that is never read again
	}
	s.replace(n, upTo(s.rng, 5*time.Second))
}

func (s *sim) loseDisk() {
	if n := s.victim(); n != nil {
		s.destroy(n)
	}
}

func (s *sim) destroy(n *simNode) {
	s.note(lineFault, "%s loses its disk", n)
	n.condemned.Store(true)
	n.crash(0)
	n.switchOff()
	s.replace(n, upTo(s.rng, 5*time.Second))
}

// replace adds a new node before or after it removes the old one.
func (s *sim) replace(old *simNode, after time.Duration) {
	steps := []func(){func() { s.remove(old) }, func() { s.join(old.role()) }}
	if s.rng.IntN(2) == 0 {
		slices.Reverse(steps)
	}
	s.operate(fmt.Sprintf("replace %s", old), func() {
		s.sleep(after)
		for _, step := range steps {
			step()
		}
	})
}

// resize adds a node, or removes a healthy one.
func (s *sim) resize() {
	if !s.mayChangeMembers() {
		return
	}
	if len(s.servers()) > 2+s.rng.IntN(3) {
		n := s.someNode()
		s.operate(fmt.Sprintf("remove %s", n), func() { s.remove(n) })
	} else {
		s.operate("add a node", func() { s.join(store.RoleStore) })
	}
}
