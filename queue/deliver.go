package queue

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// deliver tries to hand a message to another system. Before its end goes out that is written: if this process dies then, whoever goes on knows which
// recipients may have been served.
func (m *Manager) deliver(ctx contexts, items []*activeEntry, end *jobResult) error {
	a := m.newAttempt(ctx.answers, items)
	begin := time.Now()
	outs := m.send(ctx.working, items, end.job.probe, a.lastWord)
	a.stopWaiting()
	m.cfg.Metrics.AttemptSeconds.Observe(time.Since(begin).Seconds())
	end.note(outs)
	list, how, failed := a.results(ctx.working, ctx.writing, items, outs)
	i := -1
	decided := m.decideAll(list, func(*activeEntry) Outcome { i++; return how[i] })
	m.countBounces(ctx.writing, list, how, decided)
	return errors.Join(m.recordOutcomes(ctx.writing, decided), failed)
}

// note takes from outcomes what they say of their destination: it was reached if it was for one of them.
func (end *jobResult) note(outs []Outcome) {
	for _, o := range outs {
		end.reached = end.reached || o.Reached
		if o.HostDown {
			end.unreachable = cmp.Or(o.Reason, i18n.Stored("delivery.unreachable", "the destination is unreachable"))
		}
	}
	if end.reached {
		end.unreachable = ""
	}
}

// send makes the attempt. Whatever goes wrong, there is an outcome for each.
func (m *Manager) send(ctx context.Context, items []*activeEntry, way *hostProbe, lastWord func(context.Context, []*storepb.QueueEntry) (context.Context, error)) []Outcome {
	entries := entriesOf(items)
	msg, err := m.message(entries[0].Message)
	if err != nil {
		m.cfg.Logger.Error("failed to start a delivery attempt", "err", err)
		return all(entries, localError(err))
	}
	msg.LastWord, msg.probe = lastWord, way
	outs := m.cfg.Sender.Send(ctx, msg, entries)
	if len(outs) != len(entries) {
		err = fmt.Errorf("%d outcomes for %d recipients", len(outs), len(entries))
		m.cfg.Logger.Error("failed to start a delivery attempt", "err", err)
		outs = all(entries, localError(err))
	}
	for i := range outs {
		outs[i].bodyUnavailable = msg.bodyError() != nil
	}
	return outs
}

// message is a message that waits, with how to read it.
func (m *Manager) message(id uint64) (*Message, error) {
	v := m.cfg.Store.View()
	defer v.Close()
	msg, err := v.QueueMessage(id)
	if err != nil {
		return nil, fmt.Errorf("read queued message %d: %w", id, err)
	}
	email, err := v.Email(store.EmailID(msg.Email))
	if err != nil {
		return nil, fmt.Errorf("read the content of %s: %w", msg.QueueId, err)
	}
	body, err := store.BodyIDFromBytes(email.BodyId)
	if err != nil {
		return nil, err
	}
	out := &Message{QueueMessage: msg, Summary: email.Summary}
	m.attachBody(out, body)
	return out, nil
}

// orphansEvery is how often a Manager looks for attempts that nobody makes.
const orphansEvery = 15 * time.Second

// freeOrphans ends attempts of this node that are under way nowhere: an earlier process of this node began them, or this one did and was
// not told so. How they ended is not known, so they are made again.
func (m *Manager) freeOrphans(writing context.Context) {
	v := m.cfg.Store.View()
	list, err := v.Attempting(m.cfg.Self, m.cfg.Jobs*perJob+maxRefs)
	v.Close()
	if err != nil {
		m.cfg.Logger.Error("failed to scan the queue for interrupted deliveries", "err", err)
		return
	}
	var outcomes []*storepb.QueueOutcome
	for _, e := range list {
		if m.active.contains(idOf(e)) {
			continue
		}
		outcomes = append(outcomes, &storepb.QueueOutcome{Ref: refOf(e), Result: uint32(store.AttemptDeferred), Code: 451, Status: "4.3.0",
			Reason: i18n.Stored("delivery.interrupted", "the delivery attempt was interrupted; its result is unknown"), DueUnixMs: m.cfg.Now().UnixMilli()})
	}
	if len(outcomes) > 0 {
		m.cfg.Logger.Info("retrying interrupted deliveries", "count", len(outcomes))
		m.startJob(func() jobResult {
			_ = m.recordOutcomes(writing, outcomes) // if not, they are found again
			return jobResult{}
		})
	}
}
