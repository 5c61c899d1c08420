package queue

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/pipeline"
	"github.com/quorumail/quorumail/queue/addressee"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// judge does for messages of the queue "in" what was not done when they were taken: the checks, unless somebody overruled them, and the
// routing.
func (m *Manager) judge(ctx, writing context.Context, items []*activeEntry) error {
	msg, err := m.message(items[0].entry.Message)
	if err != nil {
		return err
	}
	// The sender check, the filters and the recipients' blocked senders all need the body.
	if err := m.checkBody(ctx, msg); err != nil {
		return m.deferUnavailable(writing, items, err)
	}
	if held, err := m.holdIfRevoked(ctx, msg, items); held || err != nil {
		return err
	}
	var fresh, released, done []*activeEntry // an administrator may have released some recipients only
	for _, it := range items {
		switch {
		case m.cfg.Judge == nil || it.entry.Judged && it.entry.Status != store.StatusUnchecked:
			done = append(done, it)
		case it.entry.Judged:
			released = append(released, it)
		default:
			fresh = append(fresh, it)
		}
	}
	return errors.Join(m.check(ctx, writing, msg, fresh), m.check(ctx, writing, msg, released), m.routeAll(ctx, writing, msg, done, Verdict{}))
}

// check asks the checks, and does what they say.
func (m *Manager) check(ctx, writing context.Context, msg *Message, items []*activeEntry) error {
	if len(items) == 0 {
		return nil
	}
	v, err := m.cfg.Judge.Judge(ctx, m.asItCame(msg), entriesOf(items))
	if err := msg.bodyError(); err != nil { // the verdict is not about the whole message
		return m.deferUnavailable(writing, items, err)
	}
	if err != nil {
		m.cfg.Logger.Warn("failed to filter a queued message; deferring it", "msg", msg.QueueId, "err", err)
		v = Verdict{Tempfail: true, Stranger: v.Stranger, Reason: i18n.Stored("delivery.filtering-failed", "filtering failed: %s", err.Error())}
	}
	if v.Hold && items[0].entry.Judged { // its release overrules the hold, but not a checker that puts it off
		v.Hold, v.Tempfail = false, v.Unchecked
	}
	switch {
	case v.Reject:
		return m.recordOutcomes(writing, m.decideAll(items, func(*activeEntry) Outcome {
			return Outcome{Result: store.AttemptFailed, Code: 550, Status: "5.7.1", Reason: v.Reason}
		}))
	case v.Tempfail:
		return m.checkLater(ctx, writing, msg, items, v)
	case v.Quarantine || v.Junk || v.Unchecked || len(v.Headers)+len(v.Changes) > 0:
		return m.rewrite(ctx, writing, msg, items, v)
	}
	return m.routeAll(ctx, writing, msg, items, v)
}

// asItCame is a message as checks would have seen it before its 250.
func (m *Manager) asItCame(msg *Message) *Message {
	came := *msg
	came.Open = func(ctx context.Context) (io.ReadCloser, error) {
		body, err := msg.Open(ctx)
		if err != nil {
			return nil, err
		}
		_, _, rest, err := cutTrace(body)
		if err != nil {
			return nil, errors.Join(err, body.Close())
		}
		return struct {
			io.Reader
			io.Closer
		}{rest, body}, nil
	}
	v := m.cfg.Store.View()
	defer v.Close()
	if err := v.TraceOf(msg.QueueId, func(e *storepb.TraceEvent) bool { came.Origin = e.Origin; return e.Origin == nil }); err != nil {
		m.cfg.Logger.Warn("failed to read the origin of a queued message", "msg", msg.QueueId, "err", err)
	}
	return &came
}

// checkLater has entries wait for the checks. A stranger hears neither of the delay nor of its end: what has waited for too long is quarantined.
func (m *Manager) checkLater(ctx, writing context.Context, msg *Message, items []*activeEntry, v Verdict) error {
	outcomes := m.decideAll(items, func(it *activeEntry) Outcome {
		o := Outcome{Result: store.AttemptDeferred, Code: 451, Status: "4.3.0", Reason: v.Reason}
		if it.entry.Judged {
			o.Status = store.StatusUnchecked // or its release would count as its check next time
		}
		return o
	})
	if !v.Stranger {
		return m.recordOutcomes(writing, outcomes)
	}
	for _, o := range outcomes {
		if store.AttemptResult(o.Result) == store.AttemptFailed {
			return m.rewrite(ctx, writing, msg, items, Verdict{Quarantine: true, Reason: o.Reason})
		}
		o.Notice = uint32(store.NoticeNone)
	}
	return m.recordOutcomes(writing, outcomes)
}

