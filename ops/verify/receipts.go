package verify

import (
	"cmp"
	"context"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/ops/verify/internal/receipt"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

const (
	// syncPause is the least time between two fsyncs of the receipts.
	syncPause   = 250 * time.Millisecond
	expireEvery = time.Minute
)

// Receipts records the messages that this node acknowledges, outside the replicated state.
type Receipts struct {
	log     *receipt.Log
	logger  *slog.Logger
	written chan struct{}
	failing atomic.Bool
}

// OpenReceipts returns the receipts in a directory.
func OpenReceipts(dir string, logger *slog.Logger) *Receipts {
	return &Receipts{log: receipt.Open(dir), logger: logger.With("pkg", "verify"), written: make(chan struct{}, 1)}
}

// Record writes the receipt of an accepted message. A failure does not stop the mail: verify reports
// it as a period that is not covered.
func (r *Receipts) Record(op *storepb.AddMessage, res *storepb.Result) {
	e := state.Acceptance(op)
	if e == nil {
		return
	}
	rec := receipt.Receipt{UnixMs: time.Now().UnixMilli(), Index: res.Index, ID: e.Id, Source: e.Source,
		QueueID: cmp.Or(res.QueueId, e.QueueId), MessageID: e.MessageId, Sender: e.Address, Submitter: e.By}
	for i, t := range op.Targets {
		if i >= len(res.Placed) || res.Placed[i].Code == 0 {
			rec.Accounts = append(rec.Accounts, t.Account)
		}
	}
	for _, entry := range op.Queued {
		rec.Addresses = append(rec.Addresses, entry.Address)
	}
	if len(rec.Accounts)+len(rec.Addresses) == 0 {
		return // every recipient rejected it
	}
	err := r.log.Append(rec)
	if failed := r.failing.Swap(err != nil); err != nil && !failed {
		r.logger.Warn("failed to write the receipt of a message", "err", err)
	}
	task.Wake(r.written)
}

// Run syncs the receipts and deletes those that are older than keep, until ctx ends.
func (r *Receipts) Run(ctx context.Context, keep func() time.Duration) error {
	expire := time.NewTicker(expireEvery)
	defer expire.Stop()
	for {
		select {
		case <-ctx.Done():
			r.warn("failed to sync the receipts", r.log.Close())
			return nil
		case <-expire.C:
			r.warn("failed to delete old receipts", r.log.Expire(time.Now().Add(-keep()), receipt.MaxBytes))
		case <-r.written:
			if !r.failing.Load() {
				r.warn("failed to sync the receipts", r.log.Sync())
			}
			task.Sleep(ctx, syncPause)
		}
	}
}

func (r *Receipts) warn(what string, err error) {
	if err != nil {
		r.logger.Warn(what, "err", err)
	}
}
