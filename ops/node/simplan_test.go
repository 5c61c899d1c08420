package node

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/blob"
	"github.com/quorumail/quorumail/store/replica"
)

// simPlan is what a seed decides before a run starts.
type simPlan struct {
	seed   uint64
	shape  simShape
	limits simLimits
	load   simLoad

	opening  simOpening // may be empty
	faults   []simFault // the kinds that this run uses
	episodes int

	delay   time.Duration // of the healthy network, one way
	remote  time.Duration // added for a witness or a replica
	gossip  bool          // otherwise its port is closed, and the nodes ask each other directly
	logSync time.Duration // of a healthy disk

	applyTime time.Duration // of each command
	hashEvery uint64        // the nodes compare their states at multiples of this index; 0: only at the end

	tierAge time.Duration // after which mail moves to an object store; 0: there is none
}

// simShape lists the roles of a cluster's nodes. The first node founds the cluster.
type simShape struct {
	name   string
	weight int
	roles  []store.Role
}

func (s simShape) voters() int {
	return len(slices.DeleteFunc(slices.Clone(s.roles), func(r store.Role) bool { return r == store.RoleReplica }))
}

func storeNodes(n int) []store.Role { return make([]store.Role, n) }

var simShapes = []simShape{
	{"1", 1, storeNodes(1)},
	{"3", 12, storeNodes(3)},
	{"5", 3, storeNodes(5)},
	{"2+witness", 12, append(storeNodes(2), store.RoleWitness)},
	{"1+replica", 1, append(storeNodes(1), store.RoleReplica)},
	{"3+replica", 4, append(storeNodes(3), store.RoleReplica)},
	{"2+witness+replica", 3, append(storeNodes(2), store.RoleWitness, store.RoleReplica)},
}

// simLimits are small enough that snapshots, truncation and garbage collection happen all the time.
type simLimits struct {
	SnapshotEntries, TrailingEntries uint64
	LogSegmentBytes                  int
	BodySegmentBytes, InlineBytes    int64
	Collect                          time.Duration // between upload epochs, compactions and so on
}

// simLoad describes the clients.
type simLoad struct {
	Clients       int
	Pause         time.Duration // the longest between two operations of a client
	LargePercent  int           // of the messages, whose bodies travel outside the log
	RemotePercent int           // of the messages, which have a remote recipient
	ChangePercent int           // of the operations, which move or expunge
	Backups       bool
	Features      bool // calendars, a legal hold, recalls and bulk flag changes
	Archive       bool
}

func pick[T any](rng *rand.Rand, from ...T) T { return from[rng.IntN(len(from))] }

func pickWeighted[T any](rng *rand.Rand, from []T, weight func(T) int) T {
	var all []T
	for _, x := range from {
		for range weight(x) {
			all = append(all, x)
		}
	}
	return pick(rng, all...)
}

// upTo returns a duration below limit. Short durations are more likely, because most races need them.
func upTo(rng *rand.Rand, limit time.Duration) time.Duration {
	return time.Duration(rng.Int64N(max(1, int64(limit)>>rng.IntN(4))))
}

func newSimPlan(seed uint64, shapes []simShape) simPlan {
	rng := rand.New(rand.NewPCG(seed, 0))
	p := simPlan{seed: seed, shape: pickWeighted(rng, shapes, func(s simShape) int { return s.weight }), episodes: 3 + rng.IntN(4),
		delay:   pick(rng, 100*time.Microsecond, time.Millisecond, 10*time.Millisecond),
		remote:  pick(rng, 0, 25*time.Millisecond, 50*time.Millisecond),
		logSync: pick(rng, 0, time.Millisecond, 10*time.Millisecond)}
	p.limits = simLimits{SnapshotEntries: pick[uint64](rng, 2, 8, 16, 32, 65536), TrailingEntries: pick[uint64](rng, 1, 4, 16, 64, 4096),
		LogSegmentBytes: pick(rng, 8<<10, 64<<10), BodySegmentBytes: pick[int64](rng, 8<<10, 64<<10), InlineBytes: pick[int64](rng, 1<<10, 2<<10),
		Collect: pick(rng, 2*time.Second, 5*time.Second)}
	p.load = simLoad{Clients: 1 + rng.IntN(4), Pause: pick(rng, 500*time.Millisecond, time.Second, 3*time.Second), LargePercent: pick(rng, 0, 30, 70),
		RemotePercent: pick(rng, 0, 20, 50), ChangePercent: pick(rng, 5, 30), Backups: rng.IntN(10) == 0}
	// A run that uses few kinds of faults repeats and combines them more often than one that uses all.
	for percent := pick(rng, 15, 30, 100); len(p.faults) < 2; {
		p.faults = nil
		for _, f := range simFaults() {
			if rng.IntN(100) < percent {
				p.faults = append(p.faults, f)
			}
		}
	}
	if p.shape.voters() >= 3 && rng.IntN(3) == 0 {
		p.opening = pick(rng, simOpenings...)
		p.episodes -= 2
		if p.opening.longLogs {
			p.limits.SnapshotEntries, p.limits.TrailingEntries = 65536, 4096
		}
	}
	p.gossip = rng.IntN(2) == 0
	return p
}

// withFeatures adds what only whole runs have, and not the scenarios. It draws from a random stream of its own.
func (p simPlan) withFeatures() simPlan {
	rng := rand.New(rand.NewPCG(p.seed, 5))
	p.applyTime, p.hashEvery = pick(rng, 0, 200*time.Microsecond, 5*time.Millisecond), pick[uint64](rng, 8, 32)
	p.load.Features, p.load.Archive = rng.IntN(2) == 0, rng.IntN(5) == 0
	for _, f := range []simFault{{"slow Apply", 1, (*sim).slowApply}, {"overload", 1, (*sim).overload}, {"reverted disk", 1, (*sim).revertDisk}} {
		if rng.IntN(3) == 0 {
			p.faults = append(p.faults, f)
		}
	}
	return p
}

func (p simPlan) String() string {
	var faults []string
	for _, f := range p.faults {
		faults = append(faults, f.name)
	}
	return fmt.Sprintf("seed %d: shape %s, network delay %v (off site %v), log fsync %v, apply %v, gossip %v, tier age %v\nlimits: %+v\nload: %+v\nopening: %s\nfaults: %s",
		p.seed, p.shape.name, p.delay, p.remote, p.logSync, p.applyTime, p.gossip, p.tierAge, p.limits, p.load, p.opening, strings.Join(faults, ", "))
}

// apply sets the limits in the configuration of a part.
func (l simLimits) apply(config any) {
	switch c := config.(type) {
	case *cluster.Config:
		c.SnapshotEntries, c.TrailingEntries, c.SegmentBytes = l.SnapshotEntries, l.TrailingEntries, l.LogSegmentBytes
	case *blob.Config:
		c.SegmentBytes, c.LargeBytes = l.BodySegmentBytes, 32<<10
	case *replica.Config:
		c.InlineBytes = l.InlineBytes
		i := &c.Intervals
		i.Tick, i.Sweep, i.Epoch, i.Compact, i.Reconcile, i.Scrub = l.Collect, l.Collect, l.Collect, l.Collect, 2*l.Collect, 4*l.Collect
	}
}
