package statecheck

import (
	"context"
	"crypto/rand"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/health"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/replica"
	"github.com/quorumail/quorumail/store/state"
)

const (
	// The leader begins a round after compareEvery. It does so after retryEvery if the last round did
	// not end in agreement, and after missedRetry if a node has missed it.
	compareEvery = 24 * time.Hour
	retryEvery   = time.Hour
	missedRetry  = time.Minute

	// firstRoundAfter lets the nodes of a new or restarted cluster come up first.
	firstRoundAfter = time.Minute
	// followInterval is how often a node reads the current round.
	followInterval = 2 * time.Second
)

// ComparerConfig is what a Comparer needs. All fields are required.
type ComparerConfig struct {
	Self    cluster.ServerID
	Machine *state.Machine
	Replica *replica.Replica
	Cluster *cluster.Node
	// Wanted asks for a round as soon as the node is ready. The Comparer clears it.
	Wanted *atomic.Bool
	// Outvoted must stop the node from serving: its state at index differs from that of the majority.
	Outvoted func(index uint64, majority []string)
	Now      func() time.Time
	Logger   *slog.Logger
}

// Comparer is this node's part in the rounds that compare the states of all nodes.
type Comparer struct {
	cfg  ComparerConfig
	wake chan struct{}

	mu      sync.Mutex
	waiting *state.View        // as of the latest request, until it is hashed; guarded by mu
	cancel  context.CancelFunc // of the hashing in progress; guarded by mu
	stopped bool               // guarded by mu

	// own is the last hash that this process computed. A record is no reason to stop: it may be from
	// before a rebuild. Only Run uses it.
	own report
	// awaited is set while some voter has been away since this node's start. If this node was reverted,
	// that voter may have other entries of the same term, which only a round shows. Only Run uses it.
	awaited bool
}

// NewComparer must be called before the machine applies anything.
func NewComparer(cfg ComparerConfig) *Comparer {
	c := &Comparer{cfg: cfg, wake: make(chan struct{}, 1), cancel: func() {}}
	cfg.Machine.OnApplied(func(a state.Applied) {
		if a.HashRequested {
			c.replaceWaiting(cfg.Machine.View(), false)
		}
	})
	return c
}

// replaceWaiting abandons the previous round, whose answers nobody reads any longer.
func (c *Comparer) replaceWaiting(v *state.View, stop bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.cancel()
	if c.waiting != nil {
		c.waiting.Close()
	}
	if c.waiting, c.stopped = v, c.stopped || stop; c.stopped && v != nil {
		c.waiting = nil
		v.Close()
	}
	task.Wake(c.wake)
}

// Close releases the view that waits to be hashed. Run must have returned.
func (c *Comparer) Close() { c.replaceWaiting(nil, true) }

// Register adds the admin method "replicas.compare".
func (c *Comparer) Register(s *admin.Server) {
	admin.HandleLong(s, "replicas.compare", func(ctx context.Context, _ admin.Empty) (health.Comparison, error) { return c.Compare(ctx) })
	s.Describe(admin.Method{Name: "replicas.compare", Summary: "Compare the data of all nodes now, and rebuild a node that differs", Effect: admin.Changes, Who: admin.SiteAdmins})
}

// Run answers requests, follows their outcome, and on the leader begins the daily round.
func (c *Comparer) Run(ctx context.Context) error {
	started := time.Now()
	for errors.Is(c.cfg.Replica.Ready(), store.ErrUnavailable) && task.Sleep(ctx, roundInterval) {
	}
	c.awaited = c.someVoterIsAway()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-c.wake:
		case <-time.After(task.Aligned(followInterval)):
		}
		err := errors.Join(c.hashWaiting(ctx), c.follow(ctx, time.Since(started) > firstRoundAfter))
		if err != nil && !store.IsOutage(err) {
			c.cfg.Logger.Warn("failed to compare this node's data with that of the others", "pkg", "node", "err", err)
		}
	}
}

func (c *Comparer) hashWaiting(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	c.mu.Lock()
	v := c.waiting
	c.waiting, c.cancel = nil, cancel
	c.mu.Unlock()
	if v == nil {
		return nil
	}
	defer v.Close()
	r, err := readRound(v)
	if err != nil {
		return err
	}
	pace := c.cfg.Replica.NewPace()
	if r.Urgent {
		pace = func(ctx context.Context, _ int) error { return ctx.Err() }
	}
	index, hash, err := v.Hash(func(bytes int) error { return pace(ctx, bytes) })
	if err == nil {
		c.own = report{r.ID, index, hash}
	}
	return err
}

func (c *Comparer) current() (round, error) {
	v := c.cfg.Replica.View()
	defer v.Close()
	return readRound(v)
}

// follow takes the next step in the current round.
func (c *Comparer) follow(ctx context.Context, settled bool) error {
	r, err := c.current()
	if err != nil {
		return err
	}
	own := report{Round: r.ID}
	if c.own.Round == r.ID {
		own = c.own
	}
	if hash, majority := r.majority(); hash != "" && own.Hash != "" && hash != own.Hash && r.hashes[string(c.cfg.Self)] == own.Hash {
		c.cfg.Outvoted(own.Index, majority)
		return nil
	}
	if err := c.cfg.Replica.Ready(); errors.Is(err, store.ErrUnavailable) {
		return nil
	}
	if c.awaited && !c.someVoterIsAway() {
		c.awaited = false
		c.cfg.Wanted.Store(true)
	}
	if told, answered := r.hashes[string(c.cfg.Self)]; r.names[string(c.cfg.Self)] != "" && (!answered || own.Hash != "" && told != own.Hash) {
		return c.answer(ctx, own)
	}
	if c.cfg.Wanted.Load() || settled && c.cfg.Cluster.IsLeader() && c.isDue(r) {
		err := c.begin(ctx, false)
		c.cfg.Wanted.CompareAndSwap(true, err != nil)
		return err
	}
	return nil
}

