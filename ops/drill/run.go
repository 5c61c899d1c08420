package drill

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/ops/health"
	"github.com/quorumail/quorumail/ops/internal/peercall"
)

const (
	pollEvery = 100 * time.Millisecond
	// rereadEvery is the pause before a node that lacks some bodies reads all probes again.
	rereadEvery = 2 * time.Second
	// stepTimeout bounds the wait for every node to accept probes, or to have all their bodies.
	stepTimeout = 30 * time.Second
	// clientTimeout is how long the client of an attended drill may be silent.
	clientTimeout = 10 * time.Second
	// sampleTimeout is how long restoring a sample may make no progress. It reads the backup's whole state.
	sampleTimeout = 15 * time.Minute
	// maxReasonBytes bounds a stored reason, which can quote other programs.
	maxReasonBytes = 2000
)

var (
	errLeaderChanged = i18n.Errorf(nil, "drill.leader-changed", "the leader changed while the drill was starting")
	errClientLost    = i18n.Errorf(nil, "drill.client-lost", "the command that started it ended before the drill did")
)

// run is a drill that this node coordinates.
type run struct {
	id          string
	clientCalls atomic.Int64

	// Owned by coordinate.
	service  *Service
	job      job
	failures []i18n.Message
}

// coordinate runs a drill and stores its result.
func (s *Service) coordinate(ctx context.Context, j job) {
	r := &run{id: j.ID, service: s, job: j}
	s.current.Store(r)
	defer s.current.Store(nil)
	s.cfg.Logger.Info("drill started", "drill", j.ID, "leader", j.Leader, "scheduled", j.Scheduled)
	err := r.execute(ctx)
	if ctx.Err() != nil {
		return // this node is stopping; another node closes the drill
	}
	d := r.job.Drill
	switch {
	case len(r.failures) > 0:
		d.Result, d.Reason = health.DrillFailed, health.NewText(i18n.Join("; ", r.failures...))
	case errors.Is(err, errClientLost):
		d.Result, d.Reason = health.DrillInterrupted, reasonOf(err)
	case err != nil:
		d.Result, d.Reason = health.DrillRefused, reasonOf(err)
	default:
		d.Result = health.DrillPassed
	}
	s.cfg.Logger.Info("drill ended", "drill", d.ID, "result", d.Result, "reason", d.Reason.EN, "pause_ms", d.PauseMs, "lost", d.Lost, "duplicated", d.Duplicated)
	for { // without a quorum, the result waits here
		err := s.finish(ctx, d)
		if err == nil || !task.Sleep(ctx, lookEvery) {
			return
		}
		s.cfg.Logger.Debug("failed to store the drill's result; will retry", "err", err)
	}
}

// reasonOf returns the text of an error in all languages.
func reasonOf(err error) health.Text {
	m := i18n.New("drill.reason", "%s", err)
	if len(m.Text) > maxReasonBytes {
		m = i18n.Literal(string([]rune(m.Text)[:maxReasonBytes/4]))
	}
	return health.NewText(m)
}

// execute returns an error if the leader was left running, or if the client has gone. What goes
// wrong after the leader's process has ended is in r.failures.
func (r *run) execute(ctx context.Context) error {
	if err := r.begin(ctx); err != nil {
		return err
	}
	sending, abort := context.WithCancel(ctx)
	defer abort()
	ss := startSenders(sending, r.service, r.id, r.job.Nodes)
	k, err := r.killLeader(ctx, ss)
	if err != nil {
		abort()
		ss.finish()
		return err
	}
	killedAt := time.Now()
	nodes := r.job.Nodes
	if r.awaitReturn(ctx, k.Boot, killedAt) {
		r.fail(awaitProbes(ctx, ss))
	} else {
		nodes = slices.DeleteFunc(slices.Clone(nodes), func(m member) bool { return m.ID == r.job.LeaderID })
	}
	acknowledged := r.measure(ss.finish(), killedAt)
	r.announce(ctx, health.DrillChecking)
	r.checkProbes(ctx, nodes, acknowledged)
	if r.job.Restore {
		r.announce(ctx, health.DrillRestoring)
		r.fail(r.restoreSample(ctx, nodes))
	}
	return r.awaitClient(ctx)
}