// RetryChecks makes what waits for its checks at this node due, for a checker is back. If that fails, it is tried in its time.
func (m *Manager) RetryChecks(ctx context.Context) {
	var refs []*storepb.QueueRef
	v := m.cfg.Store.View()
	err := v.Due(m.cfg.Self, state.DueEntry{DueUnixMs: m.cfg.Now().UnixMilli()}, 1<<62, func(d state.DueEntry) bool {
		if d.Queue == store.QueueIn {
			refs = append(refs, &storepb.QueueRef{Message: d.Message, Number: d.Number})
		}
		return len(refs) < m.cfg.InMemory
	})
	v.Close()
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	if err := errors.Join(err, Act(ctx, m.cfg.Store, refs, store.ActionRetry, "checks", i18n.Stored("delivery.scanner-back", "a scanner is available again"))); err != nil {
		m.cfg.Logger.Warn("failed to retry messages that are waiting for a scanner", "err", err)
	}
}

func (m *Manager) routeAll(ctx, writing context.Context, msg *Message, items []*activeEntry, v Verdict) error {
	if len(items) == 0 {
		return nil
	}
	if !v.Hold {
		if err := m.fileSentCopy(ctx, msg); err != nil {
			return err
		}
	}
	var failed error
	decisions, members := m.newDecider(ctx, msg), m.memberCheck(ctx, msg)
	for _, it := range items {
		if err := m.route(ctx, writing, msg, it, v, decisions, members); err != nil {
			failed = err // the others need not wait for it
		}
	}
	return failed
}

// deferAll has entries wait for their next attempt.
func (m *Manager) deferAll(writing context.Context, items []*activeEntry, reason string) error {
	return m.recordOutcomes(writing, m.decideAll(items, func(*activeEntry) Outcome {
		return Outcome{Result: store.AttemptDeferred, Code: 451, Status: "4.3.0", Reason: reason}
	}))
}

// route finds out where a recipient of the queue "in" goes.
func (m *Manager) route(ctx, writing context.Context, msg *Message, it *activeEntry, v Verdict, decisions decider, members MemberCheck) error {
	op := &storepb.QueueRoute{Ref: refOf(it.entry), Checks: clip(v.Reason, 900), Hold: v.Hold}
	if !v.Hold {
		junk := &junkPolicy{decider: decisions, junk: it.entry.Junk}
		targets, entries, err := m.resolveEntry(ctx, it.entry, junk)
		switch {
		case errors.Is(err, store.ErrNotFound) || errors.Is(err, store.ErrInvalid):
			return m.failUnknown(writing, it)
		case err != nil:
			return m.deferAll(writing, []*activeEntry{it}, i18n.Stored("delivery.lookup-failed", "recipient lookup failed: %s", err.Error()))
		}
		for _, t := range targets {
			t.EnforceQuota = true // what has no room waits in the queue "local"
		}
		if it.entry.Junk && msg.Account == 0 {
			pipeline.QuarantineForwards(entries, msg.EnvelopeFrom == "")
		}
		op.Targets, op.Entries, op.Checks = targets, entries, clip(junk.reason(v.Reason), 900)
		if reason, err := m.screenMembers(msg, members, it.entry.Address, op); err != nil {
			return m.deferAll(writing, []*activeEntry{it}, i18n.Stored("delivery.filtering-failed", "filtering failed: %s", err.Error()))
		} else if reason != "" {
			return m.failRefused(writing, it, reason)
		}
	}
	_, err := m.cfg.Store.Propose(ctx, func(c *storepb.Command) { c.Op = &storepb.Command_QueueRoute{QueueRoute: op} })
	if err != nil {
		return fmt.Errorf("route a message: %w", err)
	}
	return nil
}

func (m *Manager) failUnknown(writing context.Context, it *activeEntry) error {
	return m.recordOutcomes(writing, m.decideAll([]*activeEntry{it}, func(*activeEntry) Outcome {
		return Outcome{Result: store.AttemptFailed, Code: 550, Status: "5.1.1", Reason: i18n.Stored("delivery.unknown-recipient", "the recipient address does not exist")}
	}))
}

// resolveEntry finds the mailboxes and queue entries for whoever had an entry's address when the message was accepted.
func (m *Manager) resolveEntry(ctx context.Context, e *storepb.QueueEntry, junk *junkPolicy) ([]*storepb.Target, []*storepb.QueueEntry, error) {
	address, err := m.addresseeOf(e)
	if err != nil {
		return nil, nil, err
	}
	route, err := pipeline.Resolve(ctx, m.cfg.Resolver, address)
	if route.Via != "" {
		route.To = junk.apply(route.To, m.cfg.Junk)
	}
	targets, entries := route.Split(m.cfg.Now(), 0)
	if again, failed := m.addresseeOf(e); failed != nil || again != address {
		return nil, nil, errors.New("the recipient's account is being renamed")
	}
	return targets, entries, err
}

func (m *Manager) addresseeOf(e *storepb.QueueEntry) (string, error) {
	v := m.cfg.Store.View()
	defer v.Close()
	return addressee.Of(v, e)
}
