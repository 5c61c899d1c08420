package queue

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

func (w *world) set(f func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	f()
}

func TestEntriesOfALostNodeGoToTheOthersInSeconds(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		w.start("a", nil)
		w.start("b", nil)
		w.set(func() { w.nodes["c"].away = true }) // and never started
		for i := range 600 {
			w.accept(mail{node: "c", id: fmt.Sprint("q", i), from: "an@here.test", queued: elsewhere("x@far.test", "y@near.test")})
		}
		elapse(15 * time.Second)
		if left := w.entries(); len(left) != 0 || len(w.sender.got) != 1200 {
			t.Errorf("%d recipients were served, %d wait", len(w.sender.got), len(left))
		}
	}, "a", "b", "c")
}

func TestFailedHandOverDoesNotHoldUpOtherNodes(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		w.start("a", func(c *Config) {
			c.Store.(*process).fault = func(c *storepb.Command) fault {
				if c.GetQueueHandOver().GetFrom() == "b" {
					return refused
				}
				return none
			}
		})
		for _, id := range []string{"b", "c"} {
			w.set(func() { w.nodes[id].away = true })
			w.accept(mail{node: id, id: "q" + id, from: "an@here.test", queued: elsewhere("x@far.test")})
		}
		elapse(15 * time.Second)
		if left := w.entries(); len(left) != 1 || left[0].Owner != "b" {
			t.Errorf("queued: %v, want only the entry of b", left)
		}
	}, "a", "b", "c")
}

func TestBrieflyAbsentNodeKeepsItsEntries(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		w.start("a", nil)
		w.accept(mail{node: "b", id: "q1", from: "an@here.test", queued: elsewhere("x@far.test")})
		for range 10 {
			w.set(func() { w.nodes["b"].away = true })
			elapse(2 * time.Second)
			w.set(func() { w.nodes["b"].away = false })
			elapse(2 * time.Second)
		}
		if e := w.entries()[0]; e.Owner != "b" || e.Epoch != 1 {
			t.Errorf("the entry is %s's, epoch %d", e.Owner, e.Epoch)
		}
	}, "a", "b")
}

// An owner that was cut off for very long says what came of its attempt when others have it: that is refused, but that it delivered.
func TestCutOffOwnerIsFenced(t *testing.T) {
	for name, result := range map[string]store.AttemptResult{"delivered": store.AttemptDelivered, "failed": store.AttemptFailed} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, w *world) {
				an := w.account("an@here.test")
				w.sender.set(func(ctx context.Context, m *Message, e *storepb.QueueEntry) Outcome {
					if e.Owner == "b" {
						elapse(20 * time.Second)
						return Outcome{Result: result, Code: 550}
					}
					return busy(ctx, m, e)
				})
				var p *process
				w.start("a", nil)
				w.start("b", func(c *Config) { p = c.Store.(*process) })
				w.accept(mail{node: "b", id: "q1", from: "an@here.test", queued: elsewhere("x@far.test")})
				elapse(time.Second)
				w.set(func() { w.nodes["b"].away, p.dead = true, true })
				elapse(10 * time.Minute)
				if e := w.entries()[0]; e.Owner != "b" {
					t.Fatalf("another system may take 10 minutes to answer, and it is tried again: %v", e)
				}
				elapse(2 * time.Minute)
				if e := w.entries()[0]; e.Owner != "a" || e.Epoch != 2 {
					t.Fatalf("the entry was not handed over: %v", e)
				}
				w.set(func() { w.nodes["b"].away, p.dead = false, false })
				elapse(10 * time.Second)
				left, notices := len(w.entries()), len(w.inbox(an))
				if notices != 0 || left != map[store.AttemptResult]int{store.AttemptDelivered: 0, store.AttemptFailed: 1}[result] {
					t.Errorf("after the former owner's word %d wait, and the sender has %d notices", left, notices)
				}
			}, "a", "b")
		})
	}
}

// A node that is only cut off, or answers late because its machine is busy, still hears what other systems say.
func TestWordOfASilentOwnerIsAwaited(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		w.sender.set(func(context.Context, *Message, *storepb.QueueEntry) Outcome {
			elapse(20 * time.Second)
			return Outcome{Result: store.AttemptDelivered, Code: 250}
		})
		var p *process
		w.start("a", nil)
		w.start("b", func(c *Config) { p = c.Store.(*process) })
		w.accept(mail{node: "b", id: "q1", from: "an@here.test", queued: elsewhere("x@far.test")})
		elapse(time.Second)
		w.set(func() { w.nodes["b"].away, p.dead = true, true })
		elapse(5 * time.Minute)
		w.set(func() { w.nodes["b"].away, p.dead = false, false })
		w.pass(time.Hour)
		if n := w.sender.copies("q1 x@far.test"); n != 1 || len(w.entries()) != 0 {
			t.Errorf("%d copies, want 1; there waits %v", n, w.entries())
		}
	}, "a", "b")
}

