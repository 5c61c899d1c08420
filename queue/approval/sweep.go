package approval

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/queue"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

const (
	sweepInterval = 10 * time.Second
	settleTimeout = 30 * time.Second // for the commands about one request
)

// Run sweeps the requests while this node is the leader. It returns when ctx ends.
func (d *Desk) Run(ctx context.Context) error {
	task.OnLeader(ctx, sweepInterval, d.cfg.IsLeader, d.Sweep, func(err error) {
		d.cfg.Logger.Warn("failed to process approval requests", "err", err)
	})
	return nil
}

// Sweep expires old requests, follows changes of approvers, finishes what a failed node left undone,
// and deletes the requests of messages that have left the queue. It returns the last error.
func (d *Desk) Sweep(ctx context.Context) (failed error) {
	var ids []string
	v := d.cfg.Store.View()
	err := v.EachMemo(record.Site, requests.Kind, nil, func(key []byte, _ *storepb.Memo) bool {
		ids = append(ids, string(key))
		return true
	})
	v.Close()
	for _, id := range ids {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if err := d.settle(ctx, id); err != nil && !errors.Is(err, store.ErrConflict) {
			failed = err
		}
	}
	return errors.Join(err, failed)
}

// settleSoon does at once what the next sweep would do, so a failure only causes a delay.
func (d *Desk) settleSoon(ctx context.Context, id string) {
	if err := d.settle(ctx, id); err != nil && !errors.Is(err, store.ErrConflict) {
		d.cfg.Logger.Warn("failed to process an approval request; will retry", "request", id, "err", err)
	}
}

// settle does whatever is due for a request, one step at a time.
func (d *Desk) settle(ctx context.Context, id string) error {
	ctx, cancel := context.WithTimeout(ctx, settleTimeout)
	defer cancel()
	const maxSteps = 4 // new approvers, their notification, the sender's, the postmaster's
	for range maxSteps {
		v := d.cfg.Store.View()
		next, err := d.nextStep(ctx, v, id)
		v.Close()
		if next == nil || err != nil {
			return err
		}
		if err := next(); err != nil {
			return err
		}
	}
	return nil
}

// step proposes the commands that move a request on.
type step func() error

// nextStep returns nil if nothing is due.
func (d *Desk) nextStep(ctx context.Context, v *state.View, id string) (step, error) {
	row, err := requests.Get(v, record.Site, id)
	if err != nil || !row.Exists() {
		return nil, err
	}
	r := row.Value
	cluster, err := v.Cluster()
	switch {
	case err != nil:
		return nil, err
	case !isQueued(v, r):
		return d.commit(ctx, requests.Delete(record.Site, id)), nil
	case r.State != Pending:
		return d.release(ctx, v, r)
	case cluster.TicksMs >= r.CreatedTick+uint64(r.Wait.Milliseconds()) && Job.Check(v) == nil: // a wrong clock cannot hurry replicated time
		return func() error { return d.Decide(ctx, id, Decision{State: Expired, Who: "expiry", Via: ViaExpiry}) }, nil
	}
	approvers, err := d.approversOf(v, r)
	if err != nil {
		return nil, err
	}
	if !slices.Equal(approvers, r.Approvers) {
		row.Value.Approvers = approvers
		row.Value.Notified = slices.DeleteFunc(r.Notified, func(id store.AccountID) bool { return !slices.Contains(approvers, id) })
		return d.commit(ctx, requests.Save(row)), nil
	}
	return d.nextNotification(ctx, v, row)
}

func (d *Desk) commit(ctx context.Context, change record.Change) step {
	return func() error {
		_, err := record.Commit(ctx, d.cfg.Store, change)
		return err
	}
}

// release returns the step that lets the queue act on a decision. It leaves other holds alone.
func (d *Desk) release(ctx context.Context, v *state.View, r Request) (step, error) {
	var refs []*storepb.QueueRef
	err := eachEntry(v, r.Message, func(e *storepb.QueueEntry) {
		if e.Held && e.HeldBy == Holder && e.Reason == holdReason(r.ID) {
			refs = append(refs, &storepb.QueueRef{Message: e.Message, Number: e.Number})
		}
	})
	if err != nil || len(refs) == 0 {
		return nil, err
	}
	why := r.Refusal().Reason
	if r.State == Approved {
		why = i18n.Stored("approval.approved", "the message was approved")
	}
	return func() error { return queue.Act(ctx, d.cfg.Store, refs, store.ActionRelease, r.DecidedBy, why) }, nil
}

// holdReason names the request, because the entries of one message may wait for different ones.
func holdReason(id string) string {
	return i18n.Stored("approval.waiting", "waiting for approval (request %s)", id)
}
