package node

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/cluster/clustertest"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/internal/monitoring/statistics"
	"github.com/quorumail/quorumail/ops/mailflow"
	"github.com/quorumail/quorumail/ops/membership"
	"github.com/quorumail/quorumail/ops/membership/join"
	"github.com/quorumail/quorumail/ops/node/identity"
	"github.com/quorumail/quorumail/ops/node/internal/meters"
	"github.com/quorumail/quorumail/ops/node/internal/ready"
	"github.com/quorumail/quorumail/ops/node/internal/serving"
	"github.com/quorumail/quorumail/ops/node/internal/space"
	"github.com/quorumail/quorumail/ops/node/machine"
	"github.com/quorumail/quorumail/protocol/membudget"
	"github.com/quorumail/quorumail/queue/route/routetest"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/replica"
)

// simNode is a machine with its disk, whether a process runs on it or not.
type simNode struct {
	s        *sim
	number   int
	name     string
	serverID cluster.ServerID
	creds    identity.Credentials
	disk     simDisk

	joined    atomic.Bool // the cluster has added it
	retired   atomic.Bool // it is being removed, or has been
	condemned atomic.Bool // its disk is lost or its log is damaged, so it may stop itself
	reverted  atomic.Bool // its disk has gone back in time since the cluster was last whole
	damaged   sync.Map    // the SHA-256 of each body whose copy the simulator has destroyed since then

	snapshots       atomic.Int64 // that it has installed
	snapshotsInARow atomic.Int64 // since it last applied an entry

	assigned      atomic.Uint32 // its store.Role, as the operator wants it
	wasWitness    atomic.Bool
	recoveryIndex atomic.Uint64 // of a replica: the highest that a node has reported

	mu      sync.Mutex
	id      identity.Node // guarded by mu, as are the following
	joiner  *join.Joiner  // until it has fetched the state
	process *simProcess   // nil while none runs
	off     bool          // it never starts again
	rng     *rand.Rand    // decides what a power loss leaves
}

func (n *simNode) String() string  { return n.name }
func (n *simNode) address() string { return n.name + ":1" }
func (n *simNode) dataDir() string { return filepath.Join(n.s.dir, n.name) }

// simProcess is one start of a node: the real parts, wired as Serve wires them, without the listeners
// for clients.
//
// Goroutines cannot be killed. A dead process is cut off from the network and from the disk instead,
// and is then shut down in the background.
type simProcess struct {
	*node
	s       *sim
	on      *simNode
	ctx     context.Context
	cancel  context.CancelFunc
	users   sync.WaitGroup // the goroutines that use the parts
	opened  atomic.Bool
	network *clustertest.Host
	gossip  *simGossip
}

func (p *simProcess) alive() bool { return p.ctx.Err() == nil }

// simMinFreeBytes is limits.min_free_disk.
const simMinFreeBytes = 64 << 20

func (n *simNode) config() *config.Config {
	return &config.Config{Name: n.name, Hostname: n.name + ".example.test", DataDir: n.dataDir(),
		Cluster: config.Cluster{Listen: n.address(), Advertise: n.address()},
		Raft:    config.Raft{LogStore: "wal", Heartbeat: 250 * time.Millisecond}, Limits: config.Limits{MinFreeDiskBytes: simMinFreeBytes}}
}

// start starts a process unless one runs. It returns the error with which the node refused to start.
func (n *simNode) start() error {
	p, joiner := n.newProcess()
	if p == nil {
		return nil
	}
	n.s.note(lineNode, "%s starts", n)
	done := make(chan error, 1)
	go func() {
		defer p.users.Done()
		defer close(done) // a fatal error ends the goroutine
		done <- p.open(joiner)
	}()
	err := <-done
	if err == nil || !p.alive() {
		return nil
	}
	if p.end(killed, fmt.Sprintf("refuses to start: %v", err)) && joiner == nil && !n.condemned.Load() {
		n.s.violation("%s does not start: %v", n, err)
	}
	return err
}

