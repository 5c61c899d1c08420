package webhook

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

const (
	pollInterval     = 250 * time.Millisecond
	parallelRequests = 8
	// batchTime is how long a batch starts new requests, so that a slow endpoint's progress is recorded.
	batchTime = 5 * time.Second
	// maxRetriesInBatch leaves most of a batch to new events.
	maxRetriesInBatch = state.MaxWebhookOutcomes / 2
)

// worker sends the events of one webhook. One goroutine owns its fields.
type worker struct {
	*Service
	id       uint64
	revision uint64 // of the webhook; a change ends the backoff
	backoff  backoff
	// unrecorded holds outcomes until the log takes them. Nothing is sent meanwhile, or a cluster
	// that cannot write would repeat the same events without end.
	unrecorded *storepb.WebhookOutcomes
}

// attempt is a due event, and the response once it was posted.
type attempt struct {
	position *storepb.WebhookPosition
	event    *storepb.WebhookEvent
	response
}

// run returns when ctx ends or the webhook is removed.
func (w *worker) run(ctx context.Context) {
	for {
		more, err := w.step(ctx)
		switch {
		case ctx.Err() != nil || errors.Is(err, store.ErrNotFound):
			return
		case err != nil:
			w.Logger.Warn("failed to update the backlog of a webhook", "pkg", "webhook", "err", err)
			task.Sleep(ctx, firstRetry)
		case !more:
			task.Tick(ctx, pollInterval) // events gather meanwhile, and share a command
		}
	}
}

// step sends one batch, and reports whether more events are probably due.
func (w *worker) step(ctx context.Context) (more bool, err error) {
	if w.unrecorded != nil {
		return false, w.record(ctx)
	}
	h, err := w.webhook()
	if err != nil || h.Paused != "" {
		return false, err
	}
	if h.Revision != w.revision {
		w.revision, w.backoff = h.Revision, backoff{}
	}
	if w.Now().Before(w.backoff.until) {
		return false, nil
	}
	due, err := w.dueEvents()
	if err != nil || len(due) == 0 {
		return false, err
	}
	made := w.send(ctx, h, due)
	if len(made) == 0 || ctx.Err() != nil { // a cancelled request is not the endpoint's failure
		return false, ctx.Err()
	}
	w.backoff.update(made, w.Now())
	w.unrecorded = outcomesOf(h, made, w.Now())
	if text := w.unrecorded.Error; text != "" {
		w.Logger.Warn("failed to send events to a webhook", "pkg", "webhook", "webhook", h.Name, "err", text)
	}
	return len(due) >= maxRetriesInBatch, w.record(ctx)
}

func (w *worker) record(ctx context.Context) error {
	err := w.propose(ctx, &storepb.Command{Op: &storepb.Command_WebhookOutcomes{WebhookOutcomes: w.unrecorded}})
	if err == nil {
		w.unrecorded = nil
	}
	return err
}

// webhook returns store.ErrNotFound once the worker's webhook is removed.
func (w *worker) webhook() (*storepb.Webhook, error) {
	hooks, err := w.webhooks()
	for _, h := range hooks {
		if h.Id == w.id {
			return h, nil
		}
	}
	return nil, cmp.Or(err, store.ErrNotFound)
}

// dueEvents returns the next batch. New and failed events alternate, so that neither kind can
// starve the other when batches end early.
func (w *worker) dueEvents() (batch []*attempt, err error) {
	v := w.Store.View()
	defer v.Close()
	if status, err := v.WebhookStatus(w.id); err != nil || status.Backlog == 0 {
		return nil, err
	}
	now := w.Now().UnixMilli()
	failed, failedErr := w.read(v, &storepb.WebhookPosition{Revision: 1}, maxRetriesInBatch,
		func(p *storepb.WebhookPosition) bool { return p.Revision < w.revision || p.DueUnixMs <= now })
	fresh, err := w.read(v, nil, state.MaxWebhookOutcomes-len(failed),
		func(p *storepb.WebhookPosition) bool { return p.Attempts == 0 })
	for len(fresh) > 0 && len(failed) > 0 {
		batch, fresh, failed = append(batch, fresh[0], failed[0]), fresh[1:], failed[1:]
	}
	return append(append(batch, fresh...), failed...), errors.Join(failedErr, err)
}

// read returns up to limit events from a position on, as long as they are wanted.
func (w *worker) read(v *state.View, from *storepb.WebhookPosition, limit int, wanted func(*storepb.WebhookPosition) bool) (list []*attempt, err error) {
	err = v.WebhookBacklog(w.id, from, func(p *storepb.WebhookPosition, e *storepb.WebhookEvent) bool {
		if !wanted(p) {
			return false
		}
		list = append(list, &attempt{position: p, event: e})
		return len(list) < limit
	})
	return list, err
}

// send posts events, and returns the attempts that it made. It stops early if the endpoint is
// unavailable or slow, or if the webhook changes.
func (w *worker) send(ctx context.Context, h *storepb.Webhook, due []*attempt) []*attempt {
	to, err := w.openEndpoint(h)
	if err != nil {
		due[0].err = err
		return due[:1]
	}
	defer to.close()
	var requests sync.WaitGroup
	defer requests.Wait()
	var stop atomic.Bool
	slots, start := make(chan struct{}, parallelRequests), time.Now()
	for i, a := range due {
		slots <- struct{}{}
		current, err := w.webhook()
		if err != nil || current.Revision != h.Revision || stop.Load() || time.Since(start) > batchTime {
			return due[:i]
		}
		requests.Go(func() {
			if a.response = to.post(ctx, mailPayload(a.event), w.Now()); a.unavailable() {
				stop.Store(true)
			}
			<-slots
		})
	}
	return due
}
