package checker

import (
	"slices"
	"testing"
	"time"

	"github.com/quorumail/quorumail/jepsen/history"
)

// lostSite is a correct history. The recovery point is at 20 and the site is destroyed at 30. The
// last operation is the final read at the promoted replica.
func lostSite() *history.History {
	const box = "u@example.test/INBOX"
	send := func(id string, at time.Duration) history.Op {
		return history.Op{Workload: history.SiteLossWorkload, Kind: history.Deliver, Box: box, ID: id, Invoke: at, Return: at + 1, Outcome: history.OK}
	}
	read := func(workload string, at time.Duration, final bool, messages ...history.Message) history.Op {
		last := messages[len(messages)-1].UID
		return history.Op{Workload: workload, Kind: history.Read, Box: box, Invoke: at, Return: at + 1, Outcome: history.OK,
			Mailbox: &history.Mailbox{UIDValidity: 1, UIDNext: last + 1, HighestModSeq: uint64(last), Final: final, Messages: messages}}
	}
	old, early, late := history.Message{UID: 1, ID: "old"}, history.Message{UID: 2, ID: "early"}, history.Message{UID: 3, ID: "late"}
	return &history.History{
		Notes: []history.Note{{Kind: history.RecoveryPoint, At: 20}, {Kind: history.SiteDestroyed, At: 30}},
		Ops: []history.Op{
			read("deliver", 1, true, old), send("early", 10), send("late", 22), read(history.SiteLossWorkload, 25, false, old, early, late),
			send("new", 40), read(history.SiteLossWorkload, 50, true, old, early, history.Message{UID: 100, ID: "new"}),
		},
	}
}

func TestSiteLoss(t *testing.T) {
	type (
		H = *history.History
		M = *history.Mailbox
	)
	for _, c := range []struct {
		name    string
		change  func(h H, final M)
		verdict Verdict
		kind    string
	}{
		{"correct", func(H, M) {}, Passed, ""},
		{"old mail is missing", func(_ H, m M) { m.Messages = m.Messages[1:] }, Failed, "lost"},
		{"mail from before the point is missing", func(_ H, m M) { m.Messages = slices.Delete(m.Messages, 1, 2) }, Failed, "lost"},
		{"mail from after the promotion is missing", func(_ H, m M) { m.Messages = m.Messages[:2] }, Failed, "lost"},
		{"one report is too optimistic", func(h H, _ M) { h.Notes = append(h.Notes, history.Note{Kind: history.RecoveryPoint, At: 24}) }, Failed, "lost"},
		{"two copies", func(_ H, m M) { m.Messages = append(m.Messages, history.Message{UID: 101, ID: "early"}) }, Failed, "duplicated"},
		{"expunged mail is back", func(_ H, m M) { m.Messages = append(m.Messages, history.Message{UID: 101, ID: "gone"}) }, Failed, "phantom"},
		{"flags differ", func(_ H, m M) { m.Messages[0].Flags = []string{`\seen`} }, Failed, "changed"},
		{"the UID of a lost message is reused", func(_ H, m M) { m.Messages[2].UID = 3 }, Failed, "uid reused"},
		{"a new UID is below an old UIDNEXT", func(h H, _ M) { h.Ops[3].Mailbox.UIDNext = 101 }, Failed, "uid reused"},
		{"UIDNEXT falls", func(_ H, m M) { m.UIDNext = 3 }, Failed, "uidnext fell"},
		{"HIGHESTMODSEQ falls", func(_ H, m M) { m.HighestModSeq = 2 }, Failed, "highestmodseq fell"},
		{"nothing was missing", func(_ H, m M) { m.Messages = slices.Insert(m.Messages, 2, history.Message{UID: 3, ID: "late"}) }, Unsure, ""},
		{"the point is before all load", func(h H, _ M) { h.Notes[0].At = 5 }, Unsure, ""},
		{"no final read", func(_ H, m M) { m.Final = false }, Unsure, ""},
		{"no site was lost", func(h H, _ M) { h.Notes = nil }, Nothing, ""},
	} {
		h := lostSite()
		c.change(h, h.Ops[len(h.Ops)-1].Mailbox)
		if r := SiteLoss(h); r.Verdict != c.verdict || c.kind != "" && (len(r.Violations) != 1 || r.Violations[0].Kind != c.kind) {
			t.Errorf("%s: got %+v, want %s %s", c.name, r, c.verdict, c.kind)
		}
	}
}
