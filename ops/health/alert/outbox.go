package alert

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/quorumail/quorumail/ops/health"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
)

const (
	// maxOutbox bounds the outbox. While it is full, further changes wait and are then sent together.
	maxOutbox = 20
	// outboxLife is how long an alert is retried.
	outboxLife = 24 * time.Hour
	// The pause between direct attempts doubles from firstRetry to lastRetry.
	firstRetry = 10 * time.Second
	lastRetry  = 10 * time.Minute
)

// outgoing is an alert that the store could not take. It is sent directly to its external
// recipients. Whoever is left gets it through the store as soon as that works again.
type outgoing struct {
	Created  time.Time         `json:"created"`
	QueueID  string            `json:"queue_id"` // keeps the Message-ID the same in all direct attempts
	Verdict  health.Verdict    `json:"verdict"`
	Raised   []health.Finding  `json:"raised"`
	Resolved []health.Finding  `json:"resolved"`
	To       []state.Recipient `json:"to"` // who has not received it yet

	pause, wait time.Duration // the last pause between direct attempts, and what is left of it
}

func (o *outgoing) text() wording { return change{o.Raised, o.Resolved}.text(o.Verdict) }

// enqueue puts an alert into the outbox and reports whether there was room.
func (a *Alerter) enqueue(c change, v health.Verdict, to []state.Recipient) bool {
	if len(a.journal.Outbox) >= maxOutbox {
		// Copies for local mailboxes must not keep new alerts from the external recipients.
		i := slices.IndexFunc(a.journal.Outbox, func(o *outgoing) bool { return len(external(o.To)) == 0 })
		if i < 0 {
			return false
		}
		a.journal.Outbox = slices.Delete(a.journal.Outbox, i, i+1)
	}
	now := time.Now()
	a.journal.Outbox = append(a.journal.Outbox, &outgoing{Created: now, QueueID: smtp.NewQueueID(now), Verdict: v, Raised: c.raised, Resolved: c.over, To: to})
	return true
}

// flushOutbox makes the attempts that are due, oldest alert first.
func (a *Alerter) flushOutbox(ctx context.Context, useStore bool, elapsed time.Duration) (failed error) {
	for _, o := range a.journal.Outbox {
		before := len(o.To)
		if useStore = useStore && a.storeOutgoing(ctx, o) == nil; useStore {
			o.To = nil
		} else if o.wait -= elapsed; o.wait <= 0 && len(external(o.To)) > 0 {
			failed = errors.Join(failed, a.attempt(ctx, o))
		}
		if len(o.To) > 0 && time.Since(o.Created) > outboxLife {
			a.cfg.Logger.Error("failed to deliver an alert for a day; giving up", "pkg", "alert", "to", addresses(o.To))
			o.To = nil
		}
		if len(o.To) != before {
			a.saveJournal()
		}
	}
	a.journal.Outbox = slices.DeleteFunc(a.journal.Outbox, func(o *outgoing) bool { return len(o.To) == 0 })
	return failed
}

// storeOutgoing hands an alert to the store. A record per node names the last one that was stored,
// so that an attempt with an unknown outcome can be repeated.
func (a *Alerter) storeOutgoing(ctx context.Context, o *outgoing) error {
	key, id := outboxLedger+a.cfg.ID, uint64(o.Created.UnixNano())
	last, err := a.readLedger(key)
	if err != nil || last.Serial == id || len(o.To) == 0 {
		return err
	}
	last.Serial = id
	_, err = a.storeMail(ctx, o.To, o.text(), last.save(key))
	return err
}

// attempt sends an alert directly, and keeps the recipients who may still get it.
func (a *Alerter) attempt(ctx context.Context, o *outgoing) error {
	o.pause = min(max(2*o.pause, firstRetry), lastRetry)
	o.wait = o.pause
	done, err := a.sendDirect(ctx, o.QueueID, o.text(), external(o.To))
	o.To = slices.DeleteFunc(slices.Clone(o.To), func(r state.Recipient) bool { return r.Remote && slices.Contains(done, r.Address) })
	return err
}

// sendDirect makes one attempt without the store. It returns the addresses that need no other
// attempt, and an error for each address that did not get the message.
func (a *Alerter) sendDirect(ctx context.Context, queueID string, text wording, to []state.Recipient) (done []string, failed error) {
	ctx, cancel := context.WithTimeout(ctx, lookTime)
	defer cancel()
	outcomes, failed := a.cfg.Direct(ctx, queueID, text, addresses(to))
	for i, o := range outcomes {
		address := to[i].Address
		if o.Result != store.AttemptDeferred {
			done = append(done, address)
		}
		if o.Result == store.AttemptDeferred || o.Result == store.AttemptFailed {
			failed = errors.Join(failed, fmt.Errorf("direct delivery to %s: %s %s", address, o.Status, o.Reason))
		} else {
			a.cfg.Logger.Info("sent an alert directly, without the queue", "pkg", "alert", "to", address, "server", o.Peer)
		}
	}
	return done, failed
}

// external returns the recipients whose mailboxes are not on this cluster.
func external(to []state.Recipient) []state.Recipient {
	return slices.DeleteFunc(slices.Clone(to), func(r state.Recipient) bool { return !r.Remote })
}

func addresses(to []state.Recipient) []string {
	out := make([]string, len(to))
	for i, r := range to {
		out[i] = r.Address
	}
	return out
}
