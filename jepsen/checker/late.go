package checker

import (
	"math"
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/jepsen/history"
)

// untilArrival is a history in which deliveries that were only queued, to be judged late, last until their message is first seen, and at most until the final
// reads begin. The node promised that it will come, not that it is there; so it has its place in the mailbox's order at some moment in between.
func untilArrival(h *history.History) *history.History {
	queued := judgedLate(h)
	seen, final := map[addressed]time.Duration{}, time.Duration(math.MaxInt64/2)
	for _, o := range h.Ops {
		if queued(o) {
			seen[addressed{o.ID, inbox(o.Box)}] = final
		}
	}
	if len(seen) == 0 {
		return h
	}
	for _, o := range h.Ops {
		if o.Mailbox == nil {
			continue
		}
		if o.Mailbox.Final {
			final = min(final, o.Invoke-1)
		}
		for _, m := range o.Mailbox.Messages {
			if key := (addressed{m.ID, o.Box}); o.Return < seen[key] {
				seen[key] = o.Return
			}
		}
	}
	longer := *h
	longer.Ops = slices.Clone(h.Ops)
	for i, o := range h.Ops {
		if queued(o) {
			longer.Ops[i].Return = max(o.Return, min(seen[addressed{o.ID, inbox(o.Box)}], final))
		}
	}
	return &longer
}

// judgedLate tells such deliveries from others. A node also says "queued" if one recipient is at another site, and those here must have the message at
// once then. The note "late" has the queue ids of those that really waited; a run that broke off before it gives all the benefit of the doubt.
func judgedLate(h *history.History) func(history.Op) bool {
	late := map[string]bool{}
	note := slices.IndexFunc(h.Notes, func(n history.Note) bool { return n.Kind == "late" })
	if note >= 0 {
		for id := range strings.FieldsSeq(h.Notes[note].Text) {
			late[id] = true
		}
	}
	return func(o history.Op) bool {
		return o.Kind == history.Deliver && o.Outcome == history.OK && (o.Held || o.Queued && (note < 0 || late[o.Value]))
	}
}
