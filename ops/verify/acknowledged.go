package verify

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/verify/internal/receipt"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// undetectable is what follows when receipts of a node are missing.
const undetectable = "a message that it acknowledged and that left no record cannot be detected"

// receiptDelayMs is more than the time from proposing a message to writing its receipt.
const receiptDelayMs = 60_000

// checkReceipts finds the messages that a node has acknowledged and the cluster does not know.
func (r *run) checkReceipts(ctx context.Context) error {
	for _, node := range r.members {
		if err := r.checkReceiptsOf(ctx, node); err != nil {
			return err
		}
	}
	return nil
}

func (r *run) checkReceiptsOf(ctx context.Context, node store.ServerID) error {
	q := receipt.Query{SinceUnixMs: r.report.Since.UnixMilli(), UntilUnixMs: r.report.Until.UnixMilli()}
	complete, first, damaged := int64(0), q.UntilUnixMs, 0
	for more := true; more; more = q.Segment != 0 {
		res, err := r.ask(ctx, node, request{Receipts: &q}, receiptsTimeout)
		if err != nil {
			r.silent[node] = err
			return nil
		}
		unknown, err := r.compareReceipts(ctx, node, res.Page.Receipts)
		if err != nil {
			return err
		}
		for _, m := range unknown {
			if err := r.account(m, m.rows); err != nil {
				return err
			}
		}
		if err := r.progress(); err != nil {
			return err
		}
		if len(res.Page.Receipts) > 0 {
			first = min(first, res.Page.Receipts[0].UnixMs)
		}
		complete, damaged, q.Segment = max(complete, res.Page.CompleteUnixMs), damaged+res.Page.Damaged, res.Page.Next
	}
	if r.reaches(complete) {
		r.gap("receipts", false, "The receipts of %s are complete only since %s. Before that, %s.", r.name(node), stamp(complete), undetectable)
	} else {
		r.firstReceipt[node] = first
	}
	if damaged > 0 {
		r.gap("receipts", false, "%d of the receipts of %s are damaged. For those, %s.", damaged, r.name(node), undetectable)
	}
	return nil
}

// noteEvidence counts a message of the ledger if the receipts from its time are gone.
func (r *run) noteEvidence(m *message) {
	switch {
	case len(m.rows) == 0:
	case !slices.Contains(r.members, m.node):
		r.fromFormer++
	case m.unixMs < r.firstReceipt[m.node]-receiptDelayMs:
		r.unreceipted[m.node]++
	}
}

// compareReceipts returns the messages of the receipts that are not in the ledger.
func (r *run) compareReceipts(ctx context.Context, node store.ServerID, list []receipt.Receipt) (unknown []*message, err error) {
	if len(list) == 0 {
		return nil, nil
	}
	v, err := r.latest(ctx) // it is newer than the receipts
	if err != nil {
		return nil, err
	}
	defer v.Close()
	head, err := v.LedgerHead()
	if err != nil {
		return nil, err
	}
	segments, err := v.LedgerSegments()
	if err != nil {
		return nil, err
	}
	if err := r.readOverruns(v); err != nil {
		return nil, err
	}
	for _, rec := range list {
		if rec.UnixMs < head.GetExpiredUnixMs() {
			continue
		}
		events, err := inLedger(v, segments, rec)
		if err != nil {
			return nil, err
		}
		known := len(events) > 0
		if !known && r.mayBeUnrecorded(rec) || slices.ContainsFunc(events, isProbe) {
			continue
		}
		if r.caller.Site {
			r.report.Receipts++
		}
		if !known {
			m, err := r.forgotten(v, node, rec)
			if err != nil {
				return nil, err
			}
			unknown = append(unknown, m)
		}
	}
	return unknown, nil
}

func isProbe(e *storepb.LedgerEvent) bool { return e.Account != 0 && e.Address == state.DrillAddress }

// inLedger returns the events of a receipt's command, or nil. It looks them up by the log index. The
// id must match too, because the index of a lost command is used again.
func inLedger(v *state.View, segments []state.LedgerPosition, rec receipt.Receipt) ([]*storepb.LedgerEvent, error) {
	for _, at := range slices.Backward(segments) {
		if at.Index > rec.Index {
			continue
		}
		at.Index = rec.Index
		found, err := v.LedgerRecord(at)
		if err != nil {
			return nil, err
		}
		if slices.ContainsFunc(found.GetEvents(), func(e *storepb.LedgerEvent) bool {
			return e.Id == rec.ID && state.LedgerKind(e.Kind) == state.LedgerAccepted
		}) {
			return found.Events, nil
		}
	}
	return nil, nil
}

// forgotten describes a message of which only the receipt is left.
func (r *run) forgotten(v *state.View, node store.ServerID, rec receipt.Receipt) (*message, error) {
	m := &message{id: rec.ID, unixMs: rec.UnixMs, node: node, source: rec.Source, queueID: rec.QueueID, messageID: rec.MessageID,
		sender: rec.Sender, submitter: rec.Submitter}
	add := func(address string) {
		m.rows = append(m.rows, &row{VerifiedRecipient: admin.VerifiedRecipient{Recipient: address, State: admin.VerifyUnaccounted,
			Detail: fmt.Sprintf("%s acknowledged it, but the cluster has no record of it", r.name(node))}})
	}
	for _, id := range rec.Accounts {
		a, err := v.Account(store.AccountID(id))
		switch {
		case errors.Is(err, store.ErrNotFound):
			if r.caller.Site {
				add(fmt.Sprintf("account %d", id))
			}
		case err != nil:
			return nil, err
		case r.sees(m, a.Address, ""):
			add(a.Address)
		}
	}
	for _, address := range rec.Addresses {
		if r.sees(m, address, "") {
			add(address)
		}
	}
	return m, nil
}
