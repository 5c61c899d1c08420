package replica

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/broken"
)

// behindProbes is for how many times Intervals.ReadyLimit a ready node may take to apply an entry
// that is committed. All nodes fall behind together under load, and must not all stop serving.
const behindProbes = 3

// healthReport is the result of the last readiness probe.
type healthReport struct {
	err    error         // Ready's answer
	early  bool          // the node has not registered yet, which takes a moment
	quorum error         // there is no quorum
	behind error         // there is a quorum, but Apply is too far behind to take new requests
	lost   chan struct{} // closed when the quorum is lost, so that proposals in progress do not hang
	// backlog is the oldest probe whose entries were not applied yet. It is nil if Apply keeps up.
	backlog *backlog
}

// backlog is a probe that reached the quorum and timed out waiting for Apply.
type backlog struct {
	barrier Behind
	began   time.Time
}

// Ready is nil when this node can serve. Otherwise its error wraps store.ErrUnavailable (no quorum, or too far behind) or
// store.ErrNoSpace (it takes no new mail, but serves readers), and says why. It costs nothing: Run looks every Intervals.Ready.
func (r *Replica) Ready() error { return r.health.Load().err }

// quorumLost returns the reason why a new request would only hang, so that it can be refused at
// once. If there is none, lost is closed when the quorum is lost.
func (r *Replica) quorumLost() (lost <-chan struct{}, err error) {
	h := r.health.Load()
	return h.lost, cmp.Or(h.quorum, h.behind)
}

// watchHealth keeps the answer of Ready fresh. It probes again soon while the node is not serving.
func (r *Replica) watchHealth(ctx context.Context) error {
	for ctx.Err() == nil {
		h := r.checkHealth(ctx)
		if ctx.Err() != nil {
			break
		}
		old := r.report(h)
		if (old.err == nil) != (h.err == nil) {
			if h.err == nil {
				r.cfg.Logger.Info("node is ready")
			} else if errors.Is(h.err, store.ErrNoSpace) {
				r.cfg.Logger.Warn("node is not ready", "err", h.err, "advice", "run quorumail space; deleted mail takes space until quorumail undelete ADDRESS --purge")
			} else {
				r.cfg.Logger.Warn("node is not ready", "err", h.err)
			}
		}
		wait := r.cfg.Intervals.Ready
		if h.quorum != nil || h.backlog != nil || h.early {
			wait = min(wait, 50*time.Millisecond)
		}
		task.Tick(ctx, wait)
	}
	return nil
}

// report publishes what was found, and tells those that wait for the loss of the quorum. It returns the report before.
func (r *Replica) report(h *healthReport) *healthReport {
	old := r.health.Load() // nobody else writes it
	h.lost = old.lost
	if h.quorum == nil && old.quorum != nil {
		h.lost = make(chan struct{})
	}
	r.health.Store(h)
	if h.quorum != nil && old.quorum == nil {
		close(old.lost)
	}
	return old
}

// probeQuorum repeats a barrier that did not reach the quorum although proposals were committed
// towards its end. It began during an outage that is over, and must not make the node refuse mail.
func (r *Replica) probeQuorum(ctx context.Context) error {
	limit, start := r.cfg.Intervals.ReadyLimit, time.Now()
	defer r.pressure.observe(start)
	defer time.AfterFunc(min(slowAnswer, limit/2), func() { task.Wake(r.admission.lagging) }).Stop()
	err := r.barrier(ctx, limit)
	if _, behind := errors.AsType[Behind](err); err == nil || behind {
		return err
	}
	if last := r.lastCommit.Load(); last != nil && last.After(start.Add(limit/2)) {
		return r.barrier(ctx, limit/2)
	}
	return err
}

func (r *Replica) checkHealth(ctx context.Context) *healthReport {
	h := &healthReport{err: r.checkDisk()}
	began := time.Now()
	err := r.probeQuorum(ctx)
	if barrier, behind := errors.AsType[Behind](err); behind && !broken.On(broken.BehindIsLost) {
		h.backlog, h.behind = r.judgeBacklog(&backlog{barrier, began})
	} else if err != nil {
		h.quorum = fmt.Errorf("no quorum: %w", err)
	}
	if err := cmp.Or(h.quorum, h.behind); err != nil {
		h.err = err
		return h
	}
	select {
	case <-r.registered:
	default:
		return &healthReport{early: true, err: store.Errorf(store.ErrUnavailable, "this node has not registered yet")}
	}
	if r.cfg.Lag != nil {
		if lag := r.cfg.Lag(); lag > r.cfg.MaxLag {
			h.err = store.Errorf(store.ErrUnavailable, "%d entries behind, limit %d", lag, r.cfg.MaxLag)
		}
	}
	return h
}

// judgeBacklog returns the oldest probe that Apply has not reached, and an error if the node should
// not serve. A node that was not serving must catch up before it begins.
func (r *Replica) judgeBacklog(latest *backlog) (oldest *backlog, err error) {
	old := r.health.Load()
	if oldest = old.backlog; oldest == nil || oldest.barrier.Applied() {
		oldest = latest
	}
	if errors.Is(old.err, store.ErrUnavailable) || time.Since(oldest.began) >= behindProbes*r.cfg.Intervals.ReadyLimit {
		return oldest, store.Errorf(store.ErrUnavailable, "this node is still applying the log: %w", latest.barrier)
	}
	return oldest, nil
}
