package state

import (
	"slices"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// What is remembered of a message for clients that send it again (resend.go) follows those who wait for it: whoever misses it after all, because it
// came back, was discarded or was deleted from the queue, is to get it the next time, and nobody else. The changes stand one by one behind what they
// change, in the order of the log: thousands of recipients may miss one message, each by a command of his own, and the whole list is not written for each.
// Only messages that were queued by commands of version 4 know what they are remembered under.

// noteChange notes a change of who has a queued message.
func (q *queueChange) noteChange(m *storepb.QueueMessage, c *storepb.Resend) error {
	if len(m.ResendKey) == 0 || len(c.Accounts)+len(c.Recipients) == 0 {
		return nil
	}
	q.noted++
	c.QueueId, c.Tick = m.QueueId, q.cr.TicksMs
	return q.b.save(key(tabResend, q.cr.TicksMs/hourMs, m.ResendKey, q.b.pos.Index, q.noted), c)
}

// noteMissed notes that the recipient of an entry, which still stands, does not get the message. The name that the client used is known no longer, as
// it may lead to others; these stay known by themselves. An attempt that is under way may still serve him, which then nobody hears: losing a message
// that is sent again would be worse than a second copy.
func (q *queueChange) noteMissed(e *storepb.QueueEntry) error {
	if WaitsForNotice(e) {
		return nil // what became of him was noted before
	}
	m, err := q.message(e.Message)
	if err != nil {
		return err
	}
	if err := q.keepMissed(m, e); err != nil {
		return err
	}
	c := whoWaits(e)
	c.Missed, c.Recipients = true, append(c.Recipients, namedBy(e))
	return q.noteChange(m, c)
}

// noteOutcome notes what the end of an attempt says of who has the message.
func (q *queueChange) noteOutcome(e *storepb.QueueEntry, result store.AttemptResult) error {
	switch {
	case result == store.AttemptDeferred:
		return nil
	case result != store.AttemptDelivered:
		return q.noteMissed(e)
	case store.Notice(e.Notice) != store.NoticeFailed:
		return nil // he is known since he waits
	}
	m, err := q.message(e.Message) // it was returned while the attempt was under way
	if err != nil {
		return err
	}
	return q.noteChange(m, whoWaits(e))
}

// whoWaits is the recipient of an entry by himself.
func whoWaits(e *storepb.QueueEntry) *storepb.Resend {
	c := &storepb.Resend{Recipients: []string{e.Address}}
	if e.Account != 0 {
		c.Accounts = []uint64{e.Account}
	}
	return c
}

// noteRouted notes who gets a message behind the name of an entry of the queue "in".
func (q *queueChange) noteRouted(m *storepb.QueueMessage, e *storepb.QueueEntry, op *storepb.QueueRoute) error {
	c := &storepb.Resend{}
	for _, t := range op.Targets {
		c.Accounts = append(c.Accounts, t.Account)
	}
	for _, next := range op.Entries {
		if next.Address != e.Address {
			c.Recipients = append(c.Recipients, next.Address)
		}
		if next.Account != 0 {
			c.Accounts = append(c.Accounts, next.Account)
		}
	}
	return q.noteChange(m, c)
}

// leaveOut takes from the routing of a message that was sent again those behind the name who have it: the name alone was looked at when it came.
// From version 6 on it does so for any message with a ResendKey: who is behind its name may have got the one that was sent again.
func (q *queueChange) leaveOut(e *storepb.QueueEntry, op *storepb.QueueRoute) error {
	m, err := q.message(e.Message)
	if err != nil || !m.Repeated && q.b.cmd.Version < store.FormatFiltering || op.Hold {
		return err
	}
	r, err := q.b.remembered(q.cr, m.ResendKey)
	if err != nil || r == nil || r.QueueId != m.QueueId {
		return err
	}
	accounts, recipients := setOf(r.Accounts), setOf(r.Recipients)
	op.Targets = slices.DeleteFunc(op.Targets, func(t *storepb.Target) bool { return accounts[t.Account] })
	op.Entries = slices.DeleteFunc(op.Entries, func(next *storepb.QueueEntry) bool {
		return next.Account != 0 && accounts[next.Account] || next.Address != e.Address && recipients[next.Address]
	})
	return nil
}

// applyChanges brings what is remembered of a message up to date.
func (b *batch) applyChanges(cr *storepb.ClusterRecord, resendKey []byte, r *storepb.Resend) error {
	accounts, recipients := setOf(r.Accounts), setOf(r.Recipients)
	changed := false
	for _, prefix := range changesOf(cr, resendKey) {
		if err := each(b, prefix, func(rest, raw []byte) (bool, error) {
			c := &storepb.Resend{}
			if len(rest) == 0 {
				return true, nil // what the others change
			}
			if err := unmarshal(raw, c); err != nil {
				return false, err
			}
			if c.QueueId == r.QueueId { // else of another message, whose place this one took
				changed = true
				setAll(accounts, c.Accounts, !c.Missed)
				setAll(recipients, c.Recipients, !c.Missed)
			}
			return true, nil
		}); err != nil {
			return err
		}
	}
	if changed {
		r.Accounts, r.Recipients = sortedKeys(accounts), sortedKeys(recipients)
	}
	return nil
}

// dropChanges forgets the changes of what was just written anew.
func (b *batch) dropChanges(cr *storepb.ClusterRecord, resendKey []byte) error {
	for _, prefix := range changesOf(cr, resendKey) {
		from, end := append(prefix, 0), after(prefix)
		if found, err := keysOf(b, from, end, 1); err != nil || len(found) == 0 {
			if err != nil {
				return err
			}
			continue
		}
		if err := b.DeleteRange(from, end); err != nil {
			return err
		}
	}
	return nil
}

// changesOf are the places under which changes may stand, the older ones first.
func changesOf(cr *storepb.ClusterRecord, resendKey []byte) [][]byte {
	hour := cr.TicksMs / hourMs
	return [][]byte{key(tabResend, hour-1, resendKey), key(tabResend, hour, resendKey)}
}

// setAll puts values into a set, or takes them out.
func setAll[T comparable](set map[T]bool, values []T, in bool) {
	for _, x := range values {
		if in {
			set[x] = true
		} else {
			delete(set, x)
		}
	}
}
