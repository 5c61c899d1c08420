package mailindex

import (
	"iter"
	"slices"
	"sort"
	"sync"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// Index is the mail of an account at one moment, without what has \Deleted.
type Index struct {
	Scope
	Journal *storepb.Journal

	copies   []Copy  // by email, mailbox and UID
	byDate   []int32 // the first copy of each email, by date and id
	byThread []int32 // the same by thread, date and id
	keywords keywordSets

	counted sync.Once
	counts  map[store.MailboxID]*Counts
}

// Copy is an email in one mailbox.
type Copy struct {
	Email        store.EmailID
	Thread       store.ThreadID
	Mailbox      store.MailboxID
	ReceivedUnix int64
	UID          store.UID
	SizeBytes    uint32
	Flags        store.Flags
	keywords     uint32 // its place in Index.keywords
	threadNumber uint32 // of an email's first copy: the place of its thread among those of the index
}

// Email is all copies of one, which must not be changed. Id, thread, date and size are those of the first.
type Email []Copy

// ID is the email's.
func (e Email) ID() store.EmailID { return e[0].Email }

// ThreadNumber identifies the email's thread within one Index. It is at most the index's Len.
func (e Email) ThreadNumber() uint32 { return e[0].threadNumber }

// In tells whether a mailbox has the email.
func (e Email) In(m store.MailboxID) bool {
	for i := range e {
		if e[i].Mailbox == m {
			return true
		}
	}
	return false
}

// Mailboxes are those that have the email, ascending.
func (e Email) Mailboxes() []store.MailboxID {
	ids := make([]store.MailboxID, len(e))
	for i := range e {
		ids[i] = e[i].Mailbox
	}
	return slices.Compact(ids)
}

// Flags has \Seen if all copies have it, and any other flag if one has: so nothing that wants attention in a mail program is overlooked here.
func (e Email) Flags() (flags store.Flags) {
	for i := range e {
		flags |= e[i].Flags ^ store.FlagSeen
	}
	return flags ^ store.FlagSeen
}

func (x *Index) at(first int32) Email {
	end := int(first) + 1
	for end < len(x.copies) && x.copies[end].Email == x.copies[first].Email {
		end++
	}
	return x.copies[first:end:end]
}

// Email finds one; nil where the account has none of that id.
func (x *Index) Email(id store.EmailID) Email {
	i := sort.Search(len(x.copies), func(i int) bool { return x.copies[i].Email >= id })
	if i == len(x.copies) || x.copies[i].Email != id {
		return nil
	}
	return x.at(int32(i))
}

// Len is the number of emails.
func (x *Index) Len() int { return len(x.byDate) }

// ByDate walks all emails in the order in which they were received, or against it.
func (x *Index) ByDate(ascending bool) iter.Seq[Email] {
	return func(yield func(Email) bool) {
		for i := range x.byDate {
			if !ascending {
				i = len(x.byDate) - 1 - i
			}
			if !yield(x.at(x.byDate[i])) {
				return
			}
		}
	}
}

// NthByDate returns the email at a position of ByDate(true).
func (x *Index) NthByDate(n int) Email { return x.at(x.byDate[n]) }

// Thread lists the emails of one, the oldest first.
func (x *Index) Thread(id store.ThreadID) []Email {
	return x.appendThread(nil, id, sort.Search(len(x.byThread), func(i int) bool { return x.copies[x.byThread[i]].Thread >= id }))
}

func (x *Index) appendThread(emails []Email, id store.ThreadID, from int) []Email {
	for _, first := range x.byThread[from:] {
		if x.copies[first].Thread != id {
			break
		}
		emails = append(emails, x.at(first))
	}
	return emails
}

// Threads walks all threads. Each list is valid until the next.
func (x *Index) Threads() iter.Seq[[]Email] {
	return func(yield func([]Email) bool) {
		var emails []Email
		for i := 0; i < len(x.byThread); i += len(emails) {
			if emails = x.appendThread(emails[:0], x.copies[x.byThread[i]].Thread, i); !yield(emails) {
				return
			}
		}
	}
}

// ThreadSet is some threads of one index, a bit each: a map would take longer than all the rest of a query.
type ThreadSet []uint64

// NewThreadSet makes an empty one.
func (x *Index) NewThreadSet() ThreadSet { return make(ThreadSet, x.Len()/64+1) }

// Add adds the thread of an email.
func (s ThreadSet) Add(e Email) { s[e[0].threadNumber/64] |= 1 << (e[0].threadNumber % 64) }

// Has tells whether it has the thread of an email.
func (s ThreadSet) Has(e Email) bool { return s[e[0].threadNumber/64]&(1<<(e[0].threadNumber%64)) != 0 }

// sizeBytes is about what the index takes in memory.
func (x *Index) sizeBytes() int { return 1024 + 64*cap(x.copies) + x.keywords.sizeBytes }
