package filter

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"runtime/debug"
	"slices"
)

// Chain asks checks one after the other. It is a Checker itself.
type Chain []Checker

// Check merges what the checks say: the strongest action and its reply, all headers, all rules. It ends early when a check rejects, because
// nothing is stronger, and when a rule allows the message explicitly. A check that fails does not keep the others from being asked, for one
// of them may reject; if none does, the error wraps ErrUndecided, and so it is when ctx ends before the last check was asked.
func (c Chain) Check(ctx context.Context, m *Message) (Verdict, error) {
	var all Verdict
	var failed []error
	for i, checker := range c {
		if err := ctx.Err(); err != nil {
			failed = append(failed, fmt.Errorf("stopped after %d of %d checks: %w", i, len(c), err))
			break
		}
		v, err := ask(ctx, checker, m)
		if err != nil {
			failed = append(failed, err)
		}
		all.merge(v)
		if all.Action == Reject {
			return all, nil
		}
		if all.Final {
			break
		}
	}
	if len(failed) > 0 {
		return all, fmt.Errorf("filter message %s: %w: %w", m.QueueID, ErrUndecided, errors.Join(failed...))
	}
	return all, nil
}

// NeedsContent tells whether one of the checks does.
func (c Chain) NeedsContent(d Direction) bool {
	return slices.ContainsFunc(c, func(checker Checker) bool { return checker.NeedsContent(d) })
}

// ask asks one check. Checks parse what strangers send, outside of any session: a panic leaves one message undecided, and must not end the node, and
// then each node that takes the message over.
func ask(ctx context.Context, c Checker, m *Message) (v Verdict, err error) {
	defer survive(m.QueueID, &err)
	return c.Check(ctx, m)
}

// survive, deferred, makes an error of a panic.
func survive(queueID string, err *error) {
	if p := recover(); p != nil {
		slog.Error("failed to filter a message: panic", "pkg", "filter", "msg", queueID, "err", p, "stack", string(debug.Stack()))
		*err = fmt.Errorf("panic during filtering: %v", p)
	}
}

// Blocked tells whether it is a rule that rejects the message. Rules come first in a Chain, so then no other check has left a note.
func (v *Verdict) Blocked() bool { return v.Action == Reject && len(v.Rules) > 0 && len(v.Notes) == 0 }
