package replica

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/store"
)

// healthReport is what the last look at the node found.
type healthReport struct {
	err    error         // Ready's answer
	early  bool          // the node has not registered yet, which takes a moment
	quorum error         // why nothing can be proposed or confirmed now; nil: it can, as far as known
	lost   chan struct{} // closed when the quorum is lost, so that what is under way does not hang
}

// Ready is nil when this node can serve. Otherwise its error wraps store.ErrUnavailable (no quorum, or too far behind) or
// store.ErrNoSpace (it takes no new mail, but serves readers), and says why. It costs nothing: Run looks every Intervals.Ready.
func (r *Replica) Ready() error { return r.health.Load().err }

// quorumLost says why a request would only hang, so that it can be refused at once. If it would not, lost is closed when that changes.
func (r *Replica) quorumLost() (lost <-chan struct{}, err error) {
	h := r.health.Load()
	return h.lost, h.quorum
}

// watchHealth keeps the answer of Ready fresh. It asks again soon while there is no quorum, or the node has just started.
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
		if h.quorum != nil || h.early {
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

// probeQuorum repeats a barrier that timed out although proposals succeeded towards its end. It began
// during an outage that is over, and must not make the node refuse mail now.
func (r *Replica) probeQuorum(ctx context.Context) error {
	limit := r.cfg.Intervals.ReadyLimit
	halfway := time.Now().Add(limit / 2)
	err := r.barrier(ctx, limit)
	if last := r.lastResult.Load(); err != nil && last != nil && last.After(halfway) {
		return r.barrier(ctx, limit/2)
	}
	return err
}

func (r *Replica) checkHealth(ctx context.Context) *healthReport {
	space := r.checkDisk()
	if err := r.probeQuorum(ctx); err != nil {
		err = fmt.Errorf("no quorum, or this node is far behind: %w", err)
		return &healthReport{err: err, quorum: err}
	}
	select {
	case <-r.registered:
	default:
		return &healthReport{early: true, err: store.Errorf(store.ErrUnavailable, "this node has not registered yet")}
	}
	if r.cfg.Lag != nil {
		if lag := r.cfg.Lag(); lag > r.cfg.MaxLag {
			return &healthReport{err: store.Errorf(store.ErrUnavailable, "%d entries behind, limit %d", lag, r.cfg.MaxLag)}
		}
	}
	return &healthReport{err: space}
}