func (r *run) fail(err error) {
	if err != nil {
		r.failures = append(r.failures, reasonOf(err).AsMessage())
	}
}

// save stores the drill's progress.
func (r *run) save(ctx context.Context, phase string) error {
	r.job.Phase = phase
	return r.service.update(ctx, func(h *history) error {
		if !h.runs(r.id) {
			return errNotRunning
		}
		h.Job.Drill = r.job.Drill
		return nil
	})
}

// announce is save where the drill can go on without it.
func (r *run) announce(ctx context.Context, phase string) {
	if err := r.save(ctx, phase); err != nil {
		r.service.cfg.Logger.Debug("failed to store the drill's progress", "err", err)
	}
}

// begin creates an empty account for the probes.
func (r *run) begin(ctx context.Context) error {
	if err := r.save(ctx, health.DrillProbing); err != nil {
		return err
	}
	now, err := r.service.latestOf(ctx, r.id)
	if err != nil {
		return err
	}
	if err := r.service.removeAccount(ctx, now.account); err != nil {
		return err
	}
	return r.service.createAccount(ctx)
}

// poll calls try, with pauses, until it returns nil or the time is over. It returns the last error.
func poll(ctx context.Context, pause, timeout time.Duration, try func() error) error {
	for began := time.Now(); ; {
		if err := try(); err == nil || time.Since(began) >= timeout || !task.Sleep(ctx, pause) {
			return err
		}
	}
}

// awaitProbes waits until every node has acknowledged new probes of both sizes.
func awaitProbes(ctx context.Context, ss *senders) error {
	since := time.Now()
	return poll(ctx, pollEvery, stepTimeout, func() error {
		node, err := ss.missing(since)
		if node == nil {
			return nil
		}
		return i18n.Errorf(nil, "drill.no-probes", "%s does not accept probes by SMTP: %s", node.Name, cmp.Or(err, context.DeadlineExceeded))
	})
}

// awaitClient waits for a new call from the client of an attended drill.
func (r *run) awaitClient(ctx context.Context) error {
	before := r.clientCalls.Load()
	return poll(ctx, pollEvery, clientTimeout, func() error {
		if r.job.Attended && r.clientCalls.Load() == before {
			return errClientLost
		}
		return nil
	})
}

// killLeader ends the leader's process, if probes flow and the cluster is still healthy.
func (r *run) killLeader(ctx context.Context, ss *senders) (k killed, err error) {
	if err := awaitProbes(ctx, ss); err != nil {
		return k, err
	}
	r.job.ReturnBy = r.service.cfg.Now().Add(r.job.Timeout)
	if err := r.save(ctx, health.DrillProbing); err != nil { // from here on, alerts expect the failure
		return k, err
	}
	if err := r.awaitClient(ctx); err != nil { // which thus learns how long its node may be away
		return k, err
	}
	if _, err := r.service.preflight(ctx); err != nil {
		return k, err
	}
	if k, err = ask[killed](ctx, r.service, r.job.LeaderID, methodKill, request{Drill: r.id}); err != nil {
		return k, i18n.Errorf(nil, "drill.not-killed", "%s did not confirm that it ends its process: %s", r.job.Leader, err)
	}
	r.job.Method = k.Method
	return k, nil
}

