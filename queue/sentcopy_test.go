package queue

import (
	"testing"
	"time"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/delegation"
	"github.com/quorumail/quorumail/store/storepb"
)

func TestSentCopyIsFiledOnceAtTheRelease(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		an, sales := w.account("an@here.test"), store.AccountID(w.account("sales@here.test"))
		order, err := delegation.SentCopies.Put(store.AccountID(an), "q1", sales).Memo()
		if err != nil {
			t.Fatal(err)
		}
		w.do(&storepb.Command{Op: &storepb.Command_ChangeMemos{ChangeMemos: &storepb.ChangeMemos{Changes: []*storepb.MemoChange{order}}}})
		wantCopies := func(when string, want uint32) {
			v := w.nodes["a"].machine.View()
			defer v.Close()
			if sent, err := v.MailboxByName(sales, "Sent"); err != nil || sent.Messages != want {
				t.Errorf("%s: %v, %v; want %d messages", when, sent, err, want)
			}
		}
		act := func(action store.QueueAction) {
			op := &storepb.QueueAdmin{Action: uint32(action), Refs: []*storepb.QueueRef{refOf(w.entries()[0])}}
			w.do(&storepb.Command{Op: &storepb.Command_QueueAdmin{QueueAdmin: op}})
		}
		w.start("a", nil)
		w.set(func() { w.nodes["b"].away = true })
		w.accept(held("b", an, time.Hour))
		act(store.ActionHold) // so that the recipients are routed at different times
		w.pass(30 * time.Minute)
		wantCopies("while it can be recalled", 0)
		w.pass(time.Hour)
		wantCopies("after the first recipient", 1)
		act(store.ActionRelease)
		w.pass(time.Hour)
		wantCopies("after both recipients", 1)
		if len(w.entries()) != 0 {
			t.Errorf("the queue still has %v", w.entries())
		}
	}, "a", "b")
}
