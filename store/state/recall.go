package state

import (
	"encoding/binary"
	"slices"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/kv"
	"github.com/quorumail/quorumail/store/storepb"
)

// A sender can have a message held (RFC 4865), and take it back meanwhile. All its recipients wait in the queue "in". Nobody gets it before a
// command has routed one of them, so the order of the log decides between release and recall (ADR 0105).

// MaxHoldMs bounds AddMessage.HoldMs.
const MaxHoldMs = 30 * dayMs

// validHold wants no ResendKey: what is recalled must not be remembered as sent.
func validHold(op *storepb.AddMessage) bool {
	return op.HoldMs <= MaxHoldMs && len(op.Targets)+len(op.Ends)+len(op.ResendKey) == 0 &&
		!slices.ContainsFunc(op.Queued, func(e *storepb.QueueEntry) bool { return !Unrouted(e) })
}

// holdFor sets a new message's release. Its age counts from then, or it would be late before its first attempt.
func holdFor(m *storepb.QueueMessage, ms uint64) {
	if ms != 0 {
		m.ReleaseUnixMs = m.ReceivedUnixMs + int64(ms)
		m.ReceivedTick += ms
	}
}

// awaitRelease keeps an entry from being due before its message's release, also when the whole queue is retried. A release that replicated time has
// left well behind was written by a wrong clock, and does not count.
func awaitRelease(cr *storepb.ClusterRecord, m *storepb.QueueMessage, e *storepb.QueueEntry) {
	const slackMs = 30_000 // three ticks
	if m.ReleaseUnixMs != 0 && Unrouted(e) && cr.TicksMs < m.ReceivedTick+slackMs {
		e.DueUnixMs = max(e.DueUnixMs, m.ReleaseUnixMs)
	}
}

// Unrouted tells whether nothing has become of an entry's recipient yet, so that the message can be taken back from him.
func Unrouted(e *storepb.QueueEntry) bool {
	return store.Queue(e.Queue) == store.QueueIn && !WaitsForNotice(e)
}

// queueRecall takes a message back from all of its recipients, or from none: store.ErrNotFound.
func (b *batch) queueRecall(op *storepb.QueueRecall) (*storepb.Result, error) {
	if op.Account == 0 || op.Entries == 0 || !validText(op.QueueId, maxQueueIDBytes) {
		return refuse(store.ErrInvalid, "invalid recall of a message"), nil
	}
	q, err := b.changeQueue()
	if err != nil {
		return nil, err
	}
	if res, err := b.checkMemos(q.cr, op.Memos); res != nil || err != nil {
		return res, err
	}
	entries, err := submittedEntries(b, op.Account, op.QueueId)
	if err != nil {
		return nil, err
	}
	if !Recallable(entries, int(op.Entries)) {
		return refuse(store.ErrNotFound, "the message has already been sent to some of its recipients"), nil
	}
	for i, e := range entries {
		if err := q.trace(op.QueueId, i, &storepb.TraceEvent{Kind: "deleted", Address: e.Address, Text: "its sender took it back"}); err != nil {
			return nil, err
		}
		b.ledger.end(LedgerRecalled, e, "", "")
		if err := q.removeEntry(e); err != nil {
			return nil, err
		}
	}
	if err := b.writeMemos(q.cr, op.Memos); err != nil {
		return nil, err
	}
	return &storepb.Result{Id: q.cr.MemoRevision}, q.finish()
}

// Recallable tells by a message's entries whether it still waits for all of so many recipients.
func Recallable(entries []*storepb.QueueEntry, recipients int) bool {
	return len(entries) == recipients && !slices.ContainsFunc(entries, func(e *storepb.QueueEntry) bool { return !Unrouted(e) })
}

// SubmittedEntries lists those for whom a message of an account still waits.
func (v *View) SubmittedEntries(a store.AccountID, queueID string) ([]*storepb.QueueEntry, error) {
	return submittedEntries(v, uint64(a), queueID)
}

func submittedEntries(r kv.Reader, account uint64, queueID string) (entries []*storepb.QueueEntry, err error) {
	err = each(r, key(tabQueueID, queueID, []byte{0}), func(id, _ []byte) (bool, error) {
		m := &storepb.QueueMessage{}
		if err := must(r, key(tabQueued, binary.BigEndian.Uint64(id)), m); err != nil || m.Account != account {
			return true, err
		}
		return true, each(r, key(tabQueueEntry, m.Id), func(_, raw []byte) (bool, error) {
			e := &storepb.QueueEntry{}
			entries = append(entries, e)
			return true, unmarshal(raw, e)
		})
	})
	return entries, err
}
