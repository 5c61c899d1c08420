package mailquery

import (
	"cmp"
	"iter"
	"slices"

	"github.com/quorumail/quorumail/protocol/jmap/mailindex"
	"github.com/quorumail/quorumail/protocol/jmap/snooze"
)

// byReturn is a vendor sort property: the time at which an email returned from snooze, or else its
// receivedAt. It puts a returned email at the top of the inbox, although receivedAt never changes.
const byReturn = "returnedAt"

func (q *Query) compileByReturn(c comparator) (comparator, error) {
	schedule, err := snooze.Read(q.account.View, q.account.Owner)
	q.OnSnoozes, c.byReturn, c.returned = true, true, schedule.Returned
	c.of = func(e mailindex.Email) int64 { return max(receivedAt(e), schedule.Returned[e.ID()]) }
	return c, err
}

// inDateOrder walks all emails in the order of a comparator that is byDate or byReturn. It merges the
// few returned emails into the index's order, so a large inbox needs no sorting.
func (q *Query) inDateOrder(c comparator) iter.Seq[mailindex.Email] {
	byDate := q.account.ByDate(!c.descending)
	if len(c.returned) == 0 {
		return byDate
	}
	compare := func(a, b mailindex.Email) int {
		if c.descending {
			a, b = b, a
		}
		return cmp.Or(cmp.Compare(c.of(a), c.of(b)), cmp.Compare(a.ID(), b.ID()))
	}
	var returned []mailindex.Email
	for id := range c.returned {
		if e := q.account.Email(id); e != nil {
			returned = append(returned, e)
		}
	}
	slices.SortFunc(returned, compare)
	return func(yield func(mailindex.Email) bool) {
		rest := returned
		for e := range byDate {
			if _, ok := c.returned[e.ID()]; ok {
				continue
			}
			for ; len(rest) > 0 && compare(rest[0], e) < 0; rest = rest[1:] {
				if !yield(rest[0]) {
					return
				}
			}
			if !yield(e) {
				return
			}
		}
		slices.Values(rest)(yield)
	}
}
