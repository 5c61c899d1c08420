package rules

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"unicode"

	"google.golang.org/protobuf/proto"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/sieve"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// withheld is why an action is not done although nothing is wrong with its rule.
type withheld string

func (w withheld) Error() string { return string(w) }

// fault is why an action cannot be done until somebody changes its rule.
type fault struct{ sieve.Reason }

func newFault(why i18n.Message) error { return fault{sieve.ReasonOf(why)} }

// decide makes the ruling.
func (r *run) decide(ctx context.Context) error {
	actions, err := r.actions()
	if err != nil {
		return err
	}
	if i := slices.IndexFunc(actions, is(sieve.Reject, sieve.Ereject)); i >= 0 {
		return r.do(ctx, actions[i]) // of a message that is refused nothing else comes
	}
	r.discards = slices.ContainsFunc(actions, is(sieve.Discard))
	// What is filed comes first: a message that its owner's rules put into Junk is neither answered nor forwarded.
	files := is(sieve.Keep, sieve.FileInto)
	for _, first := range []bool{true, false} {
		for _, a := range actions {
			if files(a) != first {
				continue
			}
			if err := r.do(ctx, a); err != nil {
				return err
			}
		}
	}
	if proto.Size(r.ruling) > maxRulingBytes {
		r.ruling.Copies, r.ruling.Memos, r.ruling.Notes, r.keep = nil, nil, nil, sieve.Action{Kind: sieve.Keep}
		clear(r.copies)
		r.fail(&sieve.Error{Script: actions[0].Script, Line: actions[0].Line,
			Reason: sieve.ReasonOf(i18n.New("userfilter.too-many-actions", "the filters request too many actions for one delivery"))})
	}
	return r.finish(ctx)
}

// finish keeps a message with which something went wrong.
func (r *run) finish(ctx context.Context) error {
	kept := r.filed(func(f *storepb.Filing) bool { return f.Mailbox == r.mailbox && f.Create == "" })
	if r.failure != nil && !kept || r.mustKeep && !r.stored() {
		if len(r.copies) >= maxCopies {
			r.keep.Edits = sieve.HeaderEdits{}
		}
		if err := r.file(ctx, r.keep); err != nil {
			return err
		}
	}
	r.silenceForwards()
	return r.tellOfFailure(ctx)
}

// do adds an action to the ruling, or notes why not. Its error is the store's.
func (r *run) do(ctx context.Context, a sieve.Action) (err error) {
	switch a.Kind {
	case sieve.Keep, sieve.FileInto:
		err = r.file(ctx, a)
	case sieve.Redirect:
		if err = r.forward(ctx, a); err != nil {
			r.keepInstead(a)
		}
	case sieve.Vacation:
		err = r.answer(ctx, a)
	case sieve.Notify:
		err = r.notifyOthers(ctx, a)
	case sieve.Reject, sieve.Ereject:
		err = r.refuse(ctx, a)
	case sieve.Discard:
		r.note(a, i18n.Stored("userfilter.discarded", "discarded"))
	}
	result := "withheld"
	switch why := err.(type) {
	case nil:
		result = "done"
	case withheld:
		r.note(a, undone(a, why))
	case fault:
		r.fail(&sieve.Error{Script: a.Script, Line: a.Line, Reason: why.Reason})
	default:
		return err
	}
	r.Metrics.Actions.WithLabelValues(string(a.Kind), result).Inc()
	return nil
}

// keepInstead has the message kept because a forward does not leave. A copy that the site wants of all mail must not bring back what is discarded.
func (r *run) keepInstead(a sieve.Action) {
	r.mustKeep = r.mustKeep || !r.discards || !r.isSiteCopy(a)
}

// undone is the trace text for an action that was withheld.
func undone(a sieve.Action, why withheld) string {
	switch a.Kind {
	case sieve.Redirect:
		return i18n.Stored("userfilter.not-forwarded-because", "not forwarded to %s: %s", a.Address, why)
	case sieve.Vacation:
		return i18n.Stored("userfilter.no-auto-reply", "no auto-reply: %s", why)
	}
	return i18n.Stored("userfilter.no-notification", "no notification: %s", why)
}

// refuse has the message refused. After its 250 that takes a notice, which is not sent to an address that is likely to be forged (RFC 5429 §2.1).
func (r *run) refuse(ctx context.Context, a sieve.Action) error {
	if why := cmp.Or(r.unwanted(), r.forged()); r.taken && why != "" {
		r.note(a, i18n.Stored("userfilter.discarded-silently", "discarded without a bounce: %s", why))
		return nil
	}
	reason, err := r.checkedReason(ctx, a)
	if err != nil {
		return err
	}
	r.ruling.Kind, r.ruling.Reason = uint32(store.RulingRefused), cmp.Or(reason, i18n.Stored("userfilter.default-rejection", "Rejected by the recipient's mail filter"))
	r.note(a, i18n.Stored("userfilter.rejected", "rejected: %s", r.ruling.Reason))
	return nil
}

// note adds a line to the message's trace.
func (r *run) note(a sieve.Action, text string) {
	if len(r.ruling.Notes) < state.MaxRulingNotes {
		r.ruling.Notes = append(r.ruling.Notes, said(a, text))
	}
}

// said says which rule did something.
func said(a sieve.Action, what string) string {
	switch {
	case a.Rule != "":
		what = i18n.Stored("userfilter.named-rule", "rule %.60q (%s, line %d): %s", a.Rule, a.Script, a.Line, what)
	case a.Script != "":
		what = i18n.Stored("userfilter.script-line", "%s, line %d: %s", a.Script, a.Line, what)
	}
	return oneLine(what)
}

// oneLine makes a text fit for a command and for a screen: scripts may put into it what a stranger wrote.
func oneLine(s string) string {
	s = strings.Join(strings.FieldsFunc(s, unicode.IsControl), " ")
	return strings.ToValidUTF8(s[:min(len(s), state.MaxNoteBytes)], "")
}
