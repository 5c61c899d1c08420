package queue

import (
	"context"
	"errors"
	"time"

	"github.com/quorumail/quorumail/internal/pipeline"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// Lists are the site's mailing lists.
type Lists interface {
	// Process works on an entry that is addressed to a list. It returns nil if it has ended or held
	// the entry itself. After an error it is called again.
	Process(ctx context.Context, m *Message, e *storepb.QueueEntry, split Splitter) (*ListOutcome, error)
	// Failed is called when a member's copy was permanently rejected or has expired. It may be called twice.
	Failed(ctx context.Context, e *storepb.QueueEntry, o Outcome) error
}

// Splitter sorts recipients into those that are served at once and those that wait. It leaves out
// accounts that do not accept the message. If that leaves nobody, refusal is the reason.
type Splitter func([]state.Recipient) (to *storepb.QueueRoute, refusal string, err error)

// ListOutcome is how a list ends or defers an entry.
type ListOutcome struct {
	Outcome
	// Silent suppresses the DSN, because the sender may be forged or is a program.
	Silent bool
}

// countBounceTime bounds how long the outcome of a delivery waits for its bounce to be counted.
const countBounceTime = 10 * time.Second

func waitsForList(e *storepb.QueueEntry) bool { return e.ListStage != 0 && !isMemberCopy(e) }

func isMemberCopy(e *storepb.QueueEntry) bool { return store.ListStage(e.ListStage) == store.ListCopy }

// processList hands an entry to its list.
func (m *Manager) processList(ctx, writing context.Context, it *activeEntry) error {
	msg, err := m.message(it.entry.Message)
	if err != nil {
		return err
	}
	out, err := m.askLists(ctx, msg, it.entry)
	switch {
	case err == nil && out == nil:
		return nil
	case errors.Is(err, store.ErrConflict) || passing(err) && msg.bodyError() == nil || ctx.Err() != nil:
		return err
	case err != nil:
		m.cfg.Logger.Warn("failed to process a message for a mailing list; deferring it", "msg", msg.QueueId, "list", it.entry.Address, "err", err)
		out = &ListOutcome{Outcome: localError(err), Silent: msg.Account == 0}
		out.bodyUnavailable = msg.bodyError() != nil
	}
	outcomes := m.decideAll([]*activeEntry{it}, func(*activeEntry) Outcome { return out.Outcome })
	if out.Silent {
		outcomes[0].Notice, outcomes[0].Postmaster = uint32(store.NoticeNone), false
	}
	return m.recordOutcomes(writing, outcomes)
}

func (m *Manager) askLists(ctx context.Context, msg *Message, e *storepb.QueueEntry) (*ListOutcome, error) {
	if m.cfg.Lists == nil {
		return nil, errors.New("mailing lists are not configured")
	}
	if err := m.checkBody(ctx, msg); err != nil {
		return nil, err
	}
	junk := &junkPolicy{decider: m.newDecider(ctx, msg)} // for the members who have blocked the author
	members := m.memberCheck(ctx, msg)
	return m.cfg.Lists.Process(ctx, msg, e, func(boxes []state.Recipient) (*storepb.QueueRoute, string, error) {
		to := &storepb.QueueRoute{}
		to.Targets, to.Entries = pipeline.Route{To: junk.apply(boxes, m.cfg.Junk)}.Split(m.cfg.Now(), 0)
		refusal, err := m.screenMembers(msg, members, e.Address, to)
		return to, refusal, err
	})
}

// countBounces tells the lists of members' copies that have failed. No mail depends on it, so an
// error is only logged.
func (m *Manager) countBounces(ctx context.Context, items []*activeEntry, outcomes []Outcome, decided []*storepb.QueueOutcome) {
	for i, it := range items {
		if m.cfg.Lists == nil || !isMemberCopy(it.entry) || store.AttemptResult(decided[i].Result) != store.AttemptFailed {
			continue
		}
		o := outcomes[i]
		if o.Result != store.AttemptFailed { // the queue has given up, which does not blame the address
			o = Outcome{Result: store.AttemptFailed, Status: "5.4.7", Reason: decided[i].Reason}
		}
		ctx, cancel := context.WithTimeout(ctx, countBounceTime)
		if err := m.cfg.Lists.Failed(ctx, it.entry, o); err != nil {
			m.cfg.Logger.Warn("failed to count a bounce of a list member", "list", it.entry.Original, "member", it.entry.Address, "err", err)
		}
		cancel()
	}
}
