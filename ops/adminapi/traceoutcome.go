package adminapi

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/ops/admin"
)

// outcomeOfKind is a recipient's outcome after an event of a kind.
var outcomeOfKind = map[string]string{
	"delivered": admin.TraceDelivered,
	"queued":    admin.TraceQueued, "deferred": admin.TraceQueued, "released": admin.TraceQueued,
	"failed": admin.TraceFailed, "bounced": admin.TraceFailed,
	"deleted": admin.TraceDeleted, "discarded": admin.TraceDeleted,
}

// summarizeTrace returns the row for a trace that has events, and every address that the message
// went to.
func summarizeTrace(t admin.Trace) (row admin.TraceRow, targets []string) {
	first := t.Events[max(0, slices.IndexFunc(t.Events, func(e admin.TraceEvent) bool { return e.Sender != nil }))]
	row = admin.TraceRow{ID: t.QueueID, QueueID: t.QueueID, Time: first.Time, Node: first.Node, Sender: first.Sender, Recipients: first.Recipients,
		Client: first.Client, Helo: first.Helo, Account: first.Account, MessageID: first.MessageID}
	latest := outcomes{}
	for _, e := range t.Events {
		latest.apply(e)
	}
	targets = slices.Sorted(maps.Keys(latest))
	if len(row.Recipients) == 0 { // the caller sees only where an alias of another domain led
		row.Recipients = targets
	}
	reached := slices.Collect(maps.Values(latest))
	row.Outcomes = slices.DeleteFunc(admin.TraceOutcomes(), func(o string) bool { return !slices.Contains(reached, o) })
	if len(row.Outcomes) == 0 { // Sieve scripts kept no copy
		row.Outcomes = []string{admin.TraceDeleted}
	}
	return row, targets
}

// outcomes has the latest outcome of each address, or "" if the message moved on from there.
type outcomes map[string]string

func (o outcomes) apply(e admin.TraceEvent) {
	verdict := cmp.Or(e.Checks, e.Text)
	switch {
	case e.Address == "":
	case e.Kind == "routed":
		o[e.Address] = ""
	case e.Kind == "held":
		o[e.Address] = cmp.Or(holdIn(verdict), admin.TraceHeld)
	case outcomeOfKind[e.Kind] != "":
		o[e.Address] = outcomeOfKind[e.Kind]
	}
	for _, p := range e.Placed {
		switch {
		case p.Error != "":
			o[p.Account] = cmp.Or(o[p.Account], admin.TraceFailed)
		case p.Mailbox == "Junk":
			o[p.Account] = admin.TraceJunk
		default:
			o[p.Account] = admin.TraceDelivered
		}
	}
	for _, queued := range e.Queued {
		o[queuedAddress(queued)] = cmp.Or(holdIn(verdict), admin.TraceQueued)
	}
}

// holdIn returns the outcome for a stored verdict that stops a message, or "".
func holdIn(verdict string) string {
	switch {
	case strings.HasPrefix(verdict, "quarantined"):
		return admin.TraceQuarantined
	case strings.HasPrefix(verdict, "held"):
		return admin.TraceHeld
	}
	return ""
}
