package state

import (
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// The names of a message in the queue "in" are routed one by one, weeks apart if they are released so, and two of them may lead to one recipient.
// Until the last is routed, there is a memo for each recipient who was reached.
const (
	routedMemo = "routed"
	// routedKeepMs ends the memos of a message whose last name is never routed. It outlasts the quarantine.
	routedKeepMs = 60 * 24 * hourMs
)

// routeOnce takes from a routing those whom another name of the message has reached.
func (q *queueChange) routeOnce(m *storepb.QueueMessage, e *storepb.QueueEntry, op *storepb.QueueRoute) error {
	if q.b.cmd.Version < store.FormatFiltering || m.QueueId == "" {
		return nil
	}
	reached, err := q.dropReached(m, op)
	if err != nil {
		return err
	}
	if more, err := q.otherNameWaits(m.QueueId, e); err != nil {
		return err
	} else if more {
		return q.b.writeMemos(q.cr, reached)
	}
	prefix := memoKey(0, routedMemo, []byte(m.QueueId+"\x00"))
	if found, err := keysOf(q.b, prefix, after(prefix), 1); err != nil || len(found) == 0 {
		return err
	}
	return q.b.DeleteRange(prefix, after(prefix))
}

// dropReached leaves in op those without a memo, and returns one for each.
func (q *queueChange) dropReached(m *storepb.QueueMessage, op *storepb.QueueRoute) (memos []*storepb.MemoChange, failed error) {
	reached := func(account uint64, address string) bool {
		// What checks rewrite keeps all of this. What is sent again, for those who missed it, keeps only its id.
		k := fmt.Appendf(nil, "%s\x00%d %t %d ", m.QueueId, m.ReceivedUnixMs, m.Repeated, account)
		if account == 0 {
			k = append(k, lower15(address)...)
		}
		memo, err := loadMemo(q.b, q.cr, memoKey(0, routedMemo, k))
		if err != nil {
			failed = err
		} else if memo == nil {
			memos = append(memos, &storepb.MemoChange{Kind: routedMemo, Key: k, KeepMs: routedKeepMs})
		}
		return memo != nil
	}
	op.Targets = slices.DeleteFunc(op.Targets, func(t *storepb.Target) bool { return reached(t.Account, "") })
	op.Entries = slices.DeleteFunc(op.Entries, func(e *storepb.QueueEntry) bool { return reached(e.Account, e.Address) })
	return memos, failed
}

// otherNameWaits tells whether an entry besides e is still to be routed. Checks may have made several messages of one, all with its id.
func (q *queueChange) otherNameWaits(queueID string, e *storepb.QueueEntry) (waits bool, err error) {
	other := &storepb.QueueEntry{}
	err = each(q.b, key(tabQueueID, queueID, []byte{0}), func(message, _ []byte) (bool, error) {
		err := each(q.b, key(tabQueueEntry, binary.BigEndian.Uint64(message)), func(_, raw []byte) (bool, error) {
			err := unmarshal(raw, other)
			waits = store.Queue(other.Queue) == store.QueueIn && !WaitsForNotice(other) && (other.Message != e.Message || other.Number != e.Number)
			return !waits, err
		})
		return !waits, err
	})
	return waits, err
}
