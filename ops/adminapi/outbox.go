package adminapi

import (
	"cmp"
	"context"
	"hash/crc32"
	"slices"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// Outbox has calendar messages that wait to be submitted. They are shown as entries of the queue
// "in", after all others.
type Outbox interface {
	// Queued calls f for each message.
	Queued(v *state.View, f func(key string, m *storepb.QueueMessage, entries []*storepb.QueueEntry)) error
	// Remove ends the entries with some numbers, and returns how many of them were still waiting.
	Remove(ctx context.Context, key string, numbers []int, notify bool, reason string) (int, error)
}

// The number of a message of the outbox is firstOutboxMessage, plus its time in milliseconds followed
// by outboxHashBits. JavaScript can still represent that.
const firstOutboxMessage, outboxHashBits = 1 << 52, 10

func outboxNumber(unixMs int64) uint64 { return firstOutboxMessage + uint64(unixMs)<<outboxHashBits }

// isAfter reports whether an entry is newer than QueueActRequest.UpTo. A number from the outbox is above
// those of all queued messages, so for them its time counts.
func isAfter(e *storepb.QueueEntry, upTo uint64) bool {
	return upTo != 0 && e.Message > upTo || upTo >= firstOutboxMessage && outboxNumber(e.SinceUnixMs) > upTo
}

type outboxMessage struct {
	*storepb.QueueMessage
	key     string
	entries []*storepb.QueueEntry
}

// readOutbox returns the messages in the order of their numbers.
func readOutbox(v *state.View, outbox Outbox) (list []outboxMessage, err error) {
	if outbox == nil {
		return nil, nil
	}
	taken := map[uint64]bool{}
	err = outbox.Queued(v, func(key string, m *storepb.QueueMessage, entries []*storepb.QueueEntry) {
		for m.Id = outboxNumber(m.ReceivedUnixMs) + uint64(crc32.ChecksumIEEE([]byte(key))%(1<<outboxHashBits)); taken[m.Id]; {
			m.Id++
		}
		for _, e := range entries {
			e.Message, e.Queue, e.DueUnixMs = m.Id, uint32(store.QueueIn), e.SinceUnixMs
		}
		taken[m.Id], list = true, append(list, outboxMessage{m, key, entries})
	})
	slices.SortFunc(list, func(a, b outboxMessage) int { return cmp.Compare(a.Id, b.Id) })
	return list, err
}

// outbox continues a walk through the outbox, unless it has ended.
func (w *queueWalk) outbox(from admin.QueuePlace, err error) (*admin.QueuePlace, error) {
	if next, err := w.result(err); next != nil || err != nil {
		return next, err
	}
	for _, m := range w.scan.outbox {
		if ids := w.scan.filter.IDs; m.Id < from.Message || len(ids) > 0 && !slices.Contains(ids, m.QueueId) {
			continue
		}
		w.only, w.scan.last = 0, m.QueueMessage
		for _, e := range m.entries {
			if (m.Id > from.Message || e.Number >= from.Number) && !w.visit(e) {
				return w.result(nil)
			}
		}
	}
	return nil, nil
}

// showOutbox returns the message of the outbox that the filter names, if there is one.
func (s *queueScan) showOutbox(servers names) (list []admin.QueueMessage, err error) {
	_, err = s.each(admin.QueuePlace{Message: firstOutboxMessage}, maxQueueScan, func(e *storepb.QueueEntry, m *storepb.QueueMessage) (bool, error) {
		if list == nil {
			list = []admin.QueueMessage{{QueueID: m.QueueId, Sender: m.EnvelopeFrom, Received: moment(m.ReceivedUnixMs), Bytes: m.RawBytes}}
		}
		shown, err := queueEntry(s.v, e, m, servers, s.now)
		list[0].Entries = append(list[0].Entries, shown)
		return true, err
	})
	return list, err
}

// actOnOutbox carries out the part of op that is about the outbox, and takes it out of op. Such
// entries can only be deleted or bounced.
func (a *API) actOnOutbox(ctx context.Context, outbox []outboxMessage, op *storepb.QueueAdmin, out *admin.QueueActed) error {
	numbers, action := map[uint64][]int{}, store.QueueAction(op.Action)
	for _, ref := range op.Refs {
		numbers[ref.Message] = append(numbers[ref.Message], int(ref.Number))
	}
	op.Refs = slices.DeleteFunc(op.Refs, func(ref *storepb.QueueRef) bool { return ref.Message >= firstOutboxMessage })
	for _, m := range outbox {
		chosen := numbers[m.Id]
		if len(chosen) == 0 || action != store.ActionDelete && action != store.ActionBounce {
			out.Skipped += len(chosen)
			continue
		}
		removed, err := a.cfg.Outbox.Remove(ctx, m.key, chosen, action == store.ActionBounce, op.Reason)
		if err != nil {
			return err
		}
		out.Done, out.Gone = out.Done+removed, out.Gone+len(chosen)-removed
	}
	return nil
}
