package node

import (
	"crypto/sha256"
	"errors"
	"sync"
	"time"

	"github.com/quorumail/quorumail/store"
)

// simLedger records what the clients were told. The checks compare the nodes with it.
type simLedger struct {
	*simHistory
	users  [2]simAccount
	sender simAccount // sends the remote mail, and receives only bounces

	mu       sync.Mutex
	clock    int // orders the answers that clients got; guarded by mu, as is the rest
	messages []*simMessage
	byName   map[string]*simMessage
	byBody   map[store.BodyID]*simMessage
	uids     map[simPlace]string // the message that was first seen under each UID
	terms    map[uint64]uint64   // of the applied log entries, by index
	hashes   map[uint64]string   // of the state, by index
	voters   uint64              // the index of the newest configuration that was checked
	held     bool                // a backup may have left garbage collection paused

	flags, meeting simRegister
	flaggedUpTo    store.UID // of the first user's inbox, by the last acknowledged change
	holdTriedAt    int       // by the ledger's clock: a legal hold on the second user may exist
	holdPlaced     bool
}

func newSimLedger(h *simHistory) *simLedger {
	return &simLedger{simHistory: h, byName: map[string]*simMessage{}, byBody: map[store.BodyID]*simMessage{}, uids: map[simPlace]string{}, terms: map[uint64]uint64{}, hashes: map[uint64]string{}}
}

type simAccount struct {
	address     string
	id          store.AccountID
	inbox, kept store.MailboxID
}

type simPlace struct {
	mailbox store.MailboxID
	uid     store.UID
}

// simOutcome is what a client was told.
type simOutcome string

const (
	unknown      simOutcome = "unknown" // also while the operation is running
	acknowledged simOutcome = "acknowledged"
	refused      simOutcome = "refused" // certainly nothing happened
)

// outcomeOf classifies an answer. A client of a dead process got none.
func outcomeOf(answered bool, err error) simOutcome {
	switch {
	case !answered || errors.Is(err, store.ErrUnknownOutcome):
		return unknown
	case err == nil:
		return acknowledged
	}
	return refused
}

// simMessage is a message that a client tried to deliver. The ledger's mutex guards what changes.
type simMessage struct {
	name   string // also its queue ID
	raw    []byte
	remote string // its remote recipient, if any
	copies []*simCopy

	outcome simOutcome
	ackedAt int // by the ledger's clock
	body    store.BodyID
	inline  bool
	kept    bool // the archive or a legal hold keeps its body, whatever happens to its copies

	ackedTime time.Time
	index     uint64   // of its log entry
	seenOn    *simNode // the replica on which it has been found
}

func (m *simMessage) String() string { return m.name }

// digest is the beginning of the body's ID, which is known before the message is acknowledged.
func (m *simMessage) digest() string {
	sum := sha256.Sum256(m.raw)
	return string(sum[:])
}

// wanted reports whether the message was acknowledged and its body must still exist.
func (m *simMessage) wanted() bool {
	for _, c := range m.copies {
		if m.outcome == acknowledged && (m.kept || !c.expunging) {
			return true
		}
	}
	return false
}

// simCopy is a message in one account.
type simCopy struct {
	account     *simAccount
	at          simPlace
	moving      bool // a move has no known outcome, so at may be wrong
	expunging   bool // an expunge may have happened
	absentUntil int  // by the ledger's clock: a recall has taken it, and may not have been undone
	expungedAt  int  // by the ledger's clock; 0 unless the expunge was acknowledged
}

// locked calls f under the ledger's mutex.
func (l *simLedger) locked(f func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	f()
}

// tick returns a time after every answer so far. It needs mu.
func (l *simLedger) tick() int {
	l.clock++
	return l.clock
}

func (l *simLedger) now() (now int) {
	l.locked(func() { now = l.tick() })
	return now
}

// sawUID checks that a UID always names the same message. It needs mu.
func (l *simLedger) sawUID(n *simNode, at simPlace, name string) {
	if first, seen := l.uids[at]; seen && first != name {
		l.violation("%s shows %s under UID %d of mailbox %d, which was %s", n, name, at.uid, at.mailbox, first)
	}
	l.uids[at] = name
}

// checkListing compares an account on a node with the answers that clients got before since.
func (l *simLedger) checkListing(n *simNode, a *simAccount, since int, listing []simEntry) {
	l.mu.Lock()
	defer l.mu.Unlock()
	shown := map[string]int{}
	for _, e := range listing {
		shown[e.name]++
		l.sawUID(n, e.at, e.name)
	}
	for _, m := range l.messages {
		for _, c := range m.copies {
			if c.account == a {
				l.checkCopy(n, m, c, since, shown[m.name])
				delete(shown, m.name)
			}
		}
	}
	for name := range shown {
		l.violation("%s shows %s to %s, who was not a recipient", n, name, a.address)
	}
}

func (l *simLedger) checkCopy(n *simNode, m *simMessage, c *simCopy, since, shown int) {
	switch {
	case shown > 1:
		l.violation("duplicated: %s shows %s %d times", n, m, shown)
	case shown == 1 && m.outcome == refused:
		l.violation("%s shows %s, which was refused", n, m)
	case shown == 1 && c.expungedAt > 0 && c.expungedAt < since:
		l.violation("%s shows %s, whose expunge was acknowledged", n, m)
	case shown == 0 && m.outcome == acknowledged && max(m.ackedAt, c.absentUntil) < since && !c.expunging:
		l.violation("lost or hidden: %s does not show %s, which was acknowledged", n, m)
	}
}

func (l *simLedger) count(o simOutcome) (n int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, m := range l.messages {
		if m.outcome == o {
			n++
		}
	}
	return n
}
