package node

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quorumail/quorumail/cluster/clustertest"
	"github.com/quorumail/quorumail/cluster/transport"
	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/membership/join"
	"github.com/quorumail/quorumail/ops/node/identity"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// sim is a cluster of whole nodes in one process. Only the network, the disks and the clock are
// simulated. See docs/simulator.md.
//
// The test's goroutine injects faults and waits for conditions. Clients, the operator and restarts
// run in the background.
type sim struct {
	*simHistory
	t      *testing.T
	plan   simPlan
	rng    *rand.Rand // of the test's goroutine
	net    *clustertest.Network
	dir    string // on the real disk, for spools and backups
	remote *simRemote
	ledger *simLedger
	bucket *simBucket

	ctx        context.Context // ends with the run
	background sync.WaitGroup

	operation atomic.Pointer[string] // the membership change in progress
	idle      atomic.Bool            // the clients pause
	degraded  bool                   // members have changed or data was destroyed since the cluster was last whole

	mu    sync.Mutex
	nodes []*simNode // all that ever existed; guarded by mu
}

// simulate runs f on a healthy cluster of the plan's shape.
func simulate(t *testing.T, plan simPlan, f func(s *sim)) {
	t.Helper()
	// Pooled compressors hold channels, which must not leave their bubble. Two collections empty a pool.
	defer runtime.GC()
	defer runtime.GC()
	dir, out := t.TempDir(), t.Output()
	fmt.Fprintln(out, plan)
	clustertest.Bubble(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		s := &sim{simHistory: &simHistory{began: time.Now(), out: out}, t: t, plan: plan, dir: dir, ctx: ctx, remote: newSimRemote(), bucket: newSimBucket()}
		s.rng, s.net, s.ledger = s.newRand(1), clustertest.NewNetwork(s.newRand(2)), newSimLedger(s.simHistory)
		defer s.close(cancel)
		s.healNetwork()
		s.found()
		s.operate("form the cluster", func() {
			for _, role := range plan.shape.roles[1:] {
				s.join(role)
			}
		})
		s.awaitWhole()
		s.startTiering()
		f(s)
	})
}

func (s *sim) close(cancel func()) {
	cancel()
	for _, n := range s.allNodes() {
		n.switchOff()
	}
	s.net.Heal()
	s.background.Wait()
	for _, n := range s.allNodes() {
		s.net.PowerOn(n.name) // resets the connections that still wait
	}
	time.Sleep(10 * time.Second) // by the fake clock: the last gossip probes time out
	if s.violated.Load() {
		s.t.Fail()
	}
}

// newRand returns one of the seed's independent random streams.
func (s *sim) newRand(stream uint64) *rand.Rand { return rand.New(rand.NewPCG(s.plan.seed, stream)) }

// sleep reports whether the run is still going on afterwards.
func (s *sim) sleep(d time.Duration) bool { return task.Sleep(s.ctx, d) && s.ctx.Err() == nil }

// pass lets time pass in the test's goroutine, and ends the run after a violation.
func (s *sim) pass(d time.Duration) {
	s.sleep(d)
	if s.violated.Load() {
		s.t.FailNow()
	}
}

// await polls in the test's goroutine until check returns nil. Reaching the limit is a violation.
func (s *sim) await(what string, limit time.Duration, check func() error) {
	s.note(lineCheck, "wait until %s", what)
	for deadline := time.Now().Add(limit); ; s.pass(task.TickInterval) {
		err := check()
		if err == nil {
			return
		}
		if time.Now().After(deadline) {
			s.describeNodes()
			s.violation("waited %v in vain until %s: %v", limit, what, err)
			s.t.FailNow()
		}
	}
}

// retry calls try on the running store nodes in turn, until it succeeds or the run ends.
func (s *sim) retry(try func(ctx context.Context, p *simProcess) error) bool {
	for {
		for _, n := range s.servers() {
			if n.is(func(p *simProcess) bool {
				ctx, cancel := context.WithTimeout(p.ctx, 5*time.Second)
				defer cancel()
				return try(ctx, p) == nil
			}) {
				return true
			}
		}
		if !s.sleep(task.TickInterval) {
			return false
		}
	}
}

