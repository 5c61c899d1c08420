package webhook

import (
	"math/rand/v2"
	"net/http"
	"time"

	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// The retry policy of an event. It expires only if both limits are reached, so an event that has
// waited through a long pause survives its first failure.
const (
	firstRetry  = 5 * time.Second
	maxRetry    = time.Hour
	retryFor    = 5 * 24 * time.Hour
	minAttempts = 10
)

// The pauses of an endpoint.
const (
	maxOutagePause    = time.Minute
	pausePerRejection = 100 * time.Millisecond
)

// doubled returns first, doubled n times, but at most limit.
func doubled(first time.Duration, n uint32, limit time.Duration) time.Duration {
	return min(first<<min(n, 20), limit)
}

// outcomesOf returns the command that records a batch.
func outcomesOf(h *storepb.Webhook, made []*attempt, now time.Time) *storepb.WebhookOutcomes {
	op := &storepb.WebhookOutcomes{Id: h.Id, Revision: h.Revision}
	for _, a := range made {
		op.Outcomes = append(op.Outcomes, a.outcome(now))
		if a.err != nil && !op.Gone {
			op.Error, op.Gone = a.errorText(), a.status == http.StatusGone
		}
	}
	return op
}

func (a *attempt) outcome(now time.Time) *storepb.WebhookOutcome {
	o := &storepb.WebhookOutcome{Position: a.position}
	switch {
	case a.err == nil:
		o.Result = uint32(state.WebhookSent)
	case a.position.Attempts+1 >= minAttempts && now.Sub(time.UnixMilli(a.event.UnixMs)) >= retryFor:
		o.Result = uint32(state.WebhookExpired)
	default:
		wait := doubled(firstRetry, a.position.Attempts, maxRetry)
		wait = max(wait-rand.N(wait/10), a.retryAfter)
		o.Result, o.DueUnixMs = uint32(state.WebhookRetry), now.Add(wait).UnixMilli()
	}
	return o
}

// backoff protects a failing endpoint from a large backlog, whose events are all due at first.
type backoff struct {
	until   time.Time
	outages uint32 // consecutive batches that found the endpoint unavailable
}

// update sets the pause after a batch. Rejections cause only a short pause that does not grow,
// because the endpoint may well accept the events behind them.
func (b *backoff) update(made []*attempt, now time.Time) {
	var sent, unavailable bool
	var pause time.Duration
	for _, a := range made {
		sent = sent || a.err == nil
		if a.unavailable() {
			unavailable, pause = true, max(pause, a.retryAfter)
		}
	}
	if sent || !unavailable {
		b.outages = 0
	}
	if unavailable {
		pause = max(pause, doubled(time.Second, b.outages, maxOutagePause))
		b.outages++
	} else if !sent {
		pause = time.Duration(len(made)) * pausePerRejection
	}
	b.until = now.Add(pause)
}
