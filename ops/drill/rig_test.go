package drill

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"io"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/health"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/state/statetest"
	"github.com/quorumail/quorumail/store/storepb"
)

const (
	electionTime = 700 * time.Millisecond
	restartTime  = 5 * time.Second
)

// rig is three Services on one real state, with a simulated network, election and clock.
type rig struct {
	*statetest.Alone
	t  *testing.T
	wg sync.WaitGroup

	// Faults, which a test sets before it starts a drill.
	copies    func(probe) int                                // how often an acknowledged probe is stored
	onRead    func(node string, body []byte) ([]byte, error) // what a node's disk returns
	onSurvey  func(*health.Report)
	sample    func(node string) (health.DrillSample, error)
	list      admin.Nodes
	backingUp bool
	staysDown bool

	mu       sync.Mutex
	nodes    map[string]*testNode
	leader   string
	kills    int
	bodies   map[store.BodyID][]byte
	settings map[string]string
}

type testNode struct {
	*Service
	handlers map[string]Handler
	stop     context.CancelFunc // nil: it is down
}

var nodeNames = []string{"n1", "n2", "n3"}

func withRig(t *testing.T, test func(*testing.T, *rig)) {
	synctest.Test(t, func(t *testing.T) {
		r := &rig{Alone: statetest.New(t), t: t, nodes: map[string]*testNode{}, leader: "n1",
			bodies: map[store.BodyID][]byte{}, settings: map[string]string{},
			copies: func(probe) int { return 1 }, onSurvey: func(*health.Report) {},
			onRead: func(_ string, body []byte) ([]byte, error) { return body, nil },
			list:   admin.Nodes{Upgrade: admin.Upgrade{State: admin.UpgradeCurrent}}}
		t.Cleanup(r.wg.Wait)
		for _, name := range nodeNames {
			r.boot(name)
		}
		test(t, r)
	})
}

func locked[T any](r *rig, f func() T) T {
	r.mu.Lock()
	defer r.mu.Unlock()
	return f()
}

func (r *rig) node(name string) testNode { return locked(r, func() testNode { return *r.nodes[name] }) }

func (r *rig) Propose(ctx context.Context, fill func(*storepb.Command)) (*storepb.Result, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	return r.Alone.Propose(ctx, fill)
}

func (r *rig) set(name, value string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.settings[name] = value
}

func (r *rig) boot(name string) {
	ctx, stop := context.WithCancel(r.t.Context())
	n := &testNode{handlers: map[string]Handler{}, stop: stop}
	n.Service = New(Config{ID: cluster.ServerID(name), Boot: uint64(time.Now().UnixNano()), Store: r, Call: r.call, Survey: r.survey,
		Lookup: func(name string) (string, bool) {
			value := locked(r, func() string { return r.settings[name] })
			return value, value != ""
		},
		Leader:      func() cluster.ServerID { return cluster.ServerID(locked(r, func() string { return r.leader })) },
		Ready:       func() error { return nil },
		Maintenance: func(context.Context, admin.Empty) (admin.Nodes, error) { return r.list, nil },
		BackupBusy:  func() bool { return r.backingUp },
		Sample:      func(context.Context, int) (health.DrillSample, error) { return r.sample(name) },
		Send: func(ctx context.Context, address string, message []byte) error {
			return r.receive(ctx, n.Service, address, message)
		},
		OpenBody: func(_ context.Context, id store.BodyID) (io.ReadCloser, error) {
			body, err := r.onRead(name, locked(r, func() []byte { return bytes.Clone(r.bodies[id]) }))
			return io.NopCloser(bytes.NewReader(body)), err
		},
		PrepareCrash: func(context.Context) (string, func(), error) { return "exec", func() { r.crashLeader(name) }, nil },
		Now:          time.Now, Logger: slog.New(slog.DiscardHandler)})
	n.Serve(func(method string, h Handler) { n.handlers[method] = h })
	r.mu.Lock()
	defer r.mu.Unlock()
	r.nodes[name] = n
	r.wg.Go(func() { _ = n.Run(ctx) })
}

func (r *rig) halt(name string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.nodes[name].stop()
	r.nodes[name].stop = nil
}

