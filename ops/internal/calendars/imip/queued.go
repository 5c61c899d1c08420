package imip

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/plaintext"
	"github.com/quorumail/quorumail/protocol/smtp/smtpd"
	"github.com/quorumail/quorumail/store/calstore"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// Queued calls f for each message of the outbox, in the form of a queued message. The Number of an
// entry is the index of its recipient.
func (s *Service) Queued(v *state.View, f func(key string, m *storepb.QueueMessage, entries []*storepb.QueueEntry)) error {
	rows, err := progresses.List(v, record.Site, "")
	if err != nil {
		return err
	}
	parts, deferrals := map[string]record.Row[progress]{}, map[string]string{}
	for _, row := range rows { // all messages of an account wait for the one that is deferred
		parts[row.Key], deferrals[accountOf(row.Key)] = row, cmp.Or(row.Value.Deferral, deferrals[accountOf(row.Key)])
	}
	return calstore.Outbox.Each(v, record.Site, "", func(row record.Row[calstore.Message]) bool {
		m := &outgoing{Message: row.Value, progress: parts[row.Key]}
		reason := i18n.Stored("imip.waiting", "calendar message waiting to be submitted")
		if deferral := deferrals[accountOf(row.Key)]; deferral != "" {
			reason = i18n.Stored("imip.deferred", "calendar message deferred: %s", deferral)
		}
		var entries []*storepb.QueueEntry
		for _, i := range m.pending() {
			entries = append(entries, &storepb.QueueEntry{Number: uint32(i), Address: m.To[i], SinceUnixMs: m.Created.UnixMilli(), Reason: reason})
		}
		const randomBytes = 16 // at the end of a key
		f(row.Key, &storepb.QueueMessage{QueueId: strings.ToLower(row.Key[max(0, len(row.Key)-randomBytes):]), EnvelopeFrom: m.From,
			Account: uint64(cmp.Or(m.CausedBy, m.Account)), ReceivedUnixMs: m.Created.UnixMilli(), RawBytes: int64(len(m.Data))}, entries)
		return true
	})
}

// Remove ends some recipients of an outbox record, and returns how many of them were still waiting.
// If notify is set, the sender is told when the record ends.
func (s *Service) Remove(ctx context.Context, key string, recipients []int, notify bool, reason string) (removed int, err error) {
	err = record.Retry(ctx, func() error {
		m, err := s.loadOutgoing(ctx, key)
		if removed = 0; m == nil {
			return err
		}
		batch := slices.DeleteFunc(m.pending(), func(i int) bool { return !slices.Contains(recipients, i) })
		if err := m.noteUndelivered(ctx, batch); err != nil {
			return err
		}
		if removed = len(batch); !notify {
			return m.saveProgress(ctx, batch)
		}
		if m.fail(cmp.Or(reason, i18n.Stored("imip.removed", "an administrator removed it from the queue")), batch...); len(m.pending()) == 0 {
			return m.reportFailures(ctx)
		}
		return m.saveProgress(ctx, nil)
	})
	return removed, err
}

// noteDeferral stores why a message waits, for Queued.
func (m *outgoing) noteDeferral(ctx context.Context, cause error) {
	if reason := plaintext.Truncate(smtpd.Reply(cause).Message, maxReasonBytes); reason != m.progress.Value.Deferral {
		m.progress.Value.Deferral = reason
		_ = m.saveProgress(ctx, nil) // the next attempt tries again
	}
}

// saveProgress commits the progress, with some more recipients as finished.
func (m *outgoing) saveProgress(ctx context.Context, finished []int) error {
	memos, err := m.changesAfter(finished)
	if err == nil {
		_, err = record.Commit(ctx, m.cfg.Store, record.FromMemo(memos[0]), record.FromMemo(memos[1]))
	}
	return err
}
