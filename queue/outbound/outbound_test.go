package outbound

import (
	"log/slog"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/protocol/sharedcount"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/queue/filter"
	"github.com/quorumail/quorumail/queue/letter/lettertest"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state/statetest"
	"github.com/quorumail/quorumail/store/storepb"
)

type rig struct {
	*lettertest.Site
	t  *testing.T
	an uint64
}

func newRig(t *testing.T) *rig {
	s := lettertest.New(t)
	s.AddAccount("postmaster@example.org")
	return &rig{s, t, s.AddAccount("an@example.org")}
}

// node is the Limiter of one more node.
func (r *rig) node() *Limiter {
	counts, err := sharedcount.NewCounter(sharedcount.CounterConfig{Kind: 1, Window: time.Hour, Now: func() time.Time { return r.Now }})
	if err != nil {
		r.t.Fatal(err)
	}
	return &Limiter{Store: r, Counts: counts, Limits: func(string) Limits { return Limits{Spam: 2, Recipients: 3} },
		Local: func(d string) bool { return d == "example.org" }, Postmaster: r.Postmaster, Letters: r.Sender(), Logger: slog.New(slog.DiscardHandler)}
}

func (r *rig) send(l *Limiter, v filter.Verdict, want filter.Action, to ...smtp.Address) {
	r.t.Helper()
	if got, err := l.Judge(r.t.Context(), &filter.Message{Account: r.an, Recipients: to}, v); err != nil || got.Action != want {
		r.t.Fatalf("got %v, %v; want %v", got, err, want)
	}
}

func TestSpamAtAllNodesStopsOnceUntilResumed(t *testing.T) {
	r := newRig(t)
	a, b, junk := r.node(), r.node(), filter.Verdict{Action: filter.Junk}
	r.Send(statetest.Queued{ID: "his", To: statetest.RemoteEntries("x@far.test"), Origin: &storepb.Origin{Account: r.an}})
	r.Send(statetest.Queued{ID: "others", To: statetest.RemoteEntries("x@far.test")})
	later := []*storepb.QueueEntry{{Queue: uint32(store.QueueIn), Address: "x@far.test", Judged: true}}
	r.Send(statetest.Queued{ID: "his, for later", To: later, Origin: &storepb.Origin{Account: r.an}})
	r.send(a, junk, filter.Junk)
	r.send(a, filter.Verdict{Action: filter.Reject}, filter.Reject)
	if err := b.Counts.Import(a.Counts.Export(1000)); err != nil {
		t.Fatal(err)
	}
	r.send(b, junk, filter.Hold)
	r.send(r.node(), filter.Verdict{}, filter.Hold)
	if err := a.stop(t.Context(), Stop{account: store.AccountID(r.an), Cause: Spam}); err != nil { // a node that had not heard of it
		t.Fatal(err)
	}
	if len(r.Told) != 1 || !strings.Contains(r.Told[0], "To: <an@example.org>, <postmaster@example.org>") {
		t.Errorf("told %q", r.Told)
	}
	if !r.Entry(1, 1).Held || r.Entry(2, 1).Held || !r.Entry(3, 1).Held {
		t.Errorf("there waits %v, %v and %v", r.Entry(1, 1), r.Entry(2, 1), r.Entry(3, 1))
	}
	if was, err := b.Resume(t.Context(), smtp.Address{Local: "An", Domain: "example.org"}); !was || err != nil {
		t.Fatal(was, err)
	}
	r.send(a, junk, filter.Junk)
}

func TestOrdinaryMailStopsNobody(t *testing.T) {
	r := newRig(t)
	l := r.node()
	for i := range 10 {
		r.send(l, filter.Verdict{}, filter.Accept, smtp.Address{Local: "same", Domain: "far.test"}, smtp.Address{Local: strconv.Itoa(i), Domain: "example.org"})
		for _, v := range []filter.Verdict{{Action: filter.Reject, Rules: []string{"r1"}}, {Action: filter.Hold, Unchecked: true}, {Action: filter.Tempfail}} {
			r.send(l, v, v.Action)
		}
	}
	for range 10 {
		r.Now = r.Now.Add(time.Hour)
		r.send(l, filter.Verdict{Action: filter.Junk}, filter.Junk)
	}
}

func TestAMassOfRecipientsIsHeldUpToABound(t *testing.T) {
	r := newRig(t)
	l := r.node()
	for i, want := range []filter.Action{filter.Accept, filter.Accept, filter.Accept, filter.Hold} {
		r.send(l, filter.Verdict{}, want, smtp.Address{Local: strconv.Itoa(i), Domain: "far.test"})
	}
	for range maxHeldPerHour {
		r.send(l, filter.Verdict{}, filter.Hold)
	}
	r.send(l, filter.Verdict{}, filter.Tempfail)
}

func TestRulesAreNoWayRoundTheStop(t *testing.T) {
	r := newRig(t)
	l := r.node()
	for _, answer := range []bool{true, false} { // too many answers stop nobody
		for i, name := range []string{"a", "b", "c", "d"} {
			if ok, err := l.Permits(t.Context(), store.AccountID(r.an), smtp.Address{Local: name, Domain: "far.test"}, answer); err != nil || ok != (i < 3) {
				t.Errorf("to %s, as an answer %t: %t, %v", name, answer, ok, err)
			}
		}
	}
	r.send(l, filter.Verdict{}, filter.Hold)
	if ok, _ := r.node().Permits(t.Context(), store.AccountID(r.an), smtp.Address{Local: "a", Domain: "far.test"}, true); ok {
		t.Error("a stopped account answers")
	}
}
