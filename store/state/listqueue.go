package state

import (
	"bytes"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

const (
	// MaxFanOut bounds the members that one QueueFanOut serves. All other commands wait meanwhile.
	MaxFanOut = 100
	// maxCursorBytes has room for an address and a prefix.
	maxCursorBytes = 2 * maxAddressBytes
)

// listEntry returns the proposer's entry if a list may work on it now, or else a refusal.
func (q *queueChange) listEntry(ref *storepb.QueueRef) (*storepb.QueueEntry, *storepb.Result, error) {
	e, code, err := q.owned(ref)
	switch {
	case err != nil:
		return nil, nil, err
	case code != 0:
		return nil, &storepb.Result{Code: code}, nil
	case e.ListStage == 0 || store.ListStage(e.ListStage) == store.ListCopy || e.Held || e.Attempting || WaitsForNotice(e):
		return nil, refuse(store.ErrConflict, "the entry is held, or does not wait for a mailing list"), nil
	}
	return e, nil, nil
}

// queueFanOut serves members and moves the cursor in one step. A command that starts from another
// cursor is refused, so no member is served twice, whichever node continues after a failure.
func (b *batch) queueFanOut(op *storepb.QueueFanOut) (*storepb.Result, error) {
	if len(op.Targets)+len(op.Entries) > MaxFanOut || !validEntries(op.Entries) || len(op.To) > maxCursorBytes ||
		len(op.To) > 0 && bytes.Compare(op.To, op.From) <= 0 {
		return refuse(store.ErrInvalid, "invalid fan-out of a post"), nil
	}
	q, err := b.changeQueue()
	if err != nil {
		return nil, err
	}
	e, res, err := q.listEntry(op.Ref)
	if e == nil {
		return res, err
	}
	if !bytes.Equal(e.ListCursor, op.From) {
		return refuse(store.ErrConflict, "these members have been served already"), nil
	}
	if res, err = q.serveMembers(e, &storepb.QueueRoute{Targets: op.Targets, Entries: op.Entries}); err != nil {
		return nil, err
	}
	if len(op.To) > 0 {
		err = q.change(e, func(e *storepb.QueueEntry) { e.ListCursor = op.To })
	} else {
		b.ledger.end(LedgerContinued, e, "", "")
		err = q.removeEntry(e)
	}
	if err != nil {
		return nil, err
	}
	return res, q.finish()
}

// serveMembers places the message, and queues it for the members who cannot get it now.
func (q *queueChange) serveMembers(e *storepb.QueueEntry, to *storepb.QueueRoute) (*storepb.Result, error) {
	m, err := q.message(e.Message)
	if err != nil {
		return nil, err
	}
	if err := q.routeToRules(to); err != nil {
		return nil, err
	}
	res := &storepb.Result{}
	q.b.ledger.parent = m.Id
	for _, t := range to.Targets {
		p, err := q.deliverQueued(m, e, t)
		if err != nil {
			return nil, err
		}
		if res.Placed = append(res.Placed, p); p.Code == 0 {
			continue
		}
		if waiting, err := q.entryFor(t); err != nil {
			return nil, err
		} else if waiting != nil { // the mailbox is full
			to.Entries = append(to.Entries, waiting)
		}
	}
	for _, next := range to.Entries {
		// The list pays for the entries, and the author hears nothing about single members.
		next.Original, next.Notify, next.Judged = e.Address, uint32(store.NotifyNever), true
	}
	entries, err := q.admission(m, "").admit(to.Entries)
	if err != nil {
		return nil, err
	}
	for _, next := range entries {
		if err := q.add(m, next); err != nil {
			return nil, err
		}
	}
	return res, q.traceRoute(e, to, res)
}
