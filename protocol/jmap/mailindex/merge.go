package mailindex

import (
	"cmp"
	"slices"

	"github.com/quorumail/quorumail/store"
)

// merge fills an index with the copies of an old one, without the changed emails and with the fresh copies. All three are ascending by email. Only what
// is fresh has to be sorted.
func (x *Index) merge(old *Index, changed []store.EmailID, fresh []Copy) {
	x.copies = make([]Copy, 0, len(old.copies)+len(fresh))
	moved := make([]int32, len(old.copies)) // where each old copy is now; -1: nowhere
	var added []int32                       // the first copies of fresh emails
	addUpTo := func(id store.EmailID) {
		for ; len(fresh) > 0 && fresh[0].Email <= id; fresh = fresh[1:] {
			if n := len(x.copies); n == 0 || x.copies[n-1].Email != fresh[0].Email {
				added = append(added, int32(n))
			}
			x.copies = append(x.copies, fresh[0])
		}
	}
	for i := range old.copies {
		id := old.copies[i].Email
		for ; len(changed) > 0 && changed[0] < id; changed = changed[1:] {
			addUpTo(changed[0])
		}
		if moved[i] = -1; len(changed) == 0 || changed[0] != id {
			moved[i] = int32(len(x.copies))
			x.copies = append(x.copies, old.copies[i])
		}
	}
	addUpTo(1<<64 - 1)
	x.byDate = mergeOrder(old.byDate, moved, added, x.compareDates)
	x.byThread = mergeOrder(old.byThread, moved, added, x.compareThreads)
	x.numberThreads()
}

func (x *Index) numberThreads() {
	number, last := uint32(0), store.ThreadID(0)
	for _, first := range x.byThread {
		c := &x.copies[first]
		if c.Thread != last {
			number, last = number+1, c.Thread
		}
		c.threadNumber = number
	}
}

func (x *Index) compareDates(a, b int32) int {
	return cmp.Or(cmp.Compare(x.copies[a].ReceivedUnix, x.copies[b].ReceivedUnix), cmp.Compare(a, b))
}

func (x *Index) compareThreads(a, b int32) int {
	if c := cmp.Compare(x.copies[a].Thread, x.copies[b].Thread); c != 0 {
		return c
	}
	return x.compareDates(a, b)
}

// mergeOrder is an old order of emails after they have moved, with some added.
func mergeOrder(old, moved, added []int32, compare func(a, b int32) int) []int32 {
	order := make([]int32, 0, len(old)+len(added))
	for _, was := range old {
		if moved[was] >= 0 {
			order = append(order, moved[was])
		}
	}
	slices.SortFunc(added, compare)
	end := len(order) // of those that have not made room yet
	order = order[:end+len(added)]
	for i, first := range slices.Backward(added) {
		at, _ := slices.BinarySearchFunc(order[:end], first, compare)
		copy(order[at+i+1:], order[at:end])
		order[at+i], end = first, at
	}
	return order
}
