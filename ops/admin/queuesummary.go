package admin

import (
	"cmp"
	"slices"
	"strings"
	"time"
)

// QueueSummaryRequest asks how much waits for which domains, and why (method "queue.summary"), in pieces like QueueListRequest.
type QueueSummaryRequest struct {
	Filter QueueFilter `json:"filter"`
	From   QueuePlace  `json:"from"`
}

// QueueSummary is what a piece of the queues holds, of all nodes.
type QueueSummary struct {
	Queues QueueCounts  `json:"queues"` // of all entries, not only of those that were asked for
	Groups []QueueGroup `json:"groups"`
	Next   *QueuePlace  `json:"next,omitempty"` // nil at the end
}

// QueueGroup is what waits in one queue for one domain and for the same reason.
type QueueGroup struct {
	Queue   string         `json:"queue"`
	Domain  string         `json:"domain"`
	Reason  string         `json:"reason" admin:"text"` // of one of them: numbers and names in it may differ
	Entries int            `json:"entries"`
	Oldest  time.Time      `json:"oldest"` // when the first of them was accepted
	Owners  map[string]int `json:"owners"` // the nodes that work on them, by name, with the number of entries
}

// QueueGroups collects groups: those of several pieces are one.
type QueueGroups map[[3]string]*QueueGroup

// Add counts the entries of a group.
func (all QueueGroups) Add(g QueueGroup) {
	key := [3]string{g.Queue, g.Domain, kindOfReason(g.Reason)}
	known := all[key]
	if known == nil {
		known = &QueueGroup{Queue: g.Queue, Domain: g.Domain, Reason: g.Reason, Oldest: g.Oldest, Owners: map[string]int{}}
		all[key] = known
	}
	known.Entries += g.Entries
	for owner, n := range g.Owners {
		known.Owners[owner] += n
	}
	if g.Oldest.Before(known.Oldest) {
		known.Oldest = g.Oldest
	}
}

// List has the largest groups first.
func (all QueueGroups) List() []QueueGroup {
	list := make([]QueueGroup, 0, len(all))
	for _, g := range all {
		list = append(list, *g)
	}
	slices.SortFunc(list, func(a, b QueueGroup) int {
		return cmp.Or(cmp.Compare(b.Entries, a.Entries), cmp.Compare(a.Domain, b.Domain), cmp.Compare(a.Queue, b.Queue), cmp.Compare(a.Reason, b.Reason))
	})
	return list
}

// kindOfReason is a reason without what differs from message to message: words with a digit, such as times, addresses and ids, unless they are the codes
// in front.
func kindOfReason(reason string) string {
	words := strings.Fields(reason)
	for i, w := range words {
		if strings.ContainsAny(w, "0123456789") && !(i < 2 && strings.Trim(w, "0123456789.") == "" && len(w) <= len("5.7.123")) {
			words[i] = "#"
		}
	}
	return strings.Join(words, " ")
}
