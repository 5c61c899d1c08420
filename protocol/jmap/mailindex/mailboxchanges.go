package mailindex

import (
	"maps"
	"slices"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
)

// MailboxChange is what happened to a mailbox. Where nothing is set, its counts may be others.
type MailboxChange struct {
	ID                     store.MailboxID
	Made, Deleted, Changed bool
}

// Mailboxes lists those that may have changed up to the event of a number, by id. all are those that there are now.
func (h *History) Mailboxes(upTo uint64, all []store.MailboxID) []MailboxChange {
	of, threads := map[store.MailboxID]MailboxChange{}, map[store.ThreadID]bool{}
	events, later := h.events[:upTo-h.since], h.events[upTo-h.since:]
	roles := false
	for _, e := range events {
		c := of[e.Mailbox]
		switch e.Kind {
		case 0, state.HiddenExpunged:
			continue
		case state.MailboxMade:
			c.Made = true
		case state.MailboxDeleted:
			c.Deleted = true
		case state.MailboxChanged:
			c.Changed = true
		case state.UseChanged:
			c.Changed, roles = true, true
		default:
			threads[h.ThreadOf(e.Email)] = true
		}
		of[e.Mailbox] = c
	}
	for t := range threads { // whether a thread is unread shows in every mailbox that has a part of it
		for _, e := range h.x.Thread(t) {
			for _, c := range e {
				if _, known := of[c.Mailbox]; !known {
					of[c.Mailbox] = MailboxChange{}
				}
			}
		}
	}
	if roles { // another mailbox with the same special use may have the role now, and the trash counts differently
		for _, m := range all {
			of[m] = MailboxChange{Made: of[m].Made, Changed: true}
		}
	}
	for _, e := range later {
		if e.Kind == state.MailboxMade {
			delete(of, e.Mailbox)
		}
	}
	return listed(of)
}

func listed(of map[store.MailboxID]MailboxChange) (list []MailboxChange) {
	for _, id := range slices.Sorted(maps.Keys(of)) {
		if c := of[id]; !c.Made || !c.Deleted {
			c.ID = id
			list = append(list, c)
		}
	}
	return list
}
