package mailindex

import "github.com/quorumail/quorumail/store"

// Counts are the figures of a mailbox (RFC 8621 §2).
type Counts struct {
	Emails, UnreadEmails, Threads, UnreadThreads int

	last store.ThreadID // that was counted
}

// Counts are those of a mailbox. trash is the one with that role at the index's moment, 0 for none; the first call's counts are cached.
func (x *Index) Counts(m, trash store.MailboxID) Counts {
	x.counted.Do(func() {
		x.counts = map[store.MailboxID]*Counts{}
		for thread := range x.Threads() {
			x.count(thread, trash)
		}
	})
	if c := x.counts[m]; c != nil {
		return *c
	}
	return Counts{}
}

func (e Email) unread() bool { return e.Flags()&(store.FlagSeen|store.FlagDraft) == 0 }

// count adds a thread. RFC 8621 §2: it is unread wherever its unread email lies, but the trash and the other mailboxes do not count for each other.
func (x *Index) count(thread []Email, trash store.MailboxID) {
	var unreadInTrash, unreadElsewhere bool
	for _, e := range thread {
		if e.unread() {
			unreadInTrash = unreadInTrash || e.In(trash)
			unreadElsewhere = unreadElsewhere || e[0].Mailbox != trash || e[len(e)-1].Mailbox != trash
		}
	}
	for _, e := range thread {
		unread := e.unread()
		for i := range e {
			m := e[i].Mailbox
			if i > 0 && m == e[i-1].Mailbox {
				continue
			}
			c := x.counts[m]
			if c == nil {
				c = &Counts{}
				x.counts[m] = c
			}
			c.add(e[i].Thread, unread, m == trash && unreadInTrash || m != trash && unreadElsewhere)
		}
	}
}

func (c *Counts) add(thread store.ThreadID, unreadEmail, unreadThread bool) {
	if c.Emails++; unreadEmail {
		c.UnreadEmails++
	}
	if c.last == thread {
		return
	}
	c.last = thread
	if c.Threads++; unreadThread {
		c.UnreadThreads++
	}
}
