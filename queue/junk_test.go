package queue

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
)

// folder are the texts in an account's folder for unwanted mail.
func (w *world) junk(account uint64) int {
	w.t.Helper()
	v := w.nodes[w.leader].machine.View()
	defer v.Close()
	id, err := v.MailboxForUse(store.AccountID(account), state.JunkUse)
	if err != nil {
		w.t.Fatal(err)
	}
	mb, err := v.Mailbox(store.AccountID(account), id)
	if err != nil {
		w.t.Fatal(err)
	}
	return int(mb.Messages)
}

// Junk that was judged late goes where that goes which was judged in time, with and without fields that are added.
func TestLateJunk(t *testing.T) {
	for name, verdict := range map[string]Verdict{
		"as it is":      {Junk: true, Reason: "it looks like spam"},
		"with a field":  {Junk: true, Headers: []string{"X-Spam-Flag: YES\r\n"}},
		"with one less": {Junk: true, Changes: []mime.HeaderChange{{Name: "Subject"}}},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, w *world) {
				an := w.account("an@here.test")
				w.start("a", func(c *Config) {
					judging(verdict, nil)(c)
					c.Junk = func(id store.AccountID) store.MailboxID {
						v := w.nodes["a"].machine.View()
						defer v.Close()
						box, err := v.MailboxForUse(id, state.JunkUse)
						if err != nil {
							t.Error(err)
						}
						return box
					}
				})
				w.accept(mail{id: "q1", from: "x@far.test", queued: one(store.QueueIn, "an@here.test", 0, 0)})
				w.pass(time.Minute)
				if len(w.inbox(an)) != 0 || w.junk(an) != 1 || len(w.entries()) != 0 {
					t.Errorf("INBOX has %d, Junk %d; there waits %v", len(w.inbox(an)), w.junk(an), w.entries())
				}
			})
		})
	}
}

// What harms waits, marked as such, until somebody releases it; its sender, who is forged as likely as not, hears nothing.
func TestLateQuarantine(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		an, binh := w.account("an@here.test"), w.account("binh@here.test")
		w.start("a", judging(Verdict{Quarantine: true, Reason: "clamd: virus Evil", Headers: []string{"X-Virus: yes\r\n"}}, nil))
		w.accept(mail{id: "q1", from: "binh@here.test", queued: one(store.QueueIn, "an@here.test", 0, 0)})
		w.pass(48 * time.Hour)
		left := w.entries()
		if len(left) != 1 || !left[0].Held || !left[0].Quarantined || left[0].Reason != "clamd: virus Evil" || len(w.inbox(an))+len(w.inbox(binh)) != 0 {
			t.Fatalf("there waits %v; the mailboxes have %d and %d", left, len(w.inbox(an)), len(w.inbox(binh)))
		}
		w.act(store.ActionRelease)
		w.pass(time.Minute)
		if box := w.inbox(an); len(box) != 1 || !strings.Contains(box[0], "X-Virus: yes") || len(w.entries()) != 0 {
			t.Errorf("released, the mailbox has %q; there waits %v", box, w.entries())
		}
	})
}

func TestAStrangerHearsNothingOfChecksThatNeverEnd(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		an, forged := w.account("an@here.test"), w.account("binh@here.test")
		w.start("a", func(c *Config) {
			judging(Verdict{Stranger: true}, errors.New("out of order"))(c)
			c.Policy = func() Policy { return Policy{WarnAfter: time.Minute, MaxAge: time.Hour} }
		})
		w.accept(mail{id: "q1", from: "binh@here.test", queued: one(store.QueueIn, "an@here.test", 0, 0)})
		for range 12 {
			w.pass(15 * time.Minute)
		}
		if left := w.entries(); len(left) != 1 || !left[0].Quarantined || len(w.inbox(an))+len(w.inbox(forged)) != 0 {
			t.Errorf("there waits %v; the sender has %q", left, w.inbox(forged))
		}
	})
}

func TestLateHoldKeepsTheVerdict(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		an := w.account("an@here.test")
		w.start("a", judging(Verdict{Hold: true, Junk: true, Headers: []string{"X-Spam-Flag: YES\r\n"}}, nil))
		w.accept(mail{id: "q1", from: "x@far.test", queued: one(store.QueueIn, "an@here.test", 0, 0)})
		w.pass(time.Minute)
		if left := w.entries(); len(left) != 1 || !left[0].Held || !left[0].Junk {
			t.Fatalf("there waits %v", left)
		}
		w.act(store.ActionRelease)
		w.pass(time.Minute)
		if box := w.inbox(an); len(box) != 1 || strings.Count(box[0], "X-Spam-Flag") != 1 { // nobody has a folder for junk here
			t.Errorf("released, the mailbox has %q", box)
		}
	})
}

func TestWhatWasHeldUncheckedIsCheckedOnRelease(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		an := w.account("an@here.test")
		answers := make(chan Verdict, 4)
		// The second: a rule still holds it, and a milter puts it off.
		for _, v := range []Verdict{{Hold: true, Unchecked: true}, {Hold: true, Unchecked: true}, {Tempfail: true}, {Quarantine: true}} {
			answers <- v
		}
		close(answers)
		w.start("a", func(c *Config) { c.Judge = verdicts{func() (Verdict, error) { return <-answers, nil }} })
		w.accept(mail{id: "q1", from: "x@far.test", queued: one(store.QueueIn, "an@here.test", 0, 0)})
		w.pass(time.Minute)
		w.act(store.ActionRelease)
		w.pass(time.Hour)
		if left := w.entries(); len(left) != 1 || !left[0].Quarantined || len(w.inbox(an)) != 0 {
			t.Errorf("there waits %v; the mailbox has %q", left, w.inbox(an))
		}
	})
}

func TestLateChangesCountBelowOurTrace(t *testing.T) {
	var out strings.Builder
	stored := strings.NewReader("Return-Path: <>\r\nReceived: ours;\r\n\ttoday\r\nReceived: theirs\r\n\r\nx")
	err := withHeaders(&out, stored, []string{"X: 1\r\n"}, []mime.HeaderChange{{Name: "Received", Nth: 1}})
	if want := "Return-Path: <>\r\nX: 1\r\nReceived: ours;\r\n\ttoday\r\n\r\nx"; err != nil || out.String() != want {
		t.Errorf("got %q, %v", &out, err)
	}
}

// The sender of spam is usually forged, so it hears of neither a delay nor a failure.
func TestLateJunkCausesNoDSN(t *testing.T) {
	for _, to := range []string{"an@here.test", "gone@here.test"} {
		bubble(t, func(t *testing.T, w *world) {
			w.account("an@here.test")
			forged := w.account("binh@here.test")
			w.start("a", judging(Verdict{Junk: true}, nil))
			queued := one(store.QueueIn, to, 0, 0)
			queued[0].Notify = uint32(store.NotifySuccess | store.NotifyFailure)
			w.accept(mail{id: "q1", from: "binh@here.test", queued: queued})
			w.pass(time.Hour)
			if got := w.inbox(forged); len(got) != 0 || len(w.entries()) != 0 {
				t.Errorf("for %s the sender got %q; there waits %v", to, got, w.entries())
			}
		})
	}
}
