package adminapi

import (
	"context"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// summarizeQueue is a piece of the summary: what waits, by domain and reason.
func (a *API) summarizeQueue(ctx context.Context, r admin.QueueSummaryRequest) (out admin.QueueSummary, err error) {
	groups := admin.QueueGroups{}
	err = a.scanned(ctx, r.Filter, func(s *queueScan, servers names) (err error) {
		if out.Queues, err = s.counts(); err != nil {
			return err
		}
		out.Next, err = s.each(r.From, maxQueueScan, func(e *storepb.QueueEntry, _ *storepb.QueueMessage) (bool, error) {
			groups.Add(admin.QueueGroup{Queue: store.Queue(e.Queue).String(), Domain: smtp.DomainOf(e.Address), Reason: s.whyItWaits(e), Entries: 1,
				Oldest: moment(e.SinceUnixMs), Owners: map[string]int{servers.of(e.Owner): 1}})
			return true, nil
		})
		return err
	})
	out.Groups = groups.List()
	return out, err
}

// whyItWaits is the reason that an entry has in common with others: who said so is left out, for a domain may have many servers.
func (s *queueScan) whyItWaits(e *storepb.QueueEntry) string {
	reason := admin.QueueEntry{Held: e.Held, Notice: noticeNames[store.Notice(e.Notice)], Code: e.Code, Status: e.Status, Reason: reasonOf(e, s.now)}.LastReply()
	switch {
	case e.Held:
		return i18n.Stored("queue-admin.held", "held: %s", reason)
	case state.WaitsForNotice(e):
		return i18n.Stored("queue-admin.notification-pending", "waiting to notify the sender: %s", reason)
	}
	return reason
}
