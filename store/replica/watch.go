package replica

import (
	"slices"
	"sync"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/broken"
	"github.com/quorumail/quorumail/store/state"
)

// Watch tells of changes to some mailboxes. C gets a value after the change can be read in a View of this node; several changes that
// were not received yet are one value. C is never closed.
type Watch struct {
	C <-chan struct{}

	c        chan struct{}
	ref      state.MailboxRef
	followed []state.MailboxRef // guarded by all.mu
	all      *watches
}

// Close ends the watch. It may be called more than once.
func (w *Watch) Close() {
	w.all.mu.Lock()
	defer w.all.mu.Unlock()
	w.all.remove(w, append(w.followed, w.ref)...)
	w.followed = nil
}

// Follow makes the watch tell of changes to these, too, in the place of those that the call before named. It must not be called after Close.
func (w *Watch) Follow(refs []state.MailboxRef) {
	refs = slices.DeleteFunc(slices.Clone(refs), func(r state.MailboxRef) bool { return r == w.ref })
	w.all.mu.Lock()
	defer w.all.mu.Unlock()
	w.all.remove(w, w.followed...)
	w.all.add(w, refs...)
	w.followed = refs
}

// watches are all that are open.
type watches struct {
	mu sync.Mutex
	of map[state.MailboxRef]map[*Watch]struct{} // guarded by mu
}

// Watch tells of changes to a mailbox of an account, with mailbox 0 to the account's list of mailboxes, with store.AnyMailbox to any of both, and with
// store.Annotations or store.Memos to those. Begin to watch before reading, so that no change falls between. The number of watches is bounded by that of the sessions.
func (r *Replica) Watch(account store.AccountID, mailbox store.MailboxID) *Watch {
	c := make(chan struct{}, 1)
	w := &Watch{C: c, c: c, ref: state.MailboxRef{Account: account, Mailbox: mailbox}, all: &r.watches}
	w.all.mu.Lock()
	defer w.all.mu.Unlock()
	w.all.add(w, w.ref)
	return w
}

// add needs s.mu.
func (s *watches) add(w *Watch, refs ...state.MailboxRef) {
	for _, ref := range refs {
		if s.of[ref] == nil {
			s.of[ref] = map[*Watch]struct{}{}
		}
		s.of[ref][w] = struct{}{}
	}
}

// remove needs s.mu.
func (s *watches) remove(w *Watch, refs ...state.MailboxRef) {
	for _, ref := range refs {
		delete(s.of[ref], w)
		if len(s.of[ref]) == 0 {
			delete(s.of, ref)
		}
	}
}

// wake tells those that watch any of refs.
func (s *watches) wake(refs []state.MailboxRef) {
	if broken.On(broken.News) {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, ref := range refs {
		for w := range s.of[ref] {
			task.Wake(w.c) // if it is full, the value that waits covers this change too
		}
		if ref.Mailbox == store.Annotations || ref.Mailbox == store.Memos {
			continue
		}
		for w := range s.of[state.MailboxRef{Account: ref.Account, Mailbox: store.AnyMailbox}] {
			task.Wake(w.c)
		}
	}
}

// wakeAll tells everybody, when it is not known what changed.
func (s *watches) wakeAll() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, set := range s.of {
		for w := range set {
			task.Wake(w.c)
		}
	}
}
