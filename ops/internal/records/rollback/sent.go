package rollback

import (
	"slices"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

const (
	maxListedSent       = 1000
	maxListedRecipients = 100
)

// listSent lists the messages that the account has submitted since the time. It reads the traces,
// which name the account that had logged in, and which the intruder cannot delete.
func (r *run) listSent(v *state.View) error {
	start, err := v.LedgerStart(r.Now().Sub(r.report.Since))
	if err != nil {
		return err
	}
	report := &r.report
	err = v.TracesBefore(state.TracePosition{}, func(at state.TracePosition, events []*storepb.TraceEvent) bool {
		for _, e := range events {
			if e.Kind != "accepted" || e.Origin.GetAccount() != uint64(r.account) || e.UnixMs < report.Since.UnixMilli() {
				continue
			}
			if report.SentCount++; len(report.Sent) < maxListedSent {
				to := e.Origin.Recipients
				report.Sent = append(report.Sent, admin.SentMessage{Time: time.UnixMilli(e.UnixMs), QueueID: at.QueueID, MessageID: e.Origin.MessageId, Client: e.Origin.Client,
					From: e.EnvelopeFrom, Recipients: append([]string{}, to[:min(len(to), maxListedRecipients)]...), RecipientCount: len(to)})
			}
		}
		return at.Day >= start.Day
	})
	slices.SortStableFunc(report.Sent, func(a, b admin.SentMessage) int { return b.Time.Compare(a.Time) })
	return err
}
