package mail

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/jmapd"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// setEmails is RFC 8621 §4.6.
func (a *account) setEmails(ctx context.Context, args *jmap.SetArgs) (*jmap.SetResult, error) {
	s, err := a.beginEmails(args.IfInState)
	if err != nil {
		return nil, err
	}
	if err := s.createEach(sortedKeys(args.Create), func(id string) (jmap.Object, error) { return s.createEmail(ctx, args.Create[id]) }); err != nil {
		return nil, err
	}
	if err := s.changeEmails(ctx, s.edits(args)); err != nil {
		return nil, err
	}
	s.finishEmails()
	return &s.result, nil
}

func (a *account) beginEmails(ifInState *string) (*setter, error) {
	return a.begin(ifInState, a.emailState(), &storepb.Unchanged{Emails: new(a.Journal.Emails)})
}

// finishEmails withholds oldState if other emails have changed during the call: a client that has that state would take the new one, and never hear of them.
func (s *setter) finishEmails() {
	s.result.NewState = s.emailState()
	own := s.reported()
	if h, err := s.history(s.result.OldState); err == nil {
		c := h.Emails(math.MaxInt, true)
		if !slices.ContainsFunc(slices.Concat(c.Created, c.Updated, c.Destroyed), func(id store.EmailID) bool { return own[id.String()] == nil }) {
			return
		}
	}
	s.result.OldState = ""
}

// edit is an update or the end of an email.
type edit struct {
	id      string
	patch   jmap.Patch
	destroy bool
}

// edits has each email once, so that no two parts of a command get in each other's way.
func (s *setter) edits(args *jmap.SetArgs) (edits []edit) {
	destroyed := map[string]bool{} // false: updated
	for _, id := range args.Destroy {
		if id = s.call.Resolve(id); !destroyed[id] {
			edits, destroyed[id] = append(edits, edit{id: id, destroy: true}), true
		}
	}
	for _, given := range sortedKeys(args.Update) {
		id := s.call.Resolve(given)
		if goes, named := destroyed[id]; goes {
			jmap.Put(&s.result.NotUpdated, id, jmap.Refuse("willDestroy", "the same call destroys the email"))
		} else if named {
			jmap.Put(&s.result.NotUpdated, given, jmap.Refuse("invalidPatch", "the same call updates the email under another id"))
		} else {
			edits, destroyed[id] = append(edits, edit{id: id, patch: args.Update[given]}), false
		}
	}
	return edits
}

// maxReplans is how often in a row others may be faster.
const maxReplans = 10

// changeEmails carries edits out in as few commands as they fit in.
func (s *setter) changeEmails(ctx context.Context, edits []edit) error {
	for together, replans := len(edits), 0; len(edits) > 0; {
		p, verdicts := s.planEdits(ctx, edits[:min(together, len(edits))])
		err := s.carryOut(ctx, p)
		if errors.Is(err, store.ErrNotFound) {
			if replans++; replans < maxReplans {
				continue
			}
			err = store.Errorf(store.ErrUnavailable, "other clients keep moving the same messages")
		}
		if jmapd.AsSetError(err) != nil && len(verdicts) > 1 { // a refusal, such as of the quota, must not hit those that it is not about
			together = len(verdicts) / 2
			continue
		}
		for i, verdict := range verdicts {
			if err := s.report(edits[i], cmp.Or(verdict, err)); err != nil {
				return err
			}
		}
		edits, replans = edits[len(verdicts):], 0
	}
	return nil
}

// planEdits plans the first edits, as many as one command takes and at least one, and says of each what speaks against it.
func (s *setter) planEdits(ctx context.Context, edits []edit) (p plan, verdicts []error) {
	for _, e := range edits {
		steps, err := s.planEdit(ctx, e)
		if err == nil {
			if len(p) > 0 && len(p)+len(steps) > state.MaxNamed {
				break
			}
			p = append(p, steps...)
		}
		verdicts = append(verdicts, err)
	}
	return p, verdicts
}

func (s *setter) planEdit(ctx context.Context, e edit) (plan, error) {
	copies := s.email(e.id)
	if copies == nil {
		return nil, store.ErrNotFound
	}
	if e.destroy {
		return s.planMailboxes(copies, nil)
	}
	want, err := s.patched(ctx, copies, e.patch)
	if err != nil {
		return nil, err
	}
	flags, err := s.planKeywords(copies, want)
	if err != nil {
		return nil, err
	}
	moves, err := s.planMailboxes(copies, want.mailboxes)
	return append(flags, moves...), err
}

func (s *setter) carryOut(ctx context.Context, p plan) error {
	if len(p) == 0 {
		return nil
	}
	op := s.command(p)
	op.IfUnchanged = s.condition
	_, err := s.propose(ctx, func(c *storepb.Command) { c.Op = &storepb.Command_ChangeMessages{ChangeMessages: op} })
	return err
}

func (s *setter) report(e edit, err error) error {
	switch {
	case err != nil && e.destroy:
		return s.refuse(&s.result.NotDestroyed, e.id, err)
	case err != nil:
		return s.refuse(&s.result.NotUpdated, e.id, err)
	case e.destroy:
		s.result.Destroyed = append(s.result.Destroyed, e.id)
	default:
		jmap.Put(&s.result.Updated, e.id, nil)
	}
	return nil
}