func (n *simNode) newProcess() (*simProcess, *join.Joiner) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.process != nil || n.off {
		return nil, nil
	}
	n.s.net.PowerOn(n.name)
	n.id.Starts++
	p := &simProcess{s: n.s, on: n, network: n.s.net.Host(n.name)}
	p.ctx, p.cancel = context.WithCancel(context.WithoutCancel(n.s.ctx))
	p.node = &node{memory: membudget.New(128 << 20), host: &host{cfg: n.config(), log: p.newLogger(), meters: meters.New(), id: n.id, ports: &serving.Ports{Node: n.config()},
		platform: platform{fs: n.disk.volume.Mount(p.beforeWrite), network: p.network, exit: p.exit, tune: p.tune}}}
	p.assumeRole()
	p.users.Add(1)
	n.process = p
	return p, n.joiner
}

func (p *simProcess) tune(config any) {
	p.s.plan.limits.apply(config)
	p.tuneTier(config)
	switch c := config.(type) {
	case *cluster.Config:
		c.Machine = watchedMachine{machine.Of(p.machine), p}
	case *space.ReserveConfig:
		c.HalfBytes, c.FreeBytes = simReserveFileBytes, p.on.disk.freeBytes
	case *replica.Config:
		c.FreeBytes, c.BodyFreeBytes = p.on.disk.freeBytes, p.on.disk.freeBytes
		c.Blobs, c.Log = watchedBodies{p.blobs, p}, watchedLog{c.Log, p}
		p.on.mu.Lock()
		defer p.on.mu.Unlock()
		if p.alive() { // the replica is created after the state has been fetched
			p.on.joiner = nil
		}
	case *statistics.Config:
		c.Interval = 1000 * time.Hour // calls between nodes would change what a seed does
	case *membership.TalkConfig:
		p.gossip = newSimGossip(p)
		c.Listen, c.Transport = p.on.gossipAddress().String(), p.gossip
	case *mailflow.Config:
		c.Dial = p.dialRemote
	}
}

func (p *simProcess) open(j *join.Joiner) error {
	if err := os.MkdirAll(filepath.Join(p.cfg.DataDir, "blobs"), 0o700); err != nil { // spools use the real disk
		return err
	}
	if err := space.MakeRoomToStart(p.cfg.DataDir, p.on.disk.freeBytes, p.log); err != nil {
		return err
	}
	if err := p.openStorage(nil); err != nil {
		return err
	}
	defer func() { // also after a fatal error, which ends this goroutine
		if !p.opened.Load() {
			_ = p.closeStorage() // the start has failed already
		}
	}()
	p.users.Go(func() { _ = p.reserve.Run(p.ctx) }) // it does not fail
	p.machine.OnApplied(p.checkApplied)
	unsure, err := p.machine.UnsureInline()
	if err == nil {
		err = p.openCluster(p.ctx, p.on.creds, j)
	}
	if err != nil {
		return err
	}
	defer p.opened.Store(true)
	p.checkInlineRestored(unsure)
	if err := p.mailflow.Open(routetest.Resolver(p.s.t, p.s.remote.zone)); err != nil {
		return err
	}
	p.openCalendars()
	if err := p.openCalendarMail(); err != nil {
		return err
	}
	p.ready.SetStage(ready.Serving)
	p.runPart("replica", p.replica.Run)
	p.runPart("membership", p.manager.Run)
	p.runPart("replacements", p.maintenance.Run)
	if p.s.plan.gossip {
		p.runPart("gossip", p.talker.Run)
		p.runPart("gossip streams", p.gossip.serve)
	}
	p.runTier()
	p.runRole()
	return nil
}

func (p *simProcess) runPart(name string, run func(context.Context) error) {
	p.users.Go(func() {
		if err := run(p.ctx); err != nil {
			p.exit(fmt.Errorf("%s: %w", name, err))
		}
	})
}