func (s *sim) allNodes() []*simNode {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.nodes)
}

func (s *sim) nodesWhere(keep func(*simNode) bool) []*simNode {
	return slices.DeleteFunc(s.allNodes(), func(n *simNode) bool { return !keep(n) })
}

// members returns the nodes that belong to the cluster and are meant to stay.
func (s *sim) members() []*simNode {
	return s.nodesWhere(func(n *simNode) bool { return n.joined.Load() && !n.retired.Load() })
}

func (s *sim) nodeByID(id store.ServerID) *simNode {
	return s.nodesWhere(func(n *simNode) bool { return store.ServerID(n.serverID) == id })[0]
}

// leader returns a node that believes it is the leader, or nil.
func (s *sim) leader() *simNode {
	for _, n := range s.allNodes() {
		if n.is(func(p *simProcess) bool { return p.cluster.IsLeader() }) {
			return n
		}
	}
	return nil
}

func (s *sim) newNode() *simNode {
	s.mu.Lock()
	defer s.mu.Unlock()
	n := newSimNode(s, len(s.nodes)+1)
	n.off = s.ctx.Err() != nil
	s.nodes = append(s.nodes, n)
	return n
}

func (s *sim) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

// found starts the first node, and creates the accounts.
func (s *sim) found() {
	n := s.newNode()
	ca, err := transport.NewCA("simulator")
	s.must(err)
	caKey, err := ca.KeyPEM()
	s.must(err)
	key, request, err := transport.NewKey()
	s.must(err)
	cert, err := ca.SignNode(request, string(n.serverID))
	s.must(err)
	n.creds = identity.Credentials{Cert: cert, Key: key, CA: ca.PEM()}
	s.must(n.start())
	s.must(os.WriteFile(filepath.Join(n.dataDir(), identity.CAKeyFile), caKey, 0o600))
	s.must(os.WriteFile(filepath.Join(n.dataDir(), "ca.pem"), ca.PEM(), 0o600))
	n.do(func(p *simProcess) {
		if err = p.joins.Found(p.ctx, p.id); err == nil {
			err = p.createSite()
		}
	})
	s.must(err)
	n.joined.Store(true)
}

func (p *simProcess) propose(op *storepb.Command) (*storepb.Result, error) {
	return p.replica.Propose(p.ctx, func(c *storepb.Command) { c.Op = op.Op })
}

func (p *simProcess) createSite() error {
	commands := []*storepb.Command{{Op: &storepb.Command_PutDomain{PutDomain: &storepb.PutDomain{Domain: &storepb.Domain{Name: "example.test"}, Create: true}}}}
	for _, setting := range []*storepb.PutSetting{{Name: config.MailboxUndeleteWindow.Name, Value: "0s"}, {Name: config.QueueRetrySteps.Name, Value: "10s"},
		{Name: config.ArchiveEnabled.Name, Value: strconv.FormatBool(p.s.plan.load.Archive)}} {
		commands = append(commands, &storepb.Command{Op: &storepb.Command_PutSetting{PutSetting: setting}})
	}
	for _, c := range commands {
		if _, err := p.propose(c); err != nil {
			return err
		}
	}
	return errors.Join(p.createAccount(&p.s.ledger.users[0], "an"), p.createAccount(&p.s.ledger.users[1], "binh"), p.createAccount(&p.s.ledger.sender, "sender"))
}

func (p *simProcess) createAccount(a *simAccount, name string) error {
	a.address = name + "@example.test"
	res, err := p.propose(&storepb.Command{Op: &storepb.Command_PutAccount{PutAccount: &storepb.PutAccount{Account: &storepb.Account{Address: a.address}, Create: true}}})
	if err != nil {
		return err
	}
	a.id = store.AccountID(res.Id)
	if res, err = p.propose(&storepb.Command{Op: &storepb.Command_CreateMailbox{CreateMailbox: &storepb.CreateMailbox{Account: res.Id, Name: "Kept"}}}); err != nil {
		return err
	}
	v := p.replica.View()
	defer v.Close()
	inbox, err := v.MailboxByName(a.id, "INBOX")
	a.inbox, a.kept = store.MailboxID(inbox.GetId()), store.MailboxID(res.Id)
	return err
}