func (r *rig) crashLeader(name string) {
	r.halt(name)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.leader, r.kills = "", r.kills+1
	r.wg.Go(func() {
		task.Sleep(r.t.Context(), electionTime)
		r.mu.Lock()
		r.leader = map[string]string{"n1": "n3", "n3": "n1"}[name]
		r.mu.Unlock()
		if task.Sleep(r.t.Context(), restartTime-electionTime) && !r.staysDown {
			r.boot(name)
		}
	})
}

func (r *rig) call(ctx context.Context, to cluster.ServerID, method string, req []byte) ([]byte, error) {
	n := r.node(string(to))
	if n.stop == nil || ctx.Err() != nil {
		return nil, errors.New("connection refused")
	}
	return n.handlers[method](ctx, "", req)
}

func (r *rig) survey(context.Context) health.Report {
	var f health.Facts
	for _, name := range nodeNames {
		up := r.node(name).stop != nil
		f.Nodes = append(f.Nodes, health.Node{ID: name, Name: name, Voter: true, Reached: up, Ready: up,
			Leads: name == locked(r, func() string { return r.leader }), Vitals: &health.Vitals{Quorum: true}})
	}
	f.Drills = r.drills()
	report := health.Judge(f)
	r.onSurvey(&report)
	return report
}

// receive stands in for the SMTP server.
func (r *rig) receive(ctx context.Context, s *Service, address string, message []byte) error {
	secret, _, _ := strings.Cut(address, "@")
	account := s.ProbeAccount(secret)
	if account == 0 || s.cfg.Leader() == "" {
		return errors.New("451 try again later")
	}
	stored := append([]byte("Received: by test\r\n"), message...)
	p, _ := identify(stored, "")
	var acks []*storepb.Ack
	for _, server := range []string{statetest.ServerA, statetest.ServerB} {
		acks = append(acks, &storepb.Ack{Server: server, DataIncarnation: []byte(server)})
	}
	for i := range r.copies(p) {
		id := store.NewBodyID(sha256.Sum256(stored), [store.NonceBytes]byte{byte(i)})
		add := &storepb.AddMessage{Targets: []*storepb.Target{{Account: uint64(account)}},
			Body: &storepb.BodyRef{Id: id[:], RawBytes: int64(len(stored)), EncodedBytes: int64(len(stored)), Epoch: 1, Quorum: acks}}
		r.mu.Lock()
		r.bodies[id] = stored
		r.mu.Unlock()
		if _, err := r.Propose(ctx, func(c *storepb.Command) { c.Op = &storepb.Command_AddMessage{AddMessage: add} }); err != nil {
			return err
		}
	}
	return nil
}

func (r *rig) drills() health.Drills {
	all, err := r.node("n3").Drills()
	if err != nil {
		r.t.Error(err)
	}
	return all
}

func (r *rig) await(what string, done func() bool) {
	r.t.Helper()
	for began := time.Now(); !done(); {
		if !task.Sleep(r.t.Context(), 200*time.Millisecond) || time.Since(began) > time.Hour {
			r.t.Fatalf("waited in vain for %s: %+v", what, r.drills().Last)
		}
	}
}

func (r *rig) start(req admin.DrillRequest) health.Drill {
	r.t.Helper()
	d, err := r.node("n1").Start(r.t.Context(), req)
	if err != nil {
		r.t.Fatal(err)
	}
	return d
}

// result waits for a drill's end, and requires that it has left nothing behind.
func (r *rig) result(id string) health.Drill {
	r.t.Helper()
	r.await("the result", func() bool { last := r.drills().Last; return last != nil && last.ID == id })
	v := r.View()
	defer v.Close()
	if _, err := v.AccountByAddress(state.DrillAddress); !errors.Is(err, store.ErrNotFound) {
		r.t.Errorf("the probes' account is left: %v", err)
	}
	if removed, err := v.RemovedAccounts(); err != nil || len(removed) > 0 {
		r.t.Errorf("kept for undelete: %v, %v", removed, err)
	}
	return *r.drills().Last
}

func (r *rig) killed() int { return locked(r, func() int { return r.kills }) }

func (r *rig) finding(code string) (found health.Finding) {
	for _, f := range r.survey(r.t.Context()).Findings {
		if f.Code == code {
			found = f
		}
	}
	return found
}
