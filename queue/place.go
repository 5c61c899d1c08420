package queue

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// place tries to put messages into their mailboxes; with a ruling, one.
func (m *Manager) place(ctx, writing context.Context, items []*activeEntry, ruling *storepb.Ruling) error {
	if len(items) == 0 {
		return nil
	}
	var refs []*storepb.QueueRef
	for _, it := range items {
		refs = append(refs, refOf(it.entry))
	}
	codes, err := m.proposeCodes(ctx, len(refs), func(c *storepb.Command) {
		c.Op = &storepb.Command_QueuePlace{QueuePlace: &storepb.QueuePlace{Refs: refs, EnforceQuota: true, Ruling: ruling}}
	})
	if err != nil {
		return fmt.Errorf("deliver %d messages to mailboxes: %w", len(refs), err)
	}
	var waiting []*activeEntry
	var outs []Outcome
	for i, it := range items {
		if out, done := placeOutcome(state.CodeError(codes[i]), m.cfg.Policy().QuotaGrace); !done {
			if errors.Is(state.CodeError(codes[i]), store.ErrDenied) {
				out = Outcome{Result: store.AttemptFailed, Code: 550, Status: "5.7.1", Reason: ruling.GetReason()}
			}
			waiting, outs = append(waiting, it), append(outs, out)
		}
	}
	i := -1
	return m.recordOutcomes(writing, m.decideAll(waiting, func(*activeEntry) Outcome { i++; return outs[i] }))
}

// placeOutcome is the outcome of a placing; done: nothing is left to write.
func placeOutcome(err error, grace time.Duration) (out Outcome, done bool) {
	switch {
	case err == nil, errors.Is(err, store.ErrConflict):
		return Outcome{}, true
	case errors.Is(err, store.ErrOverQuota):
		return Outcome{Result: store.AttemptDeferred, Code: 452, Status: "4.2.2", Reason: i18n.Stored("delivery.mailbox-full", "the mailbox is full"), GiveUpAfter: grace}, false
	case errors.Is(err, store.ErrUnavailable):
		return Outcome{Result: store.AttemptDeferred, Code: 450, Status: "4.2.1", Reason: i18n.Stored("directory.suspended", "the account is suspended")}, false
	case errors.Is(err, store.ErrNotFound):
		return Outcome{Result: store.AttemptFailed, Code: 550, Status: "5.1.1", Reason: i18n.Stored("delivery.mailbox-gone", "the mailbox no longer exists")}, false
	}
	return Outcome{Result: store.AttemptFailed, Code: 554, Status: "5.3.0", Reason: i18n.Stored("delivery.mailbox-error", "delivery to the mailbox failed: %s", err.Error())}, false
}
