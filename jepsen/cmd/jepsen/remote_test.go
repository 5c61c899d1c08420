package main

import (
	"slices"
	"testing"
	"time"

	"github.com/quorumail/quorumail/jepsen/checker"
	"github.com/quorumail/quorumail/jepsen/history"
	"github.com/quorumail/quorumail/jepsen/nemesis"
)

// A second copy is excused by what may keep a node from noting the first, and not by what only name servers or sites suffer.
func TestWhichFaultsExcuseASecondCopy(t *testing.T) {
	// A planned restart waits for the answers of other sites, and who is not heard by gossip is asked.
	never := []string{"slow disk", "slow clients", "restart one", "restart leader", "rolling restart", "grey: no gossip", "no gossip between any nodes", "sites think while nodes restart",
		"overload", "disk full on one", "disk full on all", "no space at all"}
	copyAt := func(at time.Duration) history.Op {
		return history.Op{Kind: history.Sink, Node: "n1", ID: "a", Dest: "b@site1.test", Outcome: history.OK, Invoke: at, Return: at + time.Second}
	}
	accept := history.Op{Kind: history.Accept, Node: "n1", ID: "a", Dest: "b@site1.test", Outcome: history.OK, Return: time.Second}
	for _, f := range nemesis.All() {
		h := &history.History{Ops: []history.Op{accept, copyAt(10 * time.Second), copyAt(20 * time.Second)}, Notes: []history.Note{{Kind: "drained"}},
			Faults: []history.Fault{{Name: f.Name, Start: 11 * time.Second, End: 15 * time.Second}}}
		excused := f.Family != "dns" && f.Family != "sites" && f.Family != "scanner" && !slices.Contains(never, f.Name)
		if r := checker.Queue(h); (r.Verdict == checker.Passed) != excused {
			t.Errorf("%s: %s, %v", f.Name, r.Verdict, r.Violations)
		}
	}
}
