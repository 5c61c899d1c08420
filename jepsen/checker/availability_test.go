package checker

import (
	"slices"
	"testing"
	"time"

	"github.com/quorumail/quorumail/jepsen/history"
)

// everySecond is a history with a successful delivery at each full second, other than those in [from, to).
func everySecond(n int, from, to time.Duration) *history.History {
	h := &history.History{}
	for i := range n {
		end := time.Duration(i+1) * sec
		o := history.Op{Kind: history.Deliver, Box: "u@example.test", Process: i, Invoke: end - 100*time.Millisecond, Return: end, Outcome: history.OK}
		if end >= from && end < to {
			o.Outcome, o.Attempt = history.Unknown, 1
		}
		h.Ops = append(h.Ops, o)
	}
	return h
}

func TestAvailability(t *testing.T) {
	h := everySecond(60, 20*sec, 24*sec)
	h.Faults = []history.Fault{
		{Name: "kill leader", Start: 19500 * time.Millisecond, End: 21 * sec},
		{Name: "kill leader", Start: 40 * sec, End: 41 * sec},
		{Name: "pause", Start: 50 * sec, End: 51 * sec},
	}
	h.Ops[19].Attempt = 2 // at 20 s, tried again in vain
	gaps := Availability(h)
	want := []Gap{{Longest: 5 * sec, FailedOps: 1, NotRetried: 3}, {Longest: sec}, {Longest: sec}, {Longest: 5 * sec, FailedOps: 1, NotRetried: 3}}
	for i, g := range gaps {
		if g.Longest != want[i].Longest || g.FailedOps != want[i].FailedOps || g.NotRetried != want[i].NotRetried {
			t.Errorf("gap %d is %+v", i, g)
		}
	}
	qs := Quantiles(gaps)
	if len(qs) != 2 || qs[0].Fault != "kill leader" || qs[0].Faults != 2 || qs[0].Worst != 5*sec || qs[0].FailedOps != 1 || qs[1].Median != sec {
		t.Errorf("quantiles are %+v", qs)
	}
	if r := availability(h); r.Verdict != Passed || r.Figures["longest gap"] != 5*sec || r.Figures["worst gap, kill leader"] != 5*sec {
		t.Errorf("the result is %+v", r)
	}
}

// TestAvailabilityWithoutSuccess: a run in which nothing works is one gap, until the last write failed.
func TestAvailabilityWithoutSuccess(t *testing.T) {
	h := everySecond(30, 0, time.Hour)
	h.Faults = []history.Fault{{Name: "all killed", Start: 0, End: 30 * sec}}
	if gaps := Availability(h); gaps[0].Longest != 29100*time.Millisecond {
		t.Errorf("the gap is %s", gaps[0].Longest)
	}
}

func TestPausesAroundTheLoadAreNoGaps(t *testing.T) {
	h := everySecond(60, 0, 0)
	h.Ops = slices.Concat(h.Ops[:1], h.Ops[20:30], h.Ops[59:])
	h.Notes = []history.Note{{At: 20 * sec, Kind: history.LoadBegins}, {At: 35 * sec, Kind: history.LoadEnds}}
	h.Faults = []history.Fault{{Name: "the last", Start: 28 * sec, End: 33 * sec}}
	for _, g := range Availability(h) {
		if g.Longest != sec {
			t.Errorf("got %+v", g)
		}
	}
}

// TestRetriedOperationHasNotFailed: what succeeds at the next node is no failed operation.
func TestRetriedOperationHasNotFailed(t *testing.T) {
	h := &history.History{Ops: []history.Op{
		{Kind: history.Deliver, Box: "u@example.test", ID: "a", Node: "n1", Attempt: 1, Outcome: history.Fail, Invoke: 0, Return: 1},
		{Kind: history.Deliver, Box: "u@example.test", ID: "a", Node: "n2", Attempt: 2, Outcome: history.OK, Invoke: 2, Return: 3},
		{Kind: history.Deliver, Box: "u@example.test", ID: "b", Node: "n1", Attempt: 1, Outcome: history.Fail, Invoke: 4, Return: 5},
		{Kind: history.Deliver, Box: "u@example.test", ID: "b", Node: "n2", Attempt: 2, Outcome: history.Fail, Invoke: 6, Return: 7},
	}}
	whole := Availability(h)[0]
	if whole.FailedOps != 1 || whole.NotRetried != 0 {
		t.Errorf("got %+v", whole)
	}
}

func TestEachPauseHasOneCause(t *testing.T) {
	h := everySecond(60, 20*sec, 26*sec)
	h.Faults = []history.Fault{
		{Name: "earlier", Start: 15 * sec, End: 18 * sec},
		{Name: "cause", Start: 19200 * time.Millisecond, End: 22 * sec},
		{Name: "beside it", Start: 19300 * time.Millisecond, End: 22 * sec},
		{Name: "later", Start: 25 * sec, End: 27 * sec},
	}
	var got []string
	for _, g := range Availability(h) {
		got = append(got, g.Fault.Name+" "+g.Longest.String())
	}
	if want := []string{"earlier 1s", "cause + beside it 7s", "later 1s", " 7s"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestQuorumMustAcceptWrites(t *testing.T) {
	for name, c := range map[string]struct {
		fault history.Fault
		until time.Duration // no write from 19 s until then
		want  Verdict
	}{
		"a short pause":             {history.Fault{Start: 19 * sec, End: 40 * sec}, 29 * sec, Passed},
		"a long pause":              {history.Fault{Start: 19 * sec, End: 40 * sec}, 30 * sec, Failed},
		"before any fault":          {history.Fault{Start: 80 * sec, End: 81 * sec}, 30 * sec, Failed},
		"without a quorum":          {history.Fault{Start: 19 * sec, End: 40 * sec, Outage: true}, 70 * sec, Passed},
		"long after the outage":     {history.Fault{Start: 19 * sec, End: 40 * sec, Outage: true}, 71 * sec, Failed},
		"long before the outage":    {history.Fault{Start: 30 * sec, End: 40 * sec, Outage: true}, 41 * sec, Failed},
		"after an outage has ended": {history.Fault{Start: 5 * sec, End: 10 * sec, Outage: true}, 30 * sec, Failed},
	} {
		h := everySecond(90, 20*sec, c.until)
		h.Run.Probed, h.Faults = true, []history.Fault{c.fault}
		if r := availability(h); r.Verdict != c.want {
			t.Errorf("%s: %s %v", name, r.Verdict, r.Violations)
		}
	}
}

func TestNodesBecomeUnreadyOnlyNearFaults(t *testing.T) {
	for at, want := range map[time.Duration]Verdict{5 * sec: Failed, 11 * sec: Passed, 19 * sec: Passed, 21 * sec: Failed, 35 * sec: Failed, 45 * sec: Passed, 55 * sec: Failed} {
		h := everySecond(60, 0, 0)
		h.Faults = []history.Fault{{Name: "halves", Nodes: []string{"n1"}, HitLeader: true, Start: 10 * sec, End: 12 * sec, Healed: 15 * sec},
			{Name: "itself", Nodes: []string{"n2"}, Start: 44 * sec, End: 45 * sec}, {Name: "a follower", Nodes: []string{"n1"}, Start: 54 * sec, End: 55 * sec},
			{Name: "overload", Start: 30 * sec, End: 40 * sec}}
		h.Notes = []history.Note{{At: at, Node: "n2", Kind: history.Unready}}
		if r := availability(h); r.Verdict != want {
			t.Errorf("at %v: %s %v", at, r.Verdict, r.Violations)
		}
	}
}
