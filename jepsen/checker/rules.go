package checker

import (
	"fmt"
	"maps"
	"slices"

	"github.com/quorumail/quorumail/jepsen/history"
)

// Rules judges deliveries to accounts with rules. Each says into which folder its message belongs, with which flag, where it is forwarded to, and by
// which keyword its sender's one answer is known. All of that happens for a message that was acknowledged; all or nothing for one of unknown outcome.
//
// Kinds of violations: "lost", "stale" (said to be delivered, and not in a later read), "duplicated", "misfiled" (where it does not belong, so also in
// two folders), "not flagged", "not forwarded", "only forwarded", "not answered", "answered twice", "answered for nothing".
func Rules(h *history.History) Result {
	j := &rulesJudge{sent: map[addressed]*history.Op{}, forwards: map[addressed]bool{}, finals: map[string]*finalView{},
		counts: map[string]int{"acknowledged": 0}}
	j.unanswered = map[string]bool{}
	for _, n := range h.Notes {
		if n.Kind == history.Unanswered {
			j.unanswered[n.Text] = true
			j.counts["answers withheld without a scanner"]++
		}
	}
	ops := splitRules(h, true).Ops
	for i := range ops {
		j.noteSent(&ops[i])
	}
	for i := range ops {
		if o := &ops[i]; o.Kind == history.Read && o.Outcome == history.OK && o.Mailbox != nil {
			j.read(o)
		}
	}
	if len(ops) > 0 && (j.counts["acknowledged"] == 0 || len(j.finals) == 0) {
		j.why = "nothing was acknowledged, or nothing read in the end"
	}
	for node, v := range j.finals {
		j.final(node, v)
	}
	return j.result("rules", len(j.sent), j.why, j.counts)
}

// splitRules is a history with only the operations for Rules, or with only the others: other checkers expect mail in INBOX, and without flags.
func splitRules(h *history.History, ruled bool) *history.History {
	other := func(o history.Op) bool { return (o.Workload == history.RulesWorkload) != ruled }
	if !slices.ContainsFunc(h.Ops, other) {
		return h
	}
	part := *h
	part.Ops = nil
	for _, o := range h.Ops {
		if !other(o) {
			part.Ops = append(part.Ops, o)
		}
	}
	return &part
}

type rulesJudge struct {
	findings
	sent       map[addressed]*history.Op // the attempt that was acknowledged, else one that may have taken effect
	forwards   map[addressed]bool
	finals     map[string]*finalView // by node
	unanswered map[string]bool       // by queue id
	counts     map[string]int
	why        string
}

// finalView is what one node shows in the end.
type finalView struct {
	copies  map[string]map[string]int // by mailbox and id
	answers map[string]int            // by keyword
}

func (j *rulesJudge) noteSent(o *history.Op) {
	key := addressed{o.ID, o.Box}
	if known := j.sent[key]; o.Kind != history.Deliver || o.Outcome == history.Fail || known != nil && known.Outcome == history.OK {
		return
	}
	j.sent[key], j.forwards[addressed{o.ID, o.Dest}] = o, true
	if o.Outcome == history.OK {
		j.counts["acknowledged"]++
	}
}

// read judges what must hold at any time.
func (j *rulesJudge) read(r *history.Op) {
	copies, answers := map[string]int{}, map[string]int{}
	for _, m := range r.Mailbox.Messages {
		copies[m.ID]++
		switch o := j.sent[addressed{m.ID, r.Box}]; {
		case m.ID == "":
			for _, keyword := range m.Flags {
				answers[keyword]++
			}
		case o == nil && !j.forwards[addressed{m.ID, r.Box}]:
			j.add("misfiled", r.Return, "%s has %s at %s, where no rule puts it", r.Box, m.ID, r.Node)
		case copies[m.ID] == 2:
			j.add("duplicated", r.Return, "%s has %s more than once at %s", r.Box, m.ID, r.Node)
		case o != nil && !slices.Contains(m.Flags, o.Flag):
			j.add("not flagged", r.Return, "%s has %s without %s at %s", r.Box, m.ID, o.Flag, r.Node)
		}
	}
	if !r.Mailbox.Final {
		j.visible(r, copies)
		return
	}
	if j.finals[r.Node] == nil {
		j.finals[r.Node] = &finalView{copies: map[string]map[string]int{}, answers: map[string]int{}}
	}
	j.finals[r.Node].copies[r.Box] = copies
	maps.Copy(j.finals[r.Node].answers, answers)
}

func (j *rulesJudge) visible(r *history.Op, copies map[string]int) {
	for _, o := range j.sent {
		if o.Box == r.Box && o.Outcome == history.OK && !o.Queued && o.Return < r.Invoke && copies[o.ID] == 0 {
			j.add("stale", r.Return, "%s: %s, delivered at %s by %s, is not in the read at %s", r.Box, o.ID, at(o.Return), o.Node, r.Node)
		}
	}
}

func (j *rulesJudge) final(node string, v *finalView) {
	due := map[string]bool{}
	for _, o := range j.sent {
		if v.copies[o.Box] == nil || v.copies[o.Dest] == nil {
			j.why = fmt.Sprintf("no final read of %s or %s at %s", o.Box, o.Dest, node)
			return
		}
		filed, forwarded, kind := v.copies[o.Box][o.ID] > 0, v.copies[o.Dest][o.ID] > 0, ""
		switch due[o.Answer] = due[o.Answer] || filed; {
		case !filed && o.Outcome == history.OK:
			kind = "lost"
		case filed && !forwarded:
			kind = "not forwarded"
		case !filed && forwarded:
			kind = "only forwarded"
		case filed && v.answers[o.Answer] == 0 && !j.unanswered[o.Value]:
			kind = "not answered"
		default:
			continue
		}
		j.add(kind, o.Return, "%s for %s (%s at %s by %s) is %s at %s", o.ID, o.Box, o.Outcome, at(o.Return), o.Node, kind, node)
	}
	j.counts["answers"] = len(v.answers)
	for keyword, n := range v.answers {
		if n > 1 {
			j.add("answered twice", 0, "there are %d answers %s at %s", n, keyword, node)
		} else if !due[keyword] {
			j.add("answered for nothing", 0, "there is an answer %s at %s, and no message for it", keyword, node)
		}
	}
}
