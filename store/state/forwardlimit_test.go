package state

import (
	"testing"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

func forwardingTo(entries ...*storepb.QueueEntry) *storepb.Ruling {
	return &storepb.Ruling{Kind: uint32(store.RulingMade), Copies: []*storepb.RuledCopy{{Entries: entries}}}
}

// A forward beyond the limit gets one attempt, but a slow destination decides when that is.
func TestForwardsThatGetNoAttemptAreLimited(t *testing.T) {
	b := newLimited(t, 2*mib)
	for range 6 {
		own, archive := waitingFor(store.QueueRemote, "y@slow.test", 0), waitingFor(store.QueueRemote, "archive@far.test", 0)
		own.Notify, archive.SiteCopy = uint32(store.NotifyNever), true
		b.do(b.arriving(mib, func(op *storepb.AddMessage) {
			op.Targets = []*storepb.Target{{Account: b.id, EnforceQuota: true, Ruling: forwardingTo(own, archive)}}
		}))
	}
	waiting := map[string]int{}
	for _, e := range b.queued() {
		waiting[e.Address]++
	}
	if waiting["y@slow.test"] != 4 || waiting["archive@far.test"] != 6 {
		t.Errorf("want 4 forwards of 1 MiB for an allowance of 2 MiB, and all 6 copies of the site: %v", waiting)
	}
	if n := b.inbox(b.id).Messages; n != 2 {
		t.Errorf("INBOX has %d messages, want the 2 that were not forwarded", n)
	}
}

// The forward is a queued message of its own, so the original's entry does not pay for its body.
func TestAForwardFromTheQueueObeysTheRecipientsLimit(t *testing.T) {
	b := newLimited(t, mib)
	other := b.account("binh@example.test")
	b.do(b.arriving(mib, func(op *storepb.AddMessage) {
		op.Queued = []*storepb.QueueEntry{waitingFor(store.QueueLocal, "binh@example.test", other), waitingFor(store.QueueLocal, limitedAddress, b.id)}
	}))
	e := b.queued()[0]
	b.do(&storepb.Command{Server: "a", Op: &storepb.Command_QueuePlace{QueuePlace: &storepb.QueuePlace{EnforceQuota: true,
		Refs:   []*storepb.QueueRef{{Message: e.Message, Number: e.Number, Epoch: e.Epoch}},
		Ruling: forwardingTo(waitingFor(store.QueueLocal, limitedAddress, b.id))}}})
	if q := b.queued(); len(q) != 2 || q[0].OverLimit || !q[1].OverLimit {
		t.Errorf("want the original, and a forward that is over the limit: %v", q)
	}
}