// awaitReturn waits for a new leader and for a new process of the old one. It reports whether the
// old leader serves again.
func (r *run) awaitReturn(ctx context.Context, boot uint64, killedAt time.Time) bool {
	ctx, cancel := context.WithTimeout(ctx, r.job.Timeout)
	defer cancel()
	err := poll(ctx, pollEvery, r.job.Timeout, func() error {
		if id := r.service.cfg.Leader(); r.job.NewLeader == "" && id != "" && id != r.job.LeaderID {
			r.job.NewLeader = r.nameOf(id)
			r.announce(ctx, health.DrillFailover)
		}
		now, err := ask[uint64](ctx, r.service, r.job.LeaderID, methodState, request{})
		if err == nil && now == boot {
			err = errors.New("the process has not ended yet")
		}
		return err
	})
	if r.job.NewLeader == "" {
		r.fail(i18n.Errorf(nil, "drill.no-election", "no other node became the leader"))
	}
	if err != nil {
		r.fail(i18n.Errorf(nil, "drill.no-return", "%s did not return to service within %s", r.job.Leader, r.job.Timeout.String()))
		return false
	}
	r.job.ReturnMs = time.Since(killedAt).Milliseconds()
	return true
}

func (r *run) nameOf(id cluster.ServerID) string {
	for _, m := range slices.Concat(r.job.Nodes, r.job.Witnesses) {
		if m.ID == id {
			return m.Name
		}
	}
	return string(id)
}

// measure records what the senders saw, and returns the probes that were acknowledged.
func (r *run) measure(all []delivery, killedAt time.Time) (acknowledged []probe) {
	var last error
	for _, d := range all {
		if d.ended.After(killedAt) {
			r.job.PauseMs = max(r.job.PauseMs, d.ended.Sub(d.began).Milliseconds())
		}
		if d.err != nil {
			last = d.err
			continue
		}
		acknowledged = append(acknowledged, d.probe)
	}
	r.job.Sent, r.job.Acknowledged = len(all), len(acknowledged)
	if last != nil {
		r.fail(i18n.Errorf(nil, "drill.undelivered", "%d probes could not be delivered: %s", len(all)-len(acknowledged), last))
	}
	return acknowledged
}

// checkProbes has each node read its own copy of every probe.
func (r *run) checkProbes(ctx context.Context, nodes []member, acknowledged []probe) {
	var all []inventory
	for _, n := range nodes {
		var found inventory
		err := poll(ctx, rereadEvery, stepTimeout, func() (err error) {
			if found, err = ask[inventory](ctx, r.service, n.ID, methodRead, request{Drill: r.id}); err == nil && found.Unreadable > 0 {
				err = errFetching
			}
			return err
		})
		if err != nil && !errors.Is(err, errFetching) {
			r.fail(i18n.Errorf(nil, "drill.unchecked", "the probes on %s could not be checked: %s", n.Name, err))
			continue
		}
		if lost, duplicated, damaged := count(acknowledged, []inventory{found}); lost+duplicated+damaged > 0 {
			r.fail(i18n.Errorf(nil, "drill.wrong-probes", "probes on %s: %d lost, %d duplicated, %d damaged", n.Name, lost, duplicated, damaged))
		}
		all = append(all, found)
	}
	r.job.Lost, r.job.Duplicated, r.job.Damaged = count(acknowledged, all)
}

var errFetching = errors.New("the node lacks some bodies")

// restoreSample asks the nodes in turn, because a backup in a directory may be on only one of them.
func (r *run) restoreSample(ctx context.Context, nodes []member) error {
	var reason health.Text
	for _, n := range nodes {
		res, err := peercall.Ask[sampled](ctx, r.service.cfg.Call, n.ID, methodSample, request{Drill: r.id})
		if err != nil {
			reason = reasonOf(err)
			continue
		}
		if res.Error == nil {
			if r.job.Backup = &res.Sample; res.Sample.Mismatched > 0 {
				return i18n.Errorf(nil, "drill.backup-differs", "%d messages of backup %s differ from the live data", res.Sample.Mismatched, res.Sample.Name)
			}
			return nil
		}
		if reason = *res.Error; !res.TryOther {
			break
		}
	}
	return i18n.Errorf(nil, "drill.backup-unreadable", "no sample could be restored from the newest backup: %s", reason.AsMessage())
}
