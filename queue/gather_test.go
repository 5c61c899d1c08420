package queue

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/queue/dsn"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// scattered are recipients at as many systems.
func scattered(n int) []*storepb.QueueEntry {
	var addresses []string
	for i := range n {
		addresses = append(addresses, fmt.Sprintf("x@far%d.test", i))
	}
	return elsewhere(addresses...)
}

// after is a system that takes its time, each its own: up to most.
func after(most time.Duration, do func(context.Context, *Message, *storepb.QueueEntry) Outcome) func(context.Context, *Message, *storepb.QueueEntry) Outcome {
	return func(ctx context.Context, m *Message, e *storepb.QueueEntry) Outcome {
		elapse(most * time.Duration(e.Number) / 30)
		return do(ctx, m, e)
	}
}

func TestFailuresOfOneMessageAreToldTogether(t *testing.T) {
	attempts := func(refuseAt uint32) func(context.Context, *Message, *storepb.QueueEntry) Outcome {
		return func(ctx context.Context, m *Message, e *storepb.QueueEntry) Outcome {
			if e.Attempts+1 < refuseAt {
				return busy(ctx, m, e)
			}
			return unknownUser(ctx, m, e)
		}
	}
	for name, tc := range map[string]struct {
		do     func(context.Context, *Message, *storepb.QueueEntry) Outcome
		within time.Duration
	}{
		"at once":                  {unknownUser, 10 * time.Second},
		"within half a minute":     {after(30*time.Second, unknownUser), time.Minute},
		"at the second attempt":    {attempts(2), 3 * time.Minute},
		"at the third attempt":     {attempts(3), 10 * time.Minute},
		"given up after five days": {busy, 5*24*time.Hour + 3*time.Hour},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, w *world) {
				an := w.account("an@here.test")
				w.sender.set(tc.do)
				w.start("a", nil)
				w.accept(mail{id: "q1", from: "an@here.test", queued: scattered(30)})
				w.pass(tc.within)
				box := w.inbox(an)
				if count(box, "Action: failed") != 1 || len(w.entries()) != 0 {
					t.Fatalf("the sender has %d notices of failures; there waits %v", count(box, "Action: failed"), w.entries())
				}
				if n := strings.Count(box[len(box)-1], "Final-Recipient:"); n != 30 {
					t.Errorf("the notice tells of %d recipients", n)
				}
			})
		})
	}
}

// One who is refused is told of while others are still busy with the message for hours.
func TestFailureDoesNotWaitForSlowRecipients(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		an := w.account("an@here.test")
		w.sender.set(func(ctx context.Context, m *Message, e *storepb.QueueEntry) Outcome {
			switch e.Address {
			case "x@far0.test":
				return unknownUser(ctx, m, e)
			case "x@far1.test":
				elapse(8 * time.Minute)
			}
			return busy(ctx, m, e)
		})
		w.start("a", nil)
		w.accept(mail{id: "q1", from: "an@here.test", queued: scattered(3)})
		elapse(2 * time.Minute)
		if box := w.inbox(an); len(box) != 1 || strings.Count(box[0], "Final-Recipient:") != 1 {
			t.Errorf("after two minutes the sender has %d notices", len(box))
		}
	})
}

// The notice waits in the store: a process that dies meanwhile takes nothing along, and the next one says nothing twice.
func TestGatheredNoticeSurvivesItsProcess(t *testing.T) {
	for _, dies := range []time.Duration{time.Second, 5 * time.Second, 20 * time.Second} {
		bubble(t, func(t *testing.T, w *world) {
			an := w.account("an@here.test")
			w.sender.set(after(30*time.Second, unknownUser))
			n := w.start("a", nil)
			w.accept(mail{id: "q1", from: "an@here.test", queued: scattered(30)})
			elapse(dies)
			n.stop()
			w.start("a", nil)
			w.pass(10 * time.Minute)
			told := 0
			for _, text := range w.inbox(an) {
				told += strings.Count(text, "Final-Recipient:")
			}
			if told != 30 || len(w.inbox(an)) > 2 || len(w.entries()) != 0 {
				t.Errorf("stopped after %v: %d notices of %d recipients, want 30; there waits %v", dies, len(w.inbox(an)), told, w.entries())
			}
		})
	}
}

