package state

import (
	"encoding/binary"
	"errors"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// Event is one thing that happened in an account. For events a message with \Deleted is gone already (RFC 8621 §4.1.1).
type Event struct {
	Mailbox store.MailboxID
	Email   store.EmailID  // 0: the event is about the mailbox itself
	Thread  store.ThreadID // of MessageExpunged and HiddenExpunged, whose email may be swept long before the event is forgotten
	UID     store.UID
	Kind    EventKind
}

// EventKind is what happened.
type EventKind byte

// Kinds of event. Their values are part of the disk's format.
const (
	MessageShown    EventKind = iota + 1 // it came, or lost \Deleted
	MessageHidden                        // it got \Deleted
	MessageExpunged                      // it went without having \Deleted
	HiddenExpunged                       // it went, and had \Deleted
	FlagsChanged
	MailboxMade
	MailboxDeleted
	MailboxChanged // its name, the mailboxes above it, its order, or whether it is subscribed
	UseChanged
)

// Shown is by how many the event changes the copies of its email that can be seen.
func (k EventKind) Shown() int {
	switch k {
	case MessageShown:
		return 1
	case MessageHidden, MessageExpunged:
		return -1
	}
	return 0
}

func (k EventKind) ofMessage() bool { return k <= FlagsChanged }
func (k EventKind) hasThread() bool { return k == MessageExpunged || k == HiddenExpunged }

// A record holds the events of one command: the tick, then for each event
//
//	kind | otherMailbox   [mailbox]   [UID   email]   [thread]
//
// as varints, UID and email as differences from those before. A change of flags takes about three bytes.
const otherMailbox = 0x40

// absent stands for the flags of a message that is not there.
const absent = uint32(store.FlagDeleted)

// eventWriter collects what one command does to one account.
type eventWriter struct {
	raw   []byte
	prev  Event
	count storepb.Journal // as if these events were the account's first
	below string          // the mailboxes whose names begin so were noted last
}

func (w *eventWriter) add(e Event) {
	if w.count.Last++; e.Mailbox == w.prev.Mailbox {
		w.raw = append(w.raw, byte(e.Kind))
	} else {
		w.raw = binary.AppendVarint(append(w.raw, byte(e.Kind)|otherMailbox), int64(e.Mailbox))
	}
	if e.Kind.ofMessage() {
		w.raw = binary.AppendVarint(w.raw, int64(e.UID)-int64(w.prev.UID))
		w.raw = binary.AppendVarint(w.raw, int64(e.Email-w.prev.Email))
	}
	if e.Kind.hasThread() {
		w.raw = binary.AppendVarint(w.raw, int64(e.Thread))
	}
	if e.Kind.Shown() != 0 {
		w.count.Emails, w.count.Threads = w.count.Last, w.count.Last
	} else if e.Kind == FlagsChanged {
		w.count.Emails = w.count.Last
	}
	w.prev = e
}

// flags notes that a message has other flags or keywords than before.
func (w *eventWriter) flags(mailbox uint64, uid store.UID, email uint64, before, now uint32) {
	kind := FlagsChanged
	switch {
	case before&now&absent != 0:
		return
	case before&absent != 0:
		kind = MessageShown
	case now&absent != 0:
		kind = MessageHidden
	}
	w.add(Event{Kind: kind, Mailbox: store.MailboxID(mailbox), UID: uid, Email: store.EmailID(email)})
}

func (w *eventWriter) expunged(mailbox uint64, c chosen, thread store.ThreadID) {
	kind := MessageExpunged
	if c.entry.Flags&absent != 0 {
		kind = HiddenExpunged
	}
	w.add(Event{Kind: kind, Mailbox: store.MailboxID(mailbox), UID: c.uid, Email: store.EmailID(c.entry.Email), Thread: thread})
}

func (w *eventWriter) mailbox(kind EventKind, id uint64) {
	w.add(Event{Kind: kind, Mailbox: store.MailboxID(id)})
}

// delivered notes that the last message came from outside the account.
func (w *eventWriter) delivered() { w.count.Delivery = w.count.Last }

var errBadEvents = errors.New("a record of events does not decode")

// appendEvents decodes a record.
func appendEvents(events []Event, raw []byte) (_ []Event, err error) {
	number := func() int64 {
		v, n := binary.Varint(raw)
		if n <= 0 {
			n, err = len(raw), errBadEvents
		}
		raw = raw[n:]
		return v
	}
	number() // the tick
	for prev := (Event{}); len(raw) > 0; prev = events[len(events)-1] {
		first := raw[0]
		e := Event{Kind: EventKind(first &^ otherMailbox), Mailbox: prev.Mailbox}
		if e.Kind < MessageShown || e.Kind > UseChanged {
			return nil, errBadEvents
		}
		if raw = raw[1:]; first&otherMailbox != 0 {
			e.Mailbox = store.MailboxID(number())
		}
		if e.Kind.ofMessage() {
			e.UID = prev.UID + store.UID(number())
			e.Email = prev.Email + store.EmailID(number())
		}
		if e.Kind.hasThread() {
			e.Thread = store.ThreadID(number())
		}
		events = append(events, e)
	}
	return events, err
}
