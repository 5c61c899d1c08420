package checker

import (
	"testing"
	"time"

	"github.com/quorumail/quorumail/jepsen/history"
)

func TestTierNeedsAnExplanationForEachRefusal(t *testing.T) {
	const temporary, permanent = "imap: NO [UNAVAILABLE] Service temporarily unavailable, nothing was done", "imap: NO [SERVERBUG] Internal error"
	outage := []history.Fault{{Name: history.ObjectStore + "hangs", Start: 10 * time.Second, End: 20 * time.Second}}
	op := func(kind history.Kind, node string, second time.Duration, text string) history.Op {
		return history.Op{Kind: kind, Node: node, Session: 1, Invoke: second * time.Second, Return: second * time.Second, Outcome: history.Fail, Error: text}
	}
	tiered := history.Note{Kind: history.Tiered, Index: 5}
	missed := history.Fault{Name: history.LeaderKilled + "after upload", Error: "the leader did not reach the step"}
	for name, c := range map[string]struct {
		ops    []history.Op
		faults []history.Fault
		notes  []history.Note
		want   Verdict
	}{
		"no tier":             {ops: []history.Op{op(history.Read, "n1", 5, temporary)}, want: Nothing},
		"nothing tiered":      {notes: []history.Note{{Kind: history.Tiered}}, want: Unsure},
		"during an outage":    {[]history.Op{op(history.Read, "n1", 15, temporary)}, outage, []history.Note{tiered}, Passed},
		"before it":           {[]history.Op{op(history.Read, "n1", 9, temporary)}, outage, []history.Note{tiered}, Failed},
		"long after it":       {[]history.Op{op(history.Read, "n1", 24, temporary)}, outage, []history.Note{tiered}, Failed},
		"permanent":           {[]history.Op{op(history.Read, "n1", 15, permanent)}, outage, []history.Note{tiered}, Failed},
		"of a single body":    {nil, outage, []history.Note{tiered, {Kind: history.Unreadable, At: time.Minute, Text: temporary}}, Failed},
		"the node failed":     {[]history.Op{op(history.Read, "n1", 5, temporary), op(history.Append, "n1", 5, temporary)}, nil, []history.Note{tiered}, Passed},
		"another node failed": {[]history.Op{op(history.Read, "n1", 5, temporary), op(history.Append, "n2", 5, temporary)}, nil, []history.Note{tiered}, Failed},
		"a step never hit":    {nil, []history.Fault{missed}, []history.Note{tiered}, Unsure},
		"a step hit once":     {nil, []history.Fault{missed, {Name: missed.Name}}, []history.Note{tiered}, Passed},
	} {
		if got := Tier(&history.History{Ops: c.ops, Faults: c.faults, Notes: c.notes}); got.Verdict != c.want {
			t.Errorf("%s: got %+v, want %s", name, got, c.want)
		}
	}
}
