package survey

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/health"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

const (
	// maxEntries bounds the entries that a survey reads, the oldest first.
	maxEntries = 20_000
	// maxDestinations bounds those that a report names.
	maxDestinations = 10
	// overdue is how long an entry may wait for its turn.
	overdue = 5 * time.Minute
)

func readQueue(v *state.View, counts *storepb.QueueCounts, now time.Time) (health.Queue, error) {
	q := health.Queue{In: counts.GetIn(), Local: counts.GetLocal(), Remote: counts.GetRemote(), Held: counts.GetHeld()}
	to, left := destinations{}, maxEntries
	record, err := v.Cluster()
	if err != nil {
		return q, err
	}
	err = v.QueueEntries(0, 0, func(e *storepb.QueueEntry) bool {
		if record.ClusterId != "" && state.HeldByRestore(e) { // only a restored or recovered cluster has an ID
			q.Restored++
		}
		if delayed(e, now) {
			if q.Delayed++; now.Sub(time.UnixMilli(e.SinceUnixMs)) < time.Hour {
				q.DelayedNew++
			}
			to.add(e)
		}
		left--
		return left > 0
	})
	q.Destinations = slices.SortedFunc(maps.Values(to), func(a, b health.Destination) int {
		return cmp.Or(cmp.Compare(b.Delayed, a.Delayed), cmp.Compare(a.Domain, b.Domain))
	})
	q.Destinations = q.Destinations[:min(len(to), maxDestinations)]
	return q, err
}

// LongestWait returns how long the oldest queued message has waited, without mail that is held or
// scheduled. It reports false if so much mail is held that the answer would take too long.
func LongestWait(v *state.View, now time.Time) (wait time.Duration, known bool, err error) {
	left := maxEntries
	var failed error
	err = v.QueueEntries(0, 0, func(e *storepb.QueueEntry) bool {
		if left--; e.Held {
			return left > 0
		}
		var m *storepb.QueueMessage
		m, failed = v.QueueMessage(e.Message)
		wait = max(wait, now.Sub(time.UnixMilli(max(e.SinceUnixMs, m.GetReleaseUnixMs()))))
		return failed == nil && m.ReleaseUnixMs != 0 && left > 0 // only behind scheduled mail can a longer wait follow
	})
	return wait, left > 0, errors.Join(err, failed)
}

// delayed leaves out what waits on purpose: what is held, and what its sender has scheduled.
func delayed(e *storepb.QueueEntry, now time.Time) bool {
	return !e.Held && (deferred(e) || now.Sub(time.UnixMilli(max(e.DueUnixMs, e.SinceUnixMs))) > overdue)
}

// deferred: RFC 3463 §3.1, class 4.
func deferred(e *storepb.QueueEntry) bool { return strings.HasPrefix(e.Status, "4") }

type destinations map[string]health.Destination

func (all destinations) add(e *storepb.QueueEntry) {
	if store.Queue(e.Queue) != store.QueueRemote || !deferred(e) || strings.HasPrefix(e.Status, "4.2.2") { // one full mailbox says nothing of its site
		return
	}
	domain := smtp.DomainOf(e.Address)
	d, known := all[domain]
	if !known {
		d = health.Destination{Domain: domain, Oldest: time.UnixMilli(e.SinceUnixMs), Answers: e.Code != 0, Reason: reply(e.Code, e.Status, e.Reason)}
	}
	d.Delayed++
	all[domain] = d
}

// reply is another server's answer, short enough for a sentence.
func reply(code uint32, status, reason string) string {
	return fmt.Sprintf("%.300s", admin.QueueEntry{Code: code, Status: status, Reason: reason}.LastReply())
}
