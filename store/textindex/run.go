package textindex

import (
	"context"
	"slices"
	"time"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/store"
)

// A mailbox is indexed as soon as it has messages for a full block. Fewer messages wait for more,
// until no mail has changed for quietTime, or at most for maxDelay.
const (
	quietTime = time.Second
	maxDelay  = 10 * time.Second
)

// bulkRound is how long Run begins jobs that are not urgent before it looks for new mail again.
const bulkRound = time.Second

// readyPoll is how often Run asks a node that is not ready.
const readyPoll = time.Second

// Run builds the index and keeps it up to date until ctx ends. Damage and failures of the disk are
// not errors: Run rebuilds the index.
func (x *Index) Run(ctx context.Context) error {
	defer x.extractions.running.Wait()
	var rebuilt time.Time
	for ctx.Err() == nil {
		select {
		case reason := <-x.damaged:
			if err := x.beginAnew(reason); err != nil {
				x.cfg.Logger.Warn("failed to create a new search index", "pkg", "textindex", "err", err)
				x.failed(err)
			}
			task.Sleep(ctx, time.Until(rebuilt.Add(x.cfg.Rest))) // the disk may keep failing
			rebuilt = time.Now()
		default:
			x.wait(ctx, x.work(ctx))
		}
	}
	return nil
}

// wait returns at next, unless that is zero, shortly after the mail has changed, or at once on damage.
func (x *Index) wait(ctx context.Context, next time.Time) {
	if !x.cfg.Notified {
		defer x.changes.putBack(nil, true)
		next = earliest(next, time.Now().Add(x.cfg.Rest))
	}
	for wake := x.wake; ; wake = nil {
		var due <-chan time.Time
		if !next.IsZero() {
			due = time.After(time.Until(next))
		}
		select {
		case <-wake: // more changes are likely to follow
			next = earliest(next, time.Now().Add(quietTime))
			continue
		case reason := <-x.damaged:
			x.failed(reason) // for Run
		case <-due:
		case <-ctx.Done():
		}
		return
	}
}

// work does the jobs that are due. It returns when the next one is due, or zero if there is none.
func (x *Index) work(ctx context.Context) (next time.Time) {
	x.mu.RLock()
	w := &worker{Index: x, db: x.db, askedFor: map[store.ServerID]time.Duration{}}
	x.mu.RUnlock()
	x.pace.begin()
	for {
		jobs, next := w.dueJobs()
		if len(jobs) == 0 {
			return next
		}
		if w.reader == nil {
			w.reader = newReader(x)
		}
		clear(x.extractions.waited)
		clear(w.askedFor)
		// Each mailbox gets one block per round, so that a large mailbox does not hold up the others.
		for i, j := range jobs {
			if i > 0 && !jobs[i-1].urgent() && time.Since(j.taken) >= bulkRound {
				break
			}
			if w.db == nil || len(x.damaged) > 0 || x.pace.step(ctx) != nil {
				return time.Now()
			}
			if x.cfg.Mail.Ready() != nil {
				return time.Now().Add(readyPoll)
			}
			if err := w.do(ctx, j); err != nil && ctx.Err() == nil {
				x.cfg.Logger.Warn("failed to update the search index", "pkg", "textindex", "account", j.account, "mailbox", j.mailbox, "err", err)
				x.postpone(j, x.cfg.Rest)
			}
		}
	}
}

func (w *worker) do(ctx context.Context, j job) error {
	w.reader.account = j.account
	w.changeJob(j, func(now *job) { now.served = time.Now() })
	switch {
	case j.deleted:
		return w.remove(j)
	case !j.cleanAt.IsZero() && !j.cleanAt.After(j.taken):
		return w.clean(ctx, j)
	case j.waiting == 0 && j.deferred > 0:
		return w.revisit(ctx, j)
	}
	return w.addBlock(ctx, j)
}

