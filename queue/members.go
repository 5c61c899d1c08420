package queue

import (
	"cmp"
	"context"
	"slices"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/pipeline"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// MemberCheck applies the policy rules to a final recipient that the address named has led to. Of
// the verdict, only Reject, Hold and Reason are set.
type MemberCheck func(named, member string) (Verdict, error)

// statusBlocked marks an entry that has had no attempt, and is to fail without one. So a blocked
// member shows in the DSN, the trace and the webhooks like any other failure.
const statusBlocked = "5.7.1"

// IsBlocked reports whether a MemberCheck has blocked an entry.
func IsBlocked(e *storepb.QueueEntry) bool {
	return e.Status == statusBlocked && e.Code == 0 && e.LastUnixMs == 0
}

// Mark holds or blocks a new entry if the rules say so, and reports whether they do.
func (check MemberCheck) Mark(named string, e *storepb.QueueEntry) (bool, error) {
	v, err := check(named, e.Address)
	if err != nil || !v.Hold && !v.Reject {
		return false, err
	}
	if e.Held, e.Quarantined, e.Reason = v.Hold, false, clip(v.Reason, maxMemberReasonBytes); v.Reject {
		e.Status = statusBlocked
	}
	return true, nil
}

// maxMemberReasonBytes lets the entries of the largest group fit one command.
const maxMemberReasonBytes = 300

// memberCheck returns nil if no rule is about recipients.
func (m *Manager) memberCheck(ctx context.Context, msg *Message) MemberCheck {
	if m.cfg.Members == nil {
		return nil
	}
	return m.cfg.Members(ctx, msg)
}

// screenMembers applies the rules about single recipients to what an alias, a group or a mailing
// list has expanded to. If nobody is left to get the message, it returns the reason.
func (m *Manager) screenMembers(msg *Message, check MemberCheck, named string, op *storepb.QueueRoute) (reason string, err error) {
	if reason, err = m.dropRefusing(msg, op); err != nil || reason != "" || check == nil {
		return reason, err
	}
	for _, e := range op.Entries {
		if _, err := check.Mark(named, e); err != nil {
			return "", err
		}
	}
	v := m.cfg.Store.View()
	defer v.Close()
	var passed []*storepb.Target
	for _, t := range op.Targets {
		a, err := v.Account(store.AccountID(t.Account))
		if err != nil {
			return "", err
		}
		e := pipeline.Entry(state.Recipient{Address: a.Address, Account: store.AccountID(t.Account), Mailbox: store.MailboxID(t.Mailbox)}, 0)
		if stopped, err := check.Mark(named, e); err != nil {
			return "", err
		} else if stopped {
			op.Entries = append(op.Entries, e)
		} else {
			passed = append(passed, t)
		}
	}
	if op.Targets = passed; len(passed) > 0 || len(op.Entries) == 0 || slices.ContainsFunc(op.Entries, func(e *storepb.QueueEntry) bool { return !IsBlocked(e) }) {
		return "", nil
	}
	return op.Entries[0].Reason, nil
}

func (m *Manager) failBlocked(writing context.Context, items []*activeEntry) error {
	return m.recordOutcomes(writing, m.decideAll(items, func(it *activeEntry) Outcome {
		reason := cmp.Or(it.entry.Reason, i18n.Stored("delivery.blocked", "blocked by a policy rule")) // a hold and its release erase it
		return Outcome{Result: store.AttemptFailed, Code: 550, Status: statusBlocked, Reason: reason}
	}))
}

// Arrival returns the event of a message's first acceptance. A mailing list's copy has an envelope
// and a time of its own.
func (m *Message) Arrival(v *state.View) *storepb.TraceEvent {
	first := &storepb.TraceEvent{EnvelopeFrom: m.EnvelopeFrom, UnixMs: m.ReceivedUnixMs}
	_ = v.TraceOf(m.QueueId, func(e *storepb.TraceEvent) bool { // without a trace, only those are known
		if e.Origin != nil {
			first = e
		}
		return e.Origin == nil
	})
	return first
}