// Thirty recipients are late at moments of their own, within an hour: who waits for all of them is warned of all at once.
func TestDelayOfOneMessageIsToldOnce(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		an := w.account("an@here.test")
		w.sender.set(busy)
		w.start("a", nil)
		queued := scattered(30)
		queued[0].Notify = uint32(store.NotifyFailure) // of him no delay is to be told
		w.accept(mail{id: "q1", from: "an@here.test", queued: queued})
		w.pass(24 * time.Hour)
		if box := w.inbox(an); len(box) != 1 || strings.Count(box[0], "Action: delayed") != 29 || strings.Contains(box[0], "far0.test") {
			t.Errorf("after a day the sender has %d warnings: %.3000q", len(box), box)
		}
	})
}

// Who is late first may be the last of more recipients than one warning can name: it names those before him, or he would be looked at for ever.
func TestWarningOfVeryManyBegins(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		n := w.start("a", nil)
		m := n.m
		n.stop()
		w.accept(mail{id: "q1", from: "an@here.test", queued: scattered(dsn.MaxRecipients + 1)})
		waiting := w.entries()
		for i, e := range waiting {
			o := &storepb.QueueOutcome{Ref: refOf(e), Result: uint32(store.AttemptDeferred), Reason: "busy", DueUnixMs: time.Now().Add(time.Hour).UnixMilli()}
			if i == len(waiting)-1 {
				o.Notice = uint32(store.NoticeDelayed)
			}
			w.do(&storepb.Command{Op: &storepb.Command_QueueOutcomes{QueueOutcomes: &storepb.QueueOutcomes{Outcomes: []*storepb.QueueOutcome{o}}}})
		}
		msg, err := m.message(waiting[0].Message)
		if err != nil {
			t.Fatal(err)
		}
		if g, err := m.gather(msg, news{notice: store.NoticeDelayed}, time.Now()); err != nil || len(g.entries) != dsn.MaxRecipients {
			t.Errorf("a warning is of %d recipients (%v)", len(g.entries), err)
		}
	})
}

// A node whose clock was a day ahead noted a failure. Its notice is put off with the others, and not looked at without end.
func TestNoticeOfAWrongClockIsPutOffWithTheOthers(t *testing.T) {
	due := func(in time.Duration) *storepb.QueueEntry {
		return &storepb.QueueEntry{DueUnixMs: start.Add(in).UnixMilli()}
	}
	wrong, now, soon := due(24*time.Hour), due(0), due(time.Second)
	if got := dueOf([]*storepb.QueueEntry{wrong, now, soon}, start); len(got) != 2 || got[0] != wrong || got[1] != now {
		t.Errorf("put off are %v", got)
	}
}

// A warning names recipients who wait for their next attempt. If nobody can be told, that attempt is not put off, and its reason stays.
func TestWarningOfNobodyChangesNoRecipient(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) { // there is no account
		w.sender.set(busy)
		w.start("a", nil)
		w.accept(mail{id: "q1", from: "an@here.test", queued: scattered(10)})
		w.pass(4 * time.Hour)
		for range 60 { // in which they become late, one after the other
			w.pass(time.Minute)
			for _, e := range w.entries() {
				if e.Reason != "busy" {
					t.Fatalf("recipient %d waits because of %q", e.Number, e.Reason)
				}
			}
		}
	})
}

// Recipients whom several nodes have are told of in one notice, whichever of them writes it.
func TestNodesTellTogether(t *testing.T) {
	for name, do := range map[string]func(context.Context, *Message, *storepb.QueueEntry) Outcome{"at once": unknownUser, "within half a minute": after(30*time.Second, unknownUser)} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, w *world) {
				an := w.account("an@here.test")
				w.sender.set(do)
				w.accept(mail{node: "c", id: "q1", from: "an@here.test", queued: scattered(30)}) // c is gone, and a and b share what it had
				w.set(func() { w.nodes["c"].away = true })
				w.start("a", nil)
				w.start("b", nil)
				w.pass(10 * time.Minute)
				box := w.inbox(an)
				if len(box) != 1 || strings.Count(box[0], "Final-Recipient:") != 30 || len(w.entries()) != 0 {
					t.Errorf("the sender has %d notices; there waits %v", len(box), w.entries())
				}
			}, "a", "b", "c")
		})
	}
}