// dueJobs returns copies of the jobs that are due, in their order, and when the next is due. It
// also sets w.late and the ages for w.pace.
func (w *worker) dueJobs() (jobs []job, next time.Time) {
	select {
	case <-w.wake: // update sees that change
	default:
	}
	indexerOf := w.indexers()
	w.backlog.mu.Lock()
	defer w.backlog.mu.Unlock()
	if err := w.update(); err != nil {
		w.cfg.Logger.Warn("failed to look for new mail for the search index", "pkg", "textindex", "err", err)
		next = time.Now().Add(w.cfg.Rest)
	}
	w.setGauges()
	if len(w.damaged) > 0 {
		return nil, time.Now()
	}
	now, quietAt := time.Now(), w.changes.latest().Add(quietTime)
	w.late, w.pace.behindSince, w.pace.newMailSince = map[bool]bool{}, now, now
	for queued := range w.backlog.all {
		j := *queued
		if j.taken, j.indexer = now, indexerOf(j.account); j.waiting == 0 {
			j.since = now
		}
		if j.urgent() && !j.retryAt.After(now) {
			w.pace.newMailSince = earliest(w.pace.newMailSince, j.since)
		}
		if at := j.dueAt(now, quietAt, w.outage.until); at.After(now) {
			next = earliest(next, at)
			continue
		}
		w.pace.behindSince = earliest(w.pace.behindSince, j.since)
		if j.indexer == "" && now.Sub(j.since) >= takeOverAfter {
			w.late[j.bulk] = true
		}
		jobs = append(jobs, j)
	}
	slices.SortFunc(jobs, compareJobs)
	return jobs, next
}

// urgent reports whether new mail waits.
func (j *job) urgent() bool { return j.waiting > 0 && !j.bulk }

// compareJobs puts new mail first, by its age. The other jobs take turns.
func compareJobs(a, b job) int {
	switch {
	case a.urgent() && b.urgent():
		return a.since.Compare(b.since)
	case a.urgent():
		return -1
	case b.urgent():
		return 1
	}
	return a.served.Compare(b.served)
}

func (j *job) dueAt(now, quietAt, outageUntil time.Time) time.Time {
	switch {
	case j.retryAt.After(now):
		return j.retryAt
	case j.deleted || j.waiting >= maxMessages:
		return now
	case j.waiting > 0 && j.indexer != "":
		return earliest(j.cleanAt, earliest(j.since.Add(maxDelay), quietAt).Add(copyDelay))
	case j.waiting > 0:
		return earliest(j.cleanAt, earliest(j.since.Add(maxDelay), quietAt))
	case j.deferred > 0:
		return earliest(j.cleanAt, slices.MaxFunc([]time.Time{now, outageUntil, j.revisit.at}, time.Time.Compare))
	}
	return j.cleanAt
}

// earliest returns the earlier of two times. If a is zero, it returns b.
func earliest(a, b time.Time) time.Time {
	if a.IsZero() || b.Before(a) {
		return b
	}
	return a
}

// beginAnew replaces a store that cannot be used by an empty one.
func (x *Index) beginAnew(reason error) error {
	x.cfg.Logger.Warn("failed to read the search index; rebuilding it", "pkg", "textindex", "err", reason)
	x.cfg.Metrics.Rebuilds.Inc()
	x.clearCaches()
	x.mu.Lock()
	old, generation := x.db, x.generation
	x.db = nil
	x.ChangedAll()
	x.mu.Unlock()
	if old != nil {
		if err := old.Close(); err != nil {
			x.cfg.Logger.Debug("failed to close the damaged search index", "pkg", "textindex", "err", err)
		}
		select {
		case <-x.damaged: // reported again for the old store
		default:
		}
		if err := x.cfg.FS.RemoveAll(x.folder(generation)); err != nil { // before the next one needs its room
			return err
		}
	}
	if err := x.open(generation + 1); err != nil {
		return err
	}
	_, err := x.removeFormer()
	return err
}
