package state

import (
	"bytes"
	"encoding/binary"
	"slices"

	"github.com/quorumail/quorumail/store/storepb"
)

// TracePosition names the events of one message on one day of replicated time.
type TracePosition struct {
	Day     uint32
	QueueID string
}

// TracesBefore calls f with the events of each message on each day, until f returns false. It walks
// by descending day and queue ID, which is roughly from the newest mail to the oldest. It begins
// before a position, or at the end if that is zero.
func (v *View) TracesBefore(before TracePosition, f func(TracePosition, []*storepb.TraceEvent) bool) error {
	prefix := key(tabTrace)
	end := after(prefix)
	if before != (TracePosition{}) {
		end = key(tabTrace, before.Day, before.QueueID, []byte{0})
	}
	it, err := v.Iter(prefix, end)
	if err != nil {
		return err
	}
	defer it.Close()
	for ok := it.Last(); ok; {
		at := tracePositionOf(it.Key()[len(prefix):])
		var events []*storepb.TraceEvent
		for same := key(tabTrace, at.Day, at.QueueID, []byte{0}); ok && bytes.HasPrefix(it.Key(), same); ok = it.Prev() {
			e := &storepb.TraceEvent{}
			if err := unmarshal(it.Value(), e); err != nil {
				return err
			}
			events = append(events, e)
		}
		if slices.Reverse(events); !f(at, events) {
			break
		}
	}
	return it.Err()
}

func tracePositionOf(rest []byte) TracePosition {
	queueID, _, _ := bytes.Cut(rest[4:], []byte{0})
	return TracePosition{Day: binary.BigEndian.Uint32(rest), QueueID: string(queueID)}
}