// exit ends the process and the calling goroutine after a fatal error.
func (p *simProcess) exit(err error) {
	switch {
	case !p.end(killed, fmt.Sprintf("stops itself: %v", err)):
	case errors.Is(err, cluster.ErrStartAgain), p.on.reverted.Load() && strings.Contains(err.Error(), "has restarted since"):
		p.on.startAfter(10 * time.Millisecond)
	case !p.on.condemned.Load() && !p.on.retired.Load():
		p.s.violation("%s stopped itself: %v", p.on, err)
	}
	runtime.Goexit()
}

// simCrash says how a process ends: killed, or the percentage of unsynced data that survives a
// power loss.
type simCrash int

const killed simCrash = -1

func (c simCrash) String() string {
	if c == killed {
		return "is killed"
	}
	return fmt.Sprintf("loses power (%d%% of the unsynced data survives)", int(c))
}

// end ends the process, and reports whether it was still alive.
func (p *simProcess) end(how simCrash, why string) bool {
	n := p.on
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.process != p {
		return false
	}
	n.cutOff(how)
	n.s.note(lineNode, "%s %s", n, why)
	return true
}

// crash ends the node's process. A power loss also takes what an earlier, killed process left unsynced.
func (n *simNode) crash(how simCrash) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.process != nil || how != killed {
		n.s.note(lineFault, "%s %s", n, how)
		n.cutOff(how)
	}
}

// cutOff needs mu. The order matters: nobody may hear of a write that the disk no longer gets.
func (n *simNode) cutOff(how simCrash) {
	n.s.net.PowerOff(n.name)
	if p := n.process; p != nil {
		n.process = nil
		p.cancel()
		n.s.background.Go(p.shutDown)
	}
	if how == killed {
		n.disk.volume.Kill()
		n.s.net.PowerOn(n.name) // the kernel resets the connections
	} else {
		n.disk.volume.PowerLoss(int(how), n.rng)
	}
}

func (p *simProcess) shutDown() {
	p.users.Wait()
	if p.opened.Load() {
		_ = errors.Join(p.replica.Close(), p.cluster.Close(), p.closeStorage()) // the errors of a dead process do not count
	}
}

// switchOff stops the node permanently.
func (n *simNode) switchOff() {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.off = true
	if n.process != nil {
		n.cutOff(killed)
	}
}

func (n *simNode) startAfter(d time.Duration) {
	n.s.background.Go(func() {
		if n.s.sleep(d) {
			_ = n.start() // start reports an unexpected refusal
		}
	})
}

// do calls f with the node's process. It reports whether there was one that outlived the call:
// only then has a client seen the result.
func (n *simNode) do(f func(p *simProcess)) bool {
	n.mu.Lock()
	p := n.process
	if p == nil || !p.opened.Load() {
		n.mu.Unlock()
		return false
	}
	done := make(chan struct{})
	p.users.Go(func() { // in a goroutine of its own, which a fatal error ends
		defer close(done)
		f(p)
	})
	n.mu.Unlock()
	<-done
	return p.alive()
}

// is reports whether the node runs and a condition holds for its process.
func (n *simNode) is(condition func(p *simProcess) bool) (holds bool) {
	return n.do(func(p *simProcess) { holds = condition(p) }) && holds
}

func (n *simNode) running() bool { return n.do(func(*simProcess) {}) }

// status returns the zero value if the node is not running.
func (n *simNode) status() (status cluster.Status) {
	n.do(func(p *simProcess) { status = p.cluster.Status() })
	return status
}

// voters returns the voters in the newest configuration that the process knows.
func (p *simProcess) voters() (nodes []*simNode) {
	for _, x := range p.cluster.Configuration().Servers {
		if x.Voter {
			nodes = append(nodes, p.s.nodeByID(store.ServerID(x.ID)))
		}
	}
	return nodes
}

func newSimNode(s *sim, number int) *simNode {
	n := &simNode{s: s, number: number, name: fmt.Sprintf("n%d", number), serverID: cluster.ServerID(fmt.Sprintf("%016d", number)), id: identity.New(number == 1),
		rng: s.newRand(uint64(100 + number))}
	n.id.ID = n.serverID
	n.disk.volume, n.disk.reserveFile = clustertest.NewVolume(), filepath.Join(n.dataDir(), "reserve")
	return n
}
