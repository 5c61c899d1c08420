package queue

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// jobResult is what came of a job.
type jobResult struct {
	job         *job // nil: of nothing in the active queue
	reached     bool
	unreachable string // why the destination is
}

// startJobs starts jobs, as long as there are any and they may.
func (m *Manager) startJobs(ctx contexts) {
	m.active.perDest = m.cfg.PerDestination()
	for m.jobs < m.cfg.Jobs && m.mayWork() {
		m.running.Add(1) // before leaving is looked at: who leaves waits for what it may not have kept from beginning
		j := m.nextJob()
		if j == nil {
			m.running.Add(-1)
			return
		}
		m.startJob(func() jobResult { return m.runJob(ctx, j) })
		m.running.Add(-1)
	}
}

// mayWork tells whether this node can begin anything now. Where only the disk is low, mail still leaves, which needs no room: the disks of all nodes may be low,
// and then nobody else would send it.
func (m *Manager) mayWork() bool {
	err := m.cfg.Store.Ready()
	m.active.noRoom = errors.Is(err, store.ErrNoSpace)
	return err == nil || m.active.noRoom
}

// nextJob finds the next one. What goes another way by now is queued anew, so that no job is for two destinations.
func (m *Manager) nextJob() *job {
	for !m.leaving.Load() {
		now := m.cfg.Now()
		j := m.active.nextJob(now, m.cfg.Jobs-m.jobs)
		if j == nil || !m.rerouted(j) {
			return j
		}
		m.requeue(j, now)
	}
	return nil
}

// rerouted tells whether some of a job's entries go elsewhere by now than to its destination.
func (m *Manager) rerouted(j *job) bool {
	if !isRemote(j.dest) {
		return false
	}
	last := "" // most jobs are for one domain
	return slices.ContainsFunc(j.entries, func(it *activeEntry) bool {
		domain := smtp.DomainOf(it.entry.Address)
		same := domain == last
		last = domain
		return !same && m.cfg.Sender.Destination(domain) != j.dest
	})
}

// startJob runs a job in a goroutine of its own.
func (m *Manager) startJob(f func() jobResult) {
	m.jobs++
	m.running.Add(1)
	go func() { m.ended <- f() }()
}

// finishJob takes note of what a job met, and reads what its entries wait for now.
func (m *Manager) finishJob(writing context.Context, end jobResult) {
	m.jobs--
	m.running.Add(-1)
	j, now := end.job, m.cfg.Now()
	if j == nil {
		return
	}
	if m.rerouted(j) { // what was met may have been another destination
		end.reached, end.unreachable = false, ""
	}
	if end.reached {
		m.active.dests.reached(j.dest)
	}
	if end.unreachable != "" {
		m.active.dests.unreachable(j.dest, end.unreachable, now)
	}
	m.requeue(j, now)
	if end.unreachable != "" {
		m.deferForBackOff(writing, map[string]bool{j.dest: true}, now)
	}
}

// requeue takes a job out of the active queue, and puts in what its entries wait for now.
func (m *Manager) requeue(j *job, now time.Time) {
	m.active.finishJob(j)
	v := m.cfg.Store.View()
	defer v.Close()
	for _, it := range j.entries {
		m.reread(v, idOf(it.entry), it.changed, now)
	}
}

// deferForBackOff defers what waits for those destinations, of some, that are left alone, and writes why.
func (m *Manager) deferForBackOff(writing context.Context, some map[string]bool, now time.Time) {
	backOffs := map[string]*backOff{}
	for name := range some {
		if r := m.active.backOffOf(name, now); r != nil {
			backOffs[name] = r
		}
	}
	if len(backOffs) == 0 {
		return
	}
	j := m.active.takeWaiting(slices.Sorted(maps.Keys(backOffs))...)
	if j == nil {
		return
	}
	m.startJob(func() jobResult {
		outcomes := m.decideAll(j.entries, func(it *activeEntry) Outcome {
			return Outcome{Result: store.AttemptDeferred, Code: 451, Status: "4.4.1", Reason: backOffs[it.dest].reason, HostDown: true}
		})
		for i, o := range outcomes {
			if store.AttemptResult(o.Result) == store.AttemptDeferred {
				o.DueUnixMs = backOffs[j.entries[i].dest].retryAt.UnixMilli() + int64(i) // in their order, as soon as the destination is tried again
			}
		}
		if m.recordOutcomes(writing, outcomes) != nil {
			task.Sleep(writing, afterTrouble)
		}
		return jobResult{job: j}
	})
}

