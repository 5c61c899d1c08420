package checker

import (
	"maps"
	"testing"

	"github.com/quorumail/quorumail/jepsen/history"
)

func TestRulesFindsWhatIsPlanted(t *testing.T) {
	const sent, early, folder, kept, deputy, writer = 0, 1, 2, 3, 4, 5
	m, answer := history.Message{ID: "m", Flags: []string{"in-work"}}, history.Message{Flags: []string{"away-1"}}
	type shows map[int][]history.Message
	for _, test := range []struct {
		want    string
		outcome history.Outcome
		planted shows
	}{
		{"", history.OK, nil},
		{"", history.Unknown, nil},
		{"", history.Unknown, shows{early: nil, folder: nil, deputy: nil, writer: nil}},
		{"lost", history.OK, shows{folder: nil}},
		{"stale", history.OK, shows{early: nil}},
		{"duplicated", history.OK, shows{folder: {m, m}}},
		{"duplicated", history.OK, shows{deputy: {m, m}}},
		{"misfiled", history.OK, shows{kept: {m}}},
		{"misfiled", history.Fail, nil},
		{"not flagged", history.OK, shows{folder: {{ID: "m"}}}},
		{"not forwarded", history.Unknown, shows{deputy: nil}},
		{"only forwarded", history.Unknown, shows{folder: nil}},
		{"not answered", history.OK, shows{writer: nil}},
		{"answered twice", history.OK, shows{writer: {answer, answer}}},
		{"answered for nothing", history.Unknown, shows{folder: nil, deputy: nil}},
	} {
		h := &history.History{Ops: []history.Op{sent: {Workload: history.RulesWorkload, Kind: history.Deliver, Outcome: test.outcome, Return: 1,
			ID: "m", Box: "away/work", Flag: "in-work", Dest: "deputy/INBOX", Answer: "away-1"}}}
		seen := shows{early: {m}, folder: {m}, deputy: {m}, writer: {answer}}
		maps.Copy(seen, test.planted)
		for _, name := range []string{"away/work", "away/work", "away/INBOX", "deputy/INBOX", "writer/INBOX"} {
			h.Ops = append(h.Ops, history.Op{Workload: history.RulesWorkload, Kind: history.Read, Outcome: history.OK, Node: "n1", Box: name, Invoke: 2, Return: 3,
				Mailbox: &history.Mailbox{Final: len(h.Ops) != early, Messages: seen[len(h.Ops)]}})
		}
		if r := Rules(h); (r.Verdict == Failed) != (test.want != "") || test.want != "" && r.Counts[test.want] == 0 {
			t.Errorf("planted %q, and found %+v", test.want, r)
		}
	}
}
