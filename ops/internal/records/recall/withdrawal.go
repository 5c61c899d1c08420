package recall

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// clockSkew is how much earlier than its acceptance another node may have dated a copy.
const clockSkew = time.Hour

// withdrawal takes a user's own message back. Its copies are deleted, not retained: the sender still
// has the message, and retained copies would be storage that no quota counts.
type withdrawal struct {
	s *Service
	*submission
	emails  map[uint64]bool           // whether an email is one of the submission's
	results map[store.AccountID]error // of fromAccount, for accounts that several recipients lead to
}

// from recalls the message from the accounts of a destination.
func (w *withdrawal) from(ctx context.Context, d destination) (outcome, error) {
	o := outcome{Address: strings.Join(d.addresses, ", ")}
	if d.isExternal() {
		o.External = max(len(d.recipients), 1)
		return o, nil
	}
	stopped, err := w.stopUnrouted(ctx, d)
	if err == nil && len(d.recipients) == 0 { // the address was removed
		err = o.count(store.ErrNotFound, stopped > 0)
	}
	for _, r := range d.recipients {
		switch {
		case err != nil:
		case r.Remote && stopped == len(d.addresses): // the message has not left the site
			o.Recalled++
		case r.Remote:
			o.External++
		case uint64(r.Account) != w.account: // the sender's copy in Sent must stay
			err = o.count(w.once(ctx, r.Account), stopped > 0)
		}
	}
	return o, err
}

// stopUnrouted removes the queue entries that stand for all recipients behind an address, and returns
// how many.
func (w *withdrawal) stopUnrouted(ctx context.Context, d destination) (int, error) {
	var refs []*storepb.RecallRef
	if err := w.s.read(ctx, func(v *state.View) (err error) {
		refs, err = w.queued(v, func(e *storepb.QueueEntry) bool { return state.Unrouted(e) && slices.Contains(d.addresses, e.Address) })
		return err
	}); err != nil || len(refs) == 0 {
		return 0, err
	}
	return w.remove(ctx, refs)
}

// count adds the result of fromAccount. It returns the result if that is a failure.
func (o *outcome) count(result error, stoppedInQueue bool) error {
	switch gone := errors.Is(result, store.ErrNotFound); {
	case result == nil, gone && stoppedInQueue:
		o.Recalled++
	case gone:
		o.Gone++
	case errors.Is(result, store.ErrDenied):
		o.Read++
	default:
		return result
	}
	return nil
}

func (w *withdrawal) once(ctx context.Context, account store.AccountID) error {
	if _, done := w.results[account]; !done {
		w.results[account] = w.fromAccount(ctx, uint64(account))
	}
	return w.results[account]
}

// fromAccount returns store.ErrDenied if the account has read the message, and store.ErrNotFound if it
// has no copy. The state decides whether it was read, in the step that removes the copies.
func (w *withdrawal) fromAccount(ctx context.Context, account uint64) error {
	result := store.ErrNotFound
	for range maxPasses {
		refs, err := w.copiesIn(ctx, account)
		if err != nil || len(refs) == 0 {
			return cmp.Or(err, result)
		}
		if n, err := w.remove(ctx, refs); err != nil && !errors.Is(err, store.ErrConflict) { // a conflict: a copy was moved
			return err
		} else if n > 0 && state.RecallPlace(refs[0].Place) != state.InDeletion {
			result = nil
		}
	}
	return store.ErrDenied // the recipient keeps moving or copying it, and so has noticed it
}

func (w *withdrawal) remove(ctx context.Context, refs []*storepb.RecallRef) (int, error) {
	op := &storepb.RecallMessages{Copies: refs[:min(len(refs), state.MaxRecallRefs)], OnlyUnread: true, By: w.address}
	return w.s.propose(ctx, &storepb.Command{Op: &storepb.Command_RecallMessages{RecallMessages: op}})
}

// copiesIn lists the copies in the account's deleted mail last.
func (w *withdrawal) copiesIn(ctx context.Context, account uint64) (refs []*storepb.RecallRef, err error) {
	err = w.s.read(ctx, func(v *state.View) (failed error) {
		if refs, err = w.queued(v, func(e *storepb.QueueEntry) bool { return e.Account == account }); err != nil {
			return err
		}
		wanted := func(e *storepb.Entry) bool {
			if _, known := w.emails[e.Email]; !known && e.SaveDateUnixMs >= w.unixMs-clockSkew.Milliseconds() {
				email, err := v.Email(store.EmailID(e.Email))
				w.emails[e.Email], failed = slices.Contains(w.queueIDs, email.GetQueueId()), cmp.Or(failed, err)
			}
			return w.emails[e.Email]
		}
		err := eachEntry(v, account, func(ref *storepb.RecallRef, _ *storepb.Entry) { refs = append(refs, ref) }, wanted)
		deleted, deletedErr := deletedCopies(v, account, wanted, len(refs) > 0)
		refs = append(refs, deleted...)
		return cmp.Or(err, deletedErr, failed)
	})
	return refs, err
}

// deletedCopies lists the copies that undelete or a rollback would restore. A message that was read
// and deleted stays restorable. But a client that moves by COPY and EXPUNGE may set \Seen on the
// original, so the flag does not count if the account has another copy.
func deletedCopies(v *state.View, account uint64, wanted func(*storepb.Entry) bool, hasOther bool) (refs []*storepb.RecallRef, err error) {
	err = v.Deletions(store.AccountID(account), func(d *storepb.Deletion) {
		for _, m := range d.Messages {
			if !m.Recalled && (hasOther || !store.Flags(m.Entry.Flags).Has(store.FlagSeen)) && wanted(m.Entry) {
				refs = append(refs, refTo(account, state.InDeletion, d.Number, m.Uid))
			}
		}
	})
	return refs, err
}

// queued lists waiting copies. It leaves out those that a recipient's or the site's rules forward, and
// scheduled messages, which are cancelled as a whole.
func (w *withdrawal) queued(v *state.View, wanted func(*storepb.QueueEntry) bool) (refs []*storepb.RecallRef, _ error) {
	for _, queueID := range w.queueIDs {
		entries, err := v.SubmittedEntries(store.AccountID(w.account), queueID)
		if err != nil {
			return nil, err
		}
		for _, e := range entries {
			m, err := v.QueueMessage(e.Message)
			if err != nil {
				return nil, err
			}
			if wanted(e) && state.Stoppable(e) && !e.SiteCopy && len(m.Via) == 0 && m.ReleaseUnixMs <= w.s.cfg.Now().UnixMilli() {
				refs = append(refs, refTo(cmp.Or(e.Account, e.Addressee), state.InQueue, e.Message, e.Number))
			}
		}
	}
	return refs, nil
}