// A notice comes from the postmaster of the domain that the message has to do with, and speaks first the language of who reads it.
func TestNoticeIsOfTheSendersDomain(t *testing.T) {
	alias := &storepb.QueueEntry{Queue: uint32(store.QueueRemote), Address: "y@far.test", Original: "info@there.test"}
	for name, tc := range map[string]struct {
		from           string
		user           bool // an@there.test sent it
		entry          *storepb.QueueEntry
		postmaster, in string
	}{
		"a user":                         {"an@there.test", true, elsewhere("y@far.test")[0], "postmaster@there.test", "vi, en"},
		"a user in another's name":       {"info@here.test", true, elsewhere("y@far.test")[0], "postmaster@there.test", "vi, en"},
		"a program of ours":              {"an@there.test", false, elsewhere("y@far.test")[0], "postmaster@there.test", "vi, en"},
		"a stranger to an alias of ours": {"x@far.test", false, alias, "postmaster@there.test", "en, vi"},
		"a stranger to another":          {"x@far.test", false, elsewhere("y@far.test")[0], "postmaster@here.test", "en, vi"},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, w *world) {
				w.do(&storepb.Command{Op: &storepb.Command_PutDomain{PutDomain: &storepb.PutDomain{Create: true, Domain: &storepb.Domain{Name: "there.test"}}}})
				an, info := w.account("an@there.test"), w.account("info@here.test")
				w.sender.set(func(ctx context.Context, m *Message, e *storepb.QueueEntry) Outcome {
					if m.EnvelopeFrom == "" { // the notice itself
						return Outcome{Result: store.AttemptDelivered, Code: 250}
					}
					return unknownUser(ctx, m, e)
				})
				w.start("a", nil)
				x := mail{id: "q1", from: tc.from, queued: []*storepb.QueueEntry{tc.entry}}
				if tc.user {
					x.account = an
				}
				w.accept(x)
				w.pass(time.Minute)
				box := append(append(w.inbox(an), w.inbox(info)...), w.sender.texts...)
				if len(box) != 1 || !strings.Contains(box[0], "<"+tc.postmaster+">\r\nTo: <"+tc.from+">") || !strings.Contains(box[0], "Content-Language: "+tc.in+"\r\n") {
					t.Errorf("%d notices, want one of %s in %s: %q", len(box), tc.postmaster, tc.in, box)
				}
			})
		})
	}
}

// What a sender cannot be told goes to the postmaster of his domain.
func TestEachDomainsPostmasterHearsOfItsOwn(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		w.do(&storepb.Command{Op: &storepb.Command_PutDomain{PutDomain: &storepb.PutDomain{Create: true, Domain: &storepb.Domain{Name: "there.test"}}}})
		here, there := w.account("postmaster@here.test"), w.account("postmaster@there.test")
		w.sender.set(unknownUser)
		w.start("a", nil)
		w.accept(mail{id: "q1", from: "gone@there.test", queued: elsewhere("y@far.test")})
		w.pass(time.Minute)
		if len(w.inbox(here)) != 0 || len(w.inbox(there)) != 1 {
			t.Errorf("the postmaster here has %d, the one there %d", len(w.inbox(here)), len(w.inbox(there)))
		}
	})
}

// Two members of a group who are full have one thing to tell, and it is said that it is not of the whole group.
func TestMembersOfAGroupAreToldOfAsTheGroup(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		an := w.account("an@here.test")
		w.sender.set(func(ctx context.Context, m *Message, e *storepb.QueueEntry) Outcome {
			elapse(time.Duration(e.Number) * time.Second)
			return unknownUser(ctx, m, e)
		})
		w.start("a", nil)
		queued := scattered(2)
		for _, e := range queued {
			e.Original = "team@here.test"
		}
		w.accept(mail{id: "q1", from: "an@here.test", queued: append(queued, &storepb.QueueEntry{Queue: uint32(store.QueueRemote), Address: "z@far.test"})})
		w.pass(time.Minute)
		box := w.inbox(an)
		if len(box) != 1 || strings.Count(box[0], "rfc822; team@here.test") != 1 || strings.Count(box[0], "forwards its mail") != 1 || strings.Contains(box[0], "x@far") {
			t.Errorf("the sender has %q", box)
		}
	})
}