// operate carries out a membership change in the background, as an administrator who repeats each
// step until it works. Faults go on meanwhile.
func (s *sim) operate(what string, f func()) {
	s.note(lineFault, "the operator starts to %s", what)
	s.operation.Store(&what)
	s.background.Go(func() {
		f()
		s.note(lineNode, "the operator has finished")
		s.operation.Store(nil)
	})
}

// join adds a new node by the join protocol. Its requests are calls, because they would need TCP.
func (s *sim) join(role store.Role) *simNode {
	n, j := s.newNode(), &join.Joiner{}
	key, request, err := transport.NewKey()
	if err != nil {
		s.violation("create a key: %v", err)
	}
	n.assign(role)
	n.mu.Lock()
	n.id.Role = role.String()
	j.Identity = n.id
	n.mu.Unlock()
	r := &j.Request
	r.ID, r.Name, r.Address, r.DataIncarnation, r.CSR, r.MaxVersion = string(n.serverID), n.name, n.address(), n.id.DataIncarnation, request, state.CommandVersion
	s.retry(func(ctx context.Context, p *simProcess) (err error) {
		j.Invite, err = p.invite(ctx, role)
		r.Secret = j.Invite.Secret
		return err
	})
	var creds identity.Credentials
	if !s.retry(func(ctx context.Context, p *simProcess) (err error) { creds, err = p.admit(ctx, j); return err }) {
		return n
	}
	s.placeOffSite(n)
	n.mu.Lock()
	n.creds, n.creds.Key, n.joiner = creds, key, j
	n.mu.Unlock()
	for _ = n.start(); !n.running() && s.sleep(time.Second); { // fetching the state fails during faults
		_ = n.start()
	}
	r.Ready = true
	n.joined.Store(s.retry(func(ctx context.Context, p *simProcess) error { _, err := p.admit(ctx, j); return err }))
	s.note(lineNode, "%s has joined as a %s", n, role)
	return n
}

func (p *simProcess) invite(ctx context.Context, role store.Role) (join.Token, error) {
	res, err := p.joins.Invite(ctx, inviteRequest(role))
	if err != nil {
		return join.Token{}, err
	}
	token, _, err := join.ParseToken(res.Token)
	return token, err
}

func (p *simProcess) admit(ctx context.Context, j *join.Joiner) (identity.Credentials, error) {
	var res struct {
		Cert, CA []byte
		Error    string
	}
	raw, err := json.Marshal(j.Request)
	if err == nil {
		raw, err = p.joins.Admit(ctx, &net.TCPAddr{IP: net.IPv4(192, 0, 2, 1)}, raw)
	}
	if err == nil {
		err = json.Unmarshal(raw, &res)
	}
	if err == nil && res.Error != "" {
		err = errors.New(res.Error)
	}
	return identity.Credentials{Cert: res.Cert, CA: res.CA}, err
}

// remove takes a node out of the cluster, checks that it no longer accepts mail, and switches it off.
func (s *sim) remove(n *simNode) {
	n.retired.Store(true)
	removed := s.retry(func(ctx context.Context, p *simProcess) error {
		progress, err := p.manager.Remove(ctx, n.serverID)
		if err == nil && !progress.Done {
			err = errors.New(progress.Waiting)
		}
		return err
	})
	if !removed {
		return
	}
	s.note(lineNode, "%s has been removed", n)
	if m := s.newMessage(s.newRand(3), smallMessage); s.deliver(n, m) == acknowledged {
		s.violation("B5: %s accepted %s after its removal", n, m)
	}
	n.switchOff()
}

func (s *sim) describeNodes() {
	for _, n := range s.allNodes() {
		n.do(func(p *simProcess) {
			waits, _ := p.manager.Waits(p.ctx)
			s.note(lineCheck, "%s: %+v, ready: %v, voters: %v, waiting: %v", n, p.cluster.Status(), p.replica.Ready(), p.voters(), waits)
		})
	}
}