// afterTrouble is how long what could not be done keeps its place among the jobs, so that it is not tried again at once.
const afterTrouble = time.Second

// runJob does what a job's entries wait for.
func (m *Manager) runJob(ctx contexts, j *job) jobResult {
	if !isRemote(j.dest) {
		working, cancel := context.WithTimeout(ctx.working, m.cfg.Inside)
		defer cancel()
		ctx.working = working
	}
	end := jobResult{job: j}
	err := m.runKind(ctx, j, &end)
	switch {
	case err == nil:
		return end
	case errors.Is(err, store.ErrConflict) || errors.Is(err, store.ErrNotFound) || errors.Is(err, errNotOurs) || passing(err) || ctx.working.Err() != nil:
		m.cfg.Logger.Info("queue job did not finish; it will be retried", "what", strings.TrimSpace(j.dest), "err", err)
	default:
		m.cfg.Logger.Error("failed to process queue entries", "what", strings.TrimSpace(j.dest), "err", err)
	}
	task.Sleep(ctx.run, afterTrouble)
	return end
}

func (m *Manager) runKind(ctx contexts, j *job, end *jobResult) error {
	switch j.dest {
	case destNotice:
		return m.notify(ctx.working, ctx.writing, j.entries)
	case destIn:
		return m.judge(ctx.working, ctx.writing, j.entries)
	case destBlocked:
		return m.failBlocked(ctx.writing, j.entries)
	case destList:
		return m.processList(ctx.working, ctx.writing, j.entries[0])
	case destLocal:
		return m.placeLocal(ctx.working, ctx.writing, j.entries)
	}
	passed, err := m.screen(ctx, j.entries)
	if len(passed) == 0 {
		return err
	}
	return errors.Join(err, m.deliver(ctx, passed, end))
}

// now is the moment at which something is decided.
func (m *Manager) now() moment {
	at := moment{unixMs: m.cfg.Now().UnixMilli()}
	v := m.cfg.Store.View()
	defer v.Close()
	if cr, err := v.Cluster(); err == nil {
		at.tickMs = cr.TicksMs
	}
	return at
}

// decideAll decides for each of a job's entries.
func (m *Manager) decideAll(items []*activeEntry, of func(*activeEntry) Outcome) []*storepb.QueueOutcome {
	at, policy := m.now(), m.cfg.Policy().filled()
	var out []*storepb.QueueOutcome
	for _, it := range items {
		out = append(out, decide(policy, at, it.sender, it.entry, of(it)))
	}
	return out
}

// recordOutcomes writes outcomes, and counts them.
func (m *Manager) recordOutcomes(ctx context.Context, outcomes []*storepb.QueueOutcome) error {
	for _, o := range outcomes {
		m.cfg.Metrics.Attempts.WithLabelValues(resultName(store.AttemptResult(o.Result))).Inc()
	}
	forwards := m.failedForwards(outcomes)
	var failed error
	for len(outcomes) > 0 {
		n := min(len(outcomes), maxRefs/2)
		if _, err := m.outcomes.write(ctx, outcomes[:n]); err != nil {
			m.cfg.Logger.Error("failed to record delivery results; the deliveries will be repeated", "count", n, "err", err)
			failed = err
		}
		outcomes = outcomes[n:]
	}
	if failed == nil && len(forwards) > 0 {
		m.tellForwarders(ctx, forwards)
	}
	return failed
}

func resultName(r store.AttemptResult) string {
	switch r {
	case store.AttemptDelivered:
		return "delivered"
	case store.AttemptDeferred:
		return "deferred"
	case store.AttemptDiscarded:
		return "discarded"
	}
	return "failed"
}