// Of a process that is gone no word comes.
func TestAttemptsOfADeadNodeAreMadeAgainInSeconds(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		w.start("a", nil)
		w.accept(mail{node: "b", id: "q1", from: "an@here.test", queued: elsewhere("x@far.test")})
		w.do(&storepb.Command{Server: "b", Op: &storepb.Command_QueueAttempt{QueueAttempt: &storepb.QueueAttempt{Refs: []*storepb.QueueRef{refOf(w.entries()[0])}}}})
		w.look("b", Gone)
		elapse(10 * time.Second)
		if n := w.sender.copies("q1 x@far.test"); n != 1 {
			t.Errorf("%d copies, want 1", n)
		}
	}, "a", "b")
}

// To the leader's eyes a node does not work, as when no gossip gets through and it answers late. It does, and begins what it takes.
func TestWorkingNodeThatLooksDeadSendsOnce(t *testing.T) {
	for _, takes := range []time.Duration{200 * time.Millisecond, time.Second, 5 * time.Second} {
		for _, seen := range []Standing{Silent, Unable} {
			t.Run(fmt.Sprint(takes, " ", seen), func(t *testing.T) {
				bubble(t, func(t *testing.T, w *world) {
					w.sender.early = func(context.Context, *storepb.QueueEntry) bool { elapse(takes); return false }
					w.sender.set(func(context.Context, *Message, *storepb.QueueEntry) Outcome {
						elapse(takes)
						return Outcome{Result: store.AttemptDelivered, Code: 250}
					})
					w.start("a", nil)
					w.start("b", nil)
					w.look("b", seen)
					elapse(10 * time.Second)
					const messages = 50
					for i := range messages {
						w.accept(mail{node: "b", id: fmt.Sprint("q", i), from: "an@here.test", queued: elsewhere("x@far.test")})
						elapse(730 * time.Millisecond)
					}
					elapse(time.Minute)
					for i := range messages {
						if n := w.sender.copies(fmt.Sprintf("q%d x@far.test", i)); n != 1 {
							t.Errorf("message %d has %d copies, want 1", i, n)
						}
					}
				}, "a", "b")
			})
		}
	}
}

// The leader's disk is low: it takes no new mail, and serves readers. Another node died.
func TestNodeWithALowDiskGivesItsQueueAway(t *testing.T) {
	for _, leader := range []string{"a", "b"} {
		t.Run("leader "+leader, func(t *testing.T) {
			bubble(t, func(t *testing.T, w *world) {
				w.leader = leader
				w.start("a", func(c *Config) { c.Store = fullDisk{c.Store.(*process)} })
				w.start("b", nil)
				w.look("a", Unable)
				w.look("c", Gone)
				for i := range 10 {
					w.accept(mail{node: "a", id: fmt.Sprint("a", i), from: "an@here.test", queued: elsewhere("x@far.test")})
					w.accept(mail{node: "c", id: fmt.Sprint("c", i), from: "an@here.test", queued: elsewhere("x@far.test")})
				}
				elapse(10 * time.Second)
				if left := w.entries(); len(left) != 0 || len(w.sender.got) != 20 {
					t.Errorf("%d of 20 were sent; there waits %v", len(w.sender.got), left)
				}
			}, "a", "b", "c")
		})
	}
}

// Nodes that are alike run out of room at the same time. What they have to send needs none, and the news that it failed does.
func TestMailLeavesWhenAllDisksAreLow(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		an := w.account("an@here.test")
		w.sender.set(func(_ context.Context, _ *Message, e *storepb.QueueEntry) Outcome {
			if e.Address == "nobody@far.test" {
				return Outcome{Result: store.AttemptFailed, Code: 550}
			}
			return Outcome{Result: store.AttemptDelivered, Code: 250}
		})
		for _, name := range []string{"a", "b"} {
			w.start(name, func(c *Config) { c.Store = fullDisk{c.Store.(*process)} })
			w.look(name, Unable)
			w.accept(mail{node: name, id: "from-" + name, from: "an@here.test", queued: elsewhere("x@far.test", "nobody@far.test")})
		}
		w.pass(time.Hour)
		for _, name := range []string{"a", "b"} {
			if n := w.sender.copies("from-" + name + " x@far.test"); n != 1 {
				t.Errorf("%d copies of what %s had to send, want 1", n, name)
			}
		}
		if left, notices := w.entries(), len(w.inbox(an)); len(left) != 2 || left[0].Notice == 0 || left[1].Notice == 0 || notices != 0 {
			t.Errorf("%d notices were written without room; there waits %v", notices, left)
		}
	}, "a", "b")
}

type fullDisk struct{ *process }

func (fullDisk) Ready() error { return store.ErrNoSpace }

func (w *world) leave(m *Manager) {
	w.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	if err := m.Leave(ctx); err != nil {
		w.t.Fatal(err)
	}
}