func (c *Comparer) answer(ctx context.Context, own report) error {
	c.mu.Lock()
	soon := c.waiting != nil
	c.mu.Unlock()
	if soon {
		return nil
	}
	_, err := record.Commit(ctx, c.cfg.Replica, reports.Put(record.Site, string(c.cfg.Self), own))
	if err == nil {
		task.Wake(c.wake) // this may have been the last answer
	}
	return err
}

func (c *Comparer) isDue(r round) bool {
	age := c.cfg.Now().Sub(r.At).Abs()
	switch {
	case age >= compareEvery:
		return true
	case r.agreed() || c.unreachable(c.voters()) != "":
		return false
	case r.missed():
		return age >= missedRetry
	}
	return age >= retryEvery && len(r.pending()) == 0 // a new round would end their hashing
}

func (c *Comparer) voters() (ids []string) {
	for _, s := range c.cfg.Cluster.Configuration().Servers {
		if s.Voter {
			ids = append(ids, string(s.ID))
		}
	}
	return ids
}

func (c *Comparer) someVoterIsAway() bool {
	contacts := c.cfg.Cluster.Contacts()
	return slices.ContainsFunc(c.voters(), func(id string) bool {
		with, tried := contacts[cluster.ServerID(id)]
		return id != string(c.cfg.Self) && (!tried || with.Trouble != "")
	})
}

// unreachable returns the id of one of the nodes that does not respond, or "".
func (c *Comparer) unreachable(ids []string) string {
	contacts := c.cfg.Cluster.Contacts()
	if i := slices.IndexFunc(ids, func(id string) bool { return contacts[cluster.ServerID(id)].Trouble != "" }); i >= 0 {
		return ids[i]
	}
	return ""
}

// possible reports whether there is anything to compare, and whether the cluster can store a request.
func (c *Comparer) possible(v *state.View) (bool, error) {
	record, err := v.Cluster()
	return record.GetVersion() >= store.FormatRecords && len(c.cfg.Cluster.Configuration().Servers) > 1, err
}

// begin starts a round, if one is possible.
func (c *Comparer) begin(ctx context.Context, urgent bool) error {
	v := c.cfg.Replica.View()
	defer v.Close()
	if possible, err := c.possible(v); err != nil || !possible {
		return err
	}
	last, err := readRound(v)
	cr, clusterErr := v.Cluster()
	if err := errors.Join(err, clusterErr); err != nil {
		return err
	}
	next := request{ID: rand.Text(), Cluster: cr.ClusterId, At: c.cfg.Now(), Voters: c.voters(), Urgent: urgent, Before: last.comparison()}
	if next.Before.Since.IsZero() {
		next.Before.Since = next.At
	}
	_, err = record.Commit(ctx, c.cfg.Replica, requests.Put(record.Site, "", next))
	return err
}

// Comparison returns the outcome of the rounds so far.
func (c *Comparer) Comparison() (health.Comparison, error) {
	r, err := c.current()
	return r.comparison(), err
}

// Compare runs a round and waits for all voters. There is no time limit, because hashing takes longer
// the larger the state is. It fails if a voter is down.
func (c *Comparer) Compare(ctx context.Context) (health.Comparison, error) {
	v := c.cfg.Replica.View()
	possible, err := c.possible(v)
	older := olderNode(v, c.voters())
	v.Close()
	if err != nil || !possible {
		return health.Comparison{}, err
	}
	if older != "" {
		return health.Comparison{}, i18n.Errorf(store.ErrConflict, "node.compare-older", "%s runs an older version, which cannot compare its data: upgrade it first", older)
	}
	for {
		if err := c.begin(ctx, true); err != nil {
			return health.Comparison{}, err
		}
		if r, err := c.awaitAnswers(ctx); err != nil || !r.missed() {
			return r.comparison(), err
		}
		task.Sleep(ctx, followInterval)
	}
}

// awaitAnswers follows a newer round if one begins meanwhile.
func (c *Comparer) awaitAnswers(ctx context.Context) (round, error) {
	for {
		r, err := c.current()
		if err != nil || len(r.pending()) == 0 {
			return r, err
		}
		if id := c.unreachable(r.pending()); id != "" && c.cfg.Cluster.Meet(cluster.ServerID(id)).Trouble != "" {
			return r, i18n.Errorf(store.ErrUnavailable, "node.compare-unreachable", "%s is unreachable, so its data cannot be compared", r.names[id])
		}
		if !task.Sleep(ctx, roundInterval) {
			return r, ctx.Err()
		}
	}
}

// RequireAgreement runs a round, and fails unless all voters have the same state.
func (c *Comparer) RequireAgreement(ctx context.Context) error {
	found, err := c.Compare(ctx)
	if err != nil || len(found.Differ) == 0 {
		return err
	}
	return i18n.Errorf(store.ErrConflict, "node.compare-differs", "the data of %s differs: see \"quorumail status\", and try again when the nodes agree", strings.Join(found.Differ, ", "))
}

// AgreedSince is RequireAgreement for a caller that cannot wait and will ask again. It begins a
// round if none has begun since t.
func (c *Comparer) AgreedSince(ctx context.Context, t time.Time) (bool, error) {
	v := c.cfg.Replica.View()
	possible, err := c.possible(v)
	v.Close()
	if err != nil || !possible {
		return err == nil, err
	}
	r, err := c.current()
	if err == nil && r.At.Before(t) {
		return false, c.begin(ctx, false)
	}
	return r.agreed(), err
}
