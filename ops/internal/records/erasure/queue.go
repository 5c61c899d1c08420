package erasure

import (
	"context"
	"errors"
	"slices"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/queue"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// scanLimit bounds the queue or archive entries that are read from one view.
const scanLimit = 10_000

// queueActions has the entries to which each action applies.
type queueActions map[store.QueueAction][]*storepb.QueueRef

// eraseQueued deletes the queued and quarantined mail from and to the person, without a bounce.
func (e *erasure) eraseQueued(ctx context.Context) error {
	for next := (&storepb.QueueRef{}); next != nil; {
		actions := queueActions{}
		err := e.read(ctx, func(v *state.View) (err error) {
			next, err = e.findQueued(v, next, actions)
			return err
		})
		for action, refs := range actions {
			if err == nil && !e.preview {
				err = queue.Act(ctx, e.Store, refs, action, admin.CallerOf(ctx).Name, "erasure")
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// eraseQueuedMeanwhile repeats eraseQueued for mail that was accepted until the account was removed.
func (e *erasure) eraseQueuedMeanwhile(ctx context.Context) error {
	if e.preview || e.held || e.person.Account == 0 {
		return nil
	}
	delete(e.kept, kindQueued) // the kept entries are counted again
	delete(e.kept, kindQuarantined)
	return e.eraseQueued(ctx)
}

// findQueued counts the person's entries from a position on, and adds them to actions. It returns the
// next position, or nil at the end.
func (e *erasure) findQueued(v *state.View, from *storepb.QueueRef, actions queueActions) (next *storepb.QueueRef, failed error) {
	var m *storepb.QueueMessage
	scanned := 0
	err := v.QueueEntries(from.Message, from.Number, func(entry *storepb.QueueEntry) bool {
		ref := &storepb.QueueRef{Message: entry.Message, Number: entry.Number}
		if scanned++; scanned > scanLimit {
			next = ref
			return false
		}
		if m.GetId() != entry.Message {
			if m, failed = v.QueueMessage(entry.Message); failed != nil {
				return false
			}
		}
		var action store.QueueAction
		if action, failed = e.judgeQueued(v, m, entry); action != 0 {
			actions[action] = append(actions[action], ref)
		}
		return failed == nil
	})
	return next, errors.Join(err, failed)
}

// judgeQueued counts an entry if it is the person's, and returns what to do with it, or 0.
func (e *erasure) judgeQueued(v *state.View, m *storepb.QueueMessage, entry *storepb.QueueEntry) (store.QueueAction, error) {
	sender := party{[]uint64{m.Account}, []string{m.EnvelopeFrom}}
	recipient := party{[]uint64{entry.Account, entry.Addressee}, []string{entry.Address}}
	if !e.person.isIn(sender, m.ReceivedUnixMs) && !e.person.isIn(recipient, m.ReceivedUnixMs) {
		return 0, nil
	}
	kind := kindQueued
	if entry.Quarantined {
		kind = kindQuarantined
	}
	// A hold protects queued mail as it protects that mail's archive entry.
	held, err := v.ArchiveUnderHold(&storepb.ArchiveContent{SenderAccount: m.Account, EnvelopeFrom: m.EnvelopeFrom,
		Accounts: slices.Concat(recipient.accounts, m.Via), Recipients: recipient.addresses})
	if err != nil {
		return 0, err
	}
	if !held && !e.held {
		e.erased[kind]++
		return store.ActionDelete, nil
	}
	e.kept[kind]++
	if e.held || entry.Held { // a held person's mail is delivered as usual
		return 0, nil
	}
	return store.ActionHold, nil // or the queue would send or bounce what the report calls kept
}
