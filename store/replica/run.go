package replica

import (
	"context"
	"errors"
	"fmt"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// Run does the background work until ctx ends; then it returns nil. An error means that this node must not go on: its data folder is not
// the one that the cluster knows under its id, or its body store failed. Call it once, when the log takes proposals.
func (r *Replica) Run(ctx context.Context) error {
	r.clusterChanged() // what was applied before
	i := r.cfg.Intervals
	g, ctx := errgroup.WithContext(ctx)
	loop := func(f func(context.Context) error) { g.Go(func() error { return f(ctx) }) }
	loop(r.watchHealth)
	loop(r.reportLag)
	loop(func(ctx context.Context) error { return r.watchCompactions(ctx, r.cfg.Machine.StoreMetrics) })
	loop(r.register)
	loop(func(ctx context.Context) error { return r.preloader.Run(ctx, task.Sleep) })
	loop(r.repairLoop)
	loop(r.deleteLoop)
	loop(r.freeTieredLoop)
	loop(r.follow)
	loop(r.watchReplicas)
	loop(r.reclaimLoop)
	loop(func(ctx context.Context) error {
		return r.every(ctx, i.StreamIdle, i.StreamIdle, "failed to close idle streams", func(context.Context) error { r.pools.reap(i.StreamIdle); return nil })
	})
	for _, l := range []struct {
		what  string
		every time.Duration
		do    func(context.Context) error
	}{
		{"failed to advance the cluster clock", i.Tick, r.tickWhereLeading},
		{"failed to advance the upload epoch", i.Epoch, r.leading(r.advanceEpoch)},
		{"failed to collect deleted messages", i.Sweep, r.leading(inBackground(r.sweep))},
		{"failed to create standard folders", i.Tick, r.leading(r.furnish)},
		{"failed to assign threads to older mail", i.Tick / 10, r.leading(inBackground(r.threadOlderMail))},
	} {
		loop(func(ctx context.Context) error { return r.every(ctx, l.every, l.every, l.what, l.do) })
	}
	loop(func(ctx context.Context) error {
		return r.every(ctx, i.Reconcile/60, i.Reconcile, "failed to compare the stored message bodies with the state", r.reconcile)
	})
	loop(func(ctx context.Context) error {
		return r.every(ctx, i.Compact, i.Compact, "failed to compact the message store", r.compactIfRoom)
	})
	loop(func(ctx context.Context) error {
		return r.every(ctx, i.Scrub/10, i.Scrub, "failed to scrub the message store", r.scrub)
	})
	return g.Wait()
}

// every runs a job periodically. A failure is logged with the message what, and the job runs again.
func (r *Replica) every(ctx context.Context, first, then time.Duration, what string, do func(context.Context) error) error {
	for wait := first; task.Tick(ctx, wait); wait = then {
		err := do(ctx)
		switch {
		case err == nil || ctx.Err() != nil:
		case errors.Is(err, errClocks):
			r.cfg.Logger.Error(what, "err", err)
		default:
			r.cfg.Logger.Warn(what, "err", err)
		}
	}
	return nil
}

// leading makes a job run only on the leader. Two nodes that both believe they lead do no harm,
// because commands are checked when they are applied.
// A witness leads only until a store node has caught up, and runs no jobs (W3).
func (r *Replica) leading(do func(context.Context) error) func(context.Context) error {
	return func(ctx context.Context) error { return task.WhileLeader(ctx, r.runsLeaderJobs, do) }
}

func (r *Replica) runsLeaderJobs() bool { return r.cfg.Peers.IsLeader() && r.Role() == store.RoleStore }

// maintain proposes a background command.
func (r *Replica) maintain(ctx context.Context, fill func(*storepb.Command)) error {
	ctx, cancel := context.WithTimeout(ctx, r.cfg.Intervals.Maintenance)
	defer cancel()
	_, err := r.Propose(ctx, fill)
	return err
}

// register tells the cluster that this node has started again. From then on, commands that an earlier process of this node may still have under way are
// refused. It is the first command of this process, so that a late registration of an earlier process finds nothing of this one to refuse.
func (r *Replica) register(ctx context.Context) error {
	s := &storepb.Server{Id: string(r.cfg.Self), Name: r.cfg.Name, Address: r.cfg.Address, DataIncarnation: r.cfg.DataIncarnation[:],
		MaxVersion: r.cfg.MaxVersion, Boot: r.cfg.Boot}
	for wait := 20 * time.Millisecond; ; wait = min(2*wait, r.cfg.Intervals.Ready) {
		err := r.registerOnce(ctx, s)
		if err == nil {
			close(r.registered)
			return nil
		}
		if ctx.Err() != nil {
			return nil
		}
		if !errors.Is(err, store.ErrUnavailable) && !errors.Is(err, store.ErrUnknownOutcome) {
			return fmt.Errorf("register this node: %w", err)
		}
		r.cfg.Logger.Debug("failed to register this node; will retry", "err", err)
		if !task.Sleep(ctx, wait) {
			return nil
		}
	}
}

func (r *Replica) registerOnce(ctx context.Context, s *storepb.Server) error {
	ctx, cancel := context.WithTimeout(ctx, r.cfg.Intervals.Maintenance)
	defer cancel()
	res, err := r.proposeNow(ctx, func(c *storepb.Command) {
		c.Op = &storepb.Command_RegisterServer{RegisterServer: &storepb.RegisterServer{Server: s}}
	})
	if err != nil {
		return err
	}
	return state.ResultError(res)
}
