package checker

import (
	"testing"
	"time"

	"github.com/quorumail/quorumail/jepsen/history"
)

func TestJMAPRegisters(t *testing.T) {
	set := func(value string, outcome history.Outcome) history.Op {
		return history.Op{Kind: history.Set, Outcome: outcome, Values: map[string]string{"E1": value}}
	}
	get := func(value string) history.Op {
		return history.Op{Kind: history.Get, Outcome: history.OK, Values: map[string]string{"E1": value}}
	}
	for _, c := range []struct {
		name string
		ops  []history.Op
		want Verdict
	}{
		{"moved", []history.Op{get("a"), set("b", history.OK), get("b")}, Passed},
		{"moved late", []history.Op{set("b", history.Unknown), get("a"), get("b")}, Passed},
		{"stale", []history.Op{set("b", history.OK), get("a")}, Failed},
		{"back again", []history.Op{set("b", history.Unknown), get("b"), get("a")}, Failed},
		{"refused, yet done", []history.Op{set("b", history.Fail), get("b")}, Failed},
		{"in both", []history.Op{set("b", history.Unknown), get("a b")}, Failed},
		{"a state is not known", []history.Op{{Kind: history.Get, Outcome: history.Fail, Error: "cannotCalculateChanges: no"}}, Failed},
	} {
		h := &history.History{Ops: append([]history.Op{set("a", history.OK)}, c.ops...)}
		for i := range h.Ops {
			h.Ops[i].Invoke, h.Ops[i].Return = time.Duration(2*i), time.Duration(2*i+1)
		}
		if got := JMAP(h, Options{}); got.Verdict != c.want {
			t.Errorf("%s: %+v", c.name, got)
		}
	}
}
