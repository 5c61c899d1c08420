package mailindex

import (
	"maps"
	"slices"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
)

// History is what happened between an earlier state and an index. What there was at any point of it follows from what there is now, less what came since.
type History struct {
	x      *Index
	since  uint64
	events []state.Event                    // those that the reader does not see are empty
	gone   map[store.EmailID]store.ThreadID // the threads of emails that the index lacks
}

// Since reads the history behind a state; store.ErrNotFound where that is forgotten, or none of this account's. v is the index's view.
func (x *Index) Since(v *state.View, since string) (*History, error) {
	n, ok := x.Number(since)
	if !ok {
		return nil, store.Errorf(store.ErrNotFound, "unknown state %.40q", since)
	}
	events, err := v.EventsSince(x.Owner, n)
	if err != nil {
		return nil, err
	}
	h := &History{x: x, since: n, events: events, gone: map[store.EmailID]store.ThreadID{}}
	var hidden []store.EmailID
	for i, e := range slices.Backward(events) {
		if !x.sees(e) {
			events[i] = state.Event{}
		} else if _, known := h.gone[e.Email]; !known && e.Email != 0 && x.Email(e.Email) == nil {
			if h.gone[e.Email] = e.Thread; e.Thread == 0 {
				hidden = append(hidden, e.Email) // its last event is no expunge, so the store still has it
			}
		}
	}
	slices.Sort(hidden)
	threads, err := v.Threads(hidden)
	for i, t := range threads {
		h.gone[hidden[i]] = t
	}
	return h, err
}

// ThreadOf is that of an email which the history names.
func (h *History) ThreadOf(id store.EmailID) store.ThreadID {
	if e := h.x.Email(id); e != nil {
		return e[0].Thread
	}
	return h.gone[id]
}

// Changes are those of one type of record, up to the event of a number (RFC 8620 §5.2).
type Changes[ID ~uint64] struct {
	Created, Updated, Destroyed []ID
	UpTo                        uint64
	More                        bool
}

// tally follows the copies that a record consists of.
type tally struct{ within, later int }

// changes collects up to limit records. of is the record that an event is about, 0 for none; copies is how many a record has now.
func changes[ID ~uint64](h *History, limit int, last uint64, of func(state.Event) ID, copies func(ID) int) Changes[ID] {
	c, tallies := Changes[ID]{UpTo: last}, map[ID]tally{}
	for i, e := range h.events {
		id := of(e)
		if id == 0 {
			continue
		}
		t, known := tallies[id]
		if !known && !c.More && len(tallies) == limit {
			c.More, c.UpTo = true, h.since+uint64(i)
		}
		if !c.More {
			tallies[id] = tally{within: t.within + e.Kind.Shown()}
		} else if known {
			tallies[id] = tally{t.within, t.later + e.Kind.Shown()}
		}
	}
	for _, id := range slices.Sorted(maps.Keys(tallies)) {
		then := copies(id) - tallies[id].later
		c.add(id, then-tallies[id].within > 0, then > 0)
	}
	return c
}

func (c *Changes[ID]) add(id ID, was, is bool) {
	switch {
	case was && is:
		c.Updated = append(c.Updated, id)
	case is:
		c.Created = append(c.Created, id)
	case was:
		c.Destroyed = append(c.Destroyed, id)
	}
}

// Emails are the changes of up to limit emails; without keywords, those of keywords alone are left out.
func (h *History) Emails(limit int, keywords bool) Changes[store.EmailID] {
	return changes(h, limit, h.x.Journal.Emails, func(e state.Event) store.EmailID {
		if e.Kind.Shown() != 0 || keywords && e.Kind == state.FlagsChanged {
			return e.Email
		}
		return 0
	}, func(id store.EmailID) int { return len(h.x.Email(id)) })
}

// Threads are the changes of up to limit threads.
func (h *History) Threads(limit int) Changes[store.ThreadID] {
	return changes(h, limit, h.x.Journal.Threads, func(e state.Event) store.ThreadID {
		if e.Kind.Shown() == 0 {
			return 0
		}
		return h.ThreadOf(e.Email)
	}, func(id store.ThreadID) (copies int) {
		for _, e := range h.x.Thread(id) {
			copies += len(e)
		}
		return copies
	})
}