// A message that was sent to its end is its node's until the other system has answered. What waits beside it goes to the others at once.
func TestLeavingNodeHearsTheAnswersAndHandsOverTheRest(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		w.sender.set(func(_ context.Context, m *Message, e *storepb.QueueEntry) Outcome {
			if m.QueueId == "slow" {
				elapse(9 * time.Minute)
				return Outcome{Result: store.AttemptDelivered}
			}
			return Outcome{Result: store.AttemptDeferred, Reason: "busy"}
		})
		w.start("a", nil)
		b := w.start("b", nil)
		w.accept(mail{node: "b", id: "slow", from: "an@here.test", queued: elsewhere("x@far.test")})
		w.accept(mail{node: "b", id: "q1", from: "an@here.test", queued: elsewhere("x@near.test")})
		elapse(time.Second)
		m := b.m
		w.leave(m)
		w.look("b", Unable)
		if left := w.entries(); len(left) != 2 || left[0].Owner != "b" || left[1].Owner != "a" || m.Unanswered() != 1 {
			t.Fatalf("after the leave there waits %v", left)
		}
		w.accept(mail{node: "b", id: "q2", from: "an@here.test", queued: elsewhere("x@far.test")}) // a session that still runs
		elapse(5 * time.Second)
		for _, e := range w.entries()[1:] {
			if e.Owner != "a" || e.Attempts == 0 {
				t.Errorf("what came while the node left waits: %v", e)
			}
		}
		ctx, cancel := context.WithTimeout(context.Background(), 10*time.Minute)
		defer cancel()
		if unanswered, err := m.AwaitAnswers(ctx); err != nil || unanswered != 0 {
			t.Errorf("%d unanswered, %v", unanswered, err)
		}
		b.stop()
		w.pass(time.Hour)
		if n := w.sender.copies("slow x@far.test"); n != 1 || len(w.kinds("slow")) != 2 {
			t.Errorf("%d copies, want 1: %v", n, w.kinds("slow"))
		}
	}, "a", "b")
}

// Who does not answer within the time that a node has to stop is asked again by another one, in his turn.
func TestLeavingNodeTellsWhatStayedUnanswered(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		w.sender.set(func(ctx context.Context, _ *Message, e *storepb.QueueEntry) Outcome {
			if e.Owner == "b" {
				<-ctx.Done()
				return Outcome{Result: store.AttemptDeferred, Reason: "no answer"}
			}
			return Outcome{Result: store.AttemptDelivered}
		})
		w.start("a", nil)
		b := w.start("b", nil)
		w.accept(mail{node: "b", id: "q1", from: "an@here.test", queued: elsewhere("x@far.test")})
		elapse(time.Second)
		w.leave(b.m)
		ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
		defer cancel()
		if unanswered, err := b.m.AwaitAnswers(ctx); err != nil || unanswered != 1 {
			t.Errorf("%d unanswered, %v; want 1", unanswered, err)
		}
		if e := w.entries()[0]; e.Owner != "a" || e.Reason != "no answer" || e.Attempting {
			t.Errorf("after the leave there waits %v", e)
		}
	}, "a", "b")
}

// What no other system has whole is cut, and another node begins it anew at once.
func TestLeavingNodeCutsWhatIsNotWholeAnywhere(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		w.sender.early = func(ctx context.Context, e *storepb.QueueEntry) bool {
			if e.Owner == "b" {
				<-ctx.Done()
				return true
			}
			return false
		}
		w.start("a", nil)
		b := w.start("b", nil)
		w.accept(mail{node: "b", id: "q1", from: "an@here.test", queued: elsewhere("x@far.test")})
		elapse(time.Second)
		w.leave(b.m)
		elapse(time.Second)
		if kinds := w.kinds("q1"); w.sender.copies("q1 x@far.test") != 1 || len(kinds) != 2 {
			t.Errorf("%d copies, want 1: %v", w.sender.copies("q1 x@far.test"), kinds)
		}
	}, "a", "b")
}

func TestLastNodeKeepsItsEntries(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		w.sender.set(busy)
		a := w.start("a", nil)
		w.accept(mail{id: "q1", from: "an@here.test", queued: elsewhere("x@far.test")})
		if err := a.m.Leave(context.Background()); err != nil {
			t.Fatal(err)
		}
		if e := w.entries()[0]; e.Owner != "a" {
			t.Errorf("the entry is %s's", e.Owner)
		}
	})
}

// A leader that leaves is no worker any more, and its attempts are not lost: it ends them.
func TestLeavingLeaderDoesNotTakeItsOwnAttemptsForLost(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		w.sender.set(func(_ context.Context, _ *Message, e *storepb.QueueEntry) Outcome {
			elapse(20 * time.Second)
			return Outcome{Result: store.AttemptDelivered}
		})
		w.start("a", nil)
		w.start("b", nil)
		w.accept(mail{node: "a", id: "q1", from: "an@here.test", queued: elsewhere("x@far.test")})
		elapse(time.Second)
		w.look("a", Unable)
		elapse(30 * time.Second)
		if n := w.sender.copies("q1 x@far.test"); n != 1 || len(w.kinds("q1")) != 2 {
			t.Errorf("%d copies, want 1: %v", n, w.kinds("q1"))
		}
	}, "a", "b")
}
