package mailindex

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
)

// ErrUpgrading says that journals and threads are not there yet. It is a store.ErrUnavailable.
var ErrUpgrading = store.Errorf(store.ErrUnavailable, "the cluster is being upgraded: try again after quorumail upgrade finish")

// Scope is what one reader sees of an account: all of his own, and of another the mailboxes that are shared with him.
type Scope struct {
	Reader, Owner store.AccountID

	rights map[store.MailboxID]store.Rights // nil for the owner
	// era is a part of each state. A cluster that was restored from a backup gives the same numbers to other events, and a reader whose rights changed
	// sees other mail without any event: both begin a new era, and clients then read everything anew.
	era string
}

// NewScope reads a scope.
func NewScope(v *state.View, reader, owner store.AccountID) (Scope, error) {
	s, access, err := readEra(v, reader, owner)
	if access != nil {
		s.rights = make(map[store.MailboxID]store.Rights, len(access.Mailboxes))
		for _, m := range access.Mailboxes {
			s.rights[m.Mailbox] = m.Rights
		}
	}
	return s, err
}

// States returns the JMAP states of an account's mail as a reader sees them, by type. Its cost does
// not depend on how many mailboxes are shared.
func States(v *state.View, reader, owner store.AccountID) (map[string]string, error) {
	s, _, err := readEra(v, reader, owner)
	if err != nil {
		return nil, err
	}
	j, err := v.Journal(owner)
	return map[string]string{"Mailbox": s.State(j.Last), "Email": s.State(j.Emails), "Thread": s.State(j.Threads), "EmailDelivery": s.State(j.Delivery)}, err
}

// readEra returns a scope without its rights, and the reader's access unless the reader is the owner.
func readEra(v *state.View, reader, owner store.AccountID) (s Scope, access *state.GuestAccess, err error) {
	s = Scope{Reader: reader, Owner: owner}
	cr, err := v.Cluster()
	if err != nil {
		return s, nil, err
	}
	if !state.Threaded(cr) {
		return s, nil, ErrUpgrading
	}
	sum := sha256.Sum256(fmt.Appendf(nil, "%s %d map[]", cr.ClusterId, owner))
	if reader != owner {
		if access, err = v.GuestAccess(reader, owner); err != nil {
			return s, nil, err
		}
		sum = access.Digest
	}
	s.era = fmt.Sprintf("%x-", sum[:4])
	return s, access, nil
}

// Rights are the reader's in a mailbox.
func (s *Scope) Rights(m store.MailboxID) store.Rights {
	if s.rights == nil {
		return store.AllRights
	}
	return s.rights[m]
}

// AllowChanges tells whether rights are for more than reading.
func AllowChanges(r store.Rights) bool {
	return r&^(store.RightLookup|store.RightRead|store.RightPost) != 0
}

// ReadOnly tells whether the reader can change nothing.
func (s *Scope) ReadOnly() bool {
	return s.rights != nil && !slices.ContainsFunc(slices.Collect(maps.Values(s.rights)), AllowChanges)
}

// State is what clients are told for the number of an event.
func (s *Scope) State(number uint64) string { return s.era + strconv.FormatUint(number, 10) }

// Number is State undone; false for what is no state of this era.
func (s *Scope) Number(state string) (uint64, bool) {
	digits, ok := strings.CutPrefix(state, s.era)
	n, err := strconv.ParseUint(digits, 10, 64)
	return n, ok && err == nil
}

// sees tells whether an event concerns the reader.
func (s *Scope) sees(e state.Event) bool {
	if e.Email == 0 {
		return s.Rights(e.Mailbox).Has(store.RightLookup)
	}
	return s.Rights(e.Mailbox).Has(store.RightRead)
}
