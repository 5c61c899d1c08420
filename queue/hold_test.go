package queue

import (
	"errors"
	"testing"
	"time"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// held is a message of an account for itself and for somebody elsewhere.
func held(node string, account uint64, hold time.Duration) mail {
	return mail{node: node, id: "q1", from: "an@here.test", account: account, hold: hold,
		queued: append(one(store.QueueIn, "an@here.test", 0, 0), one(store.QueueIn, "x@far.test", 0, 0)...)}
}

// The hold is longer than maxDueAhead, and than a message may wait before its sender is warned.
func TestHeldMessageGoesOutOnceAtItsTimeThoughItsNodeIsGone(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		an := w.account("an@here.test")
		w.sender.set(busy)
		w.start("a", nil)
		w.set(func() { w.nodes["b"].away = true })
		w.accept(held("b", an, 6*time.Hour))
		for _, action := range []store.QueueAction{store.ActionRetry, store.ActionHold, store.ActionRelease} {
			w.do(&storepb.Command{Op: &storepb.Command_QueueAdmin{QueueAdmin: &storepb.QueueAdmin{Action: uint32(action),
				Refs: []*storepb.QueueRef{refOf(w.entries()[0])}}}})
		}
		w.pass(6*time.Hour - time.Second)
		if len(w.inbox(an))+len(w.sender.tried()) > 0 {
			t.Fatal("it went out early")
		}
		w.pass(2 * time.Second)
		if len(w.inbox(an)) != 1 || len(w.sender.tried()) != 1 {
			t.Fatal("it did not go out in time")
		}
		w.pass(10 * time.Minute)
		w.sender.set(nil)
		w.pass(time.Hour)
		if got := w.inbox(an); len(got) != 1 || w.sender.copies("q1 x@far.test") != 1 {
			t.Errorf("%d copies elsewhere, and here %q", w.sender.copies("q1 x@far.test"), got)
		}
	}, "a", "b")
}

func TestHoldOfAWrongClockEndsByReplicatedTime(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		an := w.account("an@here.test")
		w.accept(held("a", an, 10*time.Second))
		w.start("a", func(c *Config) { c.Now = func() time.Time { return time.Now().AddDate(-1, 0, 0) } })
		w.pass(time.Second)
		early := len(w.inbox(an))
		w.pass(time.Minute)
		w.pass(2 * fullScanEvery)
		if early != 0 || len(w.inbox(an)) != 1 {
			t.Errorf("%d copies at once, %d in the end", early, len(w.inbox(an)))
		}
	})
}

func TestRecallIsAllOrNothing(t *testing.T) {
	for name, c := range map[string]struct {
		stranger uint64
		routed   bool
		want     error
	}{"in time": {}, "of another's message": {stranger: 1, want: store.ErrNotFound}, "in the middle of the release": {routed: true, want: store.ErrNotFound}} {
		bubble(t, func(t *testing.T, w *world) {
			an := w.account("an@here.test")
			w.accept(held("a", an, time.Second))
			if c.routed { // which leaves as many entries as there were
				w.do(&storepb.Command{Op: &storepb.Command_QueueRoute{QueueRoute: &storepb.QueueRoute{Ref: refOf(w.entries()[1]), Entries: elsewhere("x@far.test")}}})
			}
			_, err := w.try(&storepb.Command{Op: &storepb.Command_QueueRecall{QueueRecall: &storepb.QueueRecall{QueueId: "q1", Account: an + c.stranger, Entries: 2}}})
			w.start("a", nil)
			w.pass(time.Minute)
			here, there := len(w.inbox(an)), w.sender.copies("q1 x@far.test")
			if !errors.Is(err, c.want) || here != there || (here == 0) != (err == nil) {
				t.Errorf("a recall %s: %v; %d copies here, %d elsewhere", name, err, here, there)
			}
		})
	}
}
