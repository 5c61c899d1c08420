package learn

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/queue/filter/senders"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
)

const (
	// correspondentMemo is an account's memo of an address that it wrote to. Its key is the first two bytes of the address's hash and its value the
	// rest. That bounds an account to 65,536 of them without any counting; now and then one takes another's place.
	correspondentMemo   = "correspondent"
	correspondentKeepMs = 400 * dayMs
	// renewAfterMs spares the log a command for each message to the same people.
	renewAfterMs = 30 * dayMs
	// maxAsked bounds the recipients of a message, and the members of each, whose correspondents are looked at.
	maxAsked = 20
)

var correspondents = record.DeclareStrings(correspondentMemo, record.OfAccount, record.Ledger|record.Copied).Expiring(correspondentKeepMs * time.Millisecond)

type correspondent struct {
	account store.AccountID
	key     [2]byte
	value   [14]byte
}

func newCorrespondent(account store.AccountID, a smtp.Address) correspondent {
	sum := senders.KeyOf(a)
	return correspondent{account, [2]byte(sum[:]), [14]byte(sum[2:])}
}

// knownUntil is a tick; 0: it is not known.
func (c correspondent) knownUntil(v *state.View) uint64 {
	m, err := v.Memo(c.account, correspondentMemo, c.key[:])
	if err != nil || !bytes.Equal(m.GetValue(), c.value[:]) {
		return 0
	}
	return m.UntilTick
}

// HasWritten implements score.Site.
func (s *Site) HasWritten(recipients []smtp.Address, to smtp.Address) bool {
	v := s.store.View()
	defer v.Close()
	groups := state.Groups{}
	for _, r := range recipients[:min(len(recipients), maxAsked)] {
		x, _ := v.Expand(r.Canonical(), groups) // who is not found has written to nobody
		for _, m := range x.To[:min(len(x.To), maxAsked)] {
			if !m.Remote && newCorrespondent(m.Account, to).knownUntil(v) != 0 {
				return true
			}
		}
	}
	return false
}

// Wrote implements score.Site. No message waits for it: what a crash or a flood loses is noted with the next one to that address.
func (s *Site) Wrote(account uint64, to smtp.Address) {
	c := newCorrespondent(store.AccountID(account), to)
	s.unsavedMu.Lock()
	defer s.unsavedMu.Unlock()
	if len(s.unsaved) < state.MaxMemoChanges {
		s.unsaved[c] = true
	}
}

// forgetCorrespondent is what makes an address unknown to an account, until that writes to it again.
func (s *Site) forgetCorrespondent(account store.AccountID, a smtp.Address) []record.Change {
	v := s.store.View()
	defer v.Close()
	c := newCorrespondent(account, a)
	if c.knownUntil(v) == 0 { // its place may be another's
		return nil
	}
	return []record.Change{correspondents.Delete(account, string(c.key[:]))}
}

// SaveCorrespondents has all nodes remember what Wrote was told.
func (s *Site) SaveCorrespondents(ctx context.Context) error {
	s.unsavedMu.Lock()
	list := slices.Collect(maps.Keys(s.unsaved))
	clear(s.unsaved)
	s.unsavedMu.Unlock()
	if len(list) == 0 {
		return nil
	}
	changes, err := s.newAmong(list)
	if len(changes) > 0 {
		err = s.change(ctx, changes...)
	}
	unblocks, unread := s.unblocks(list)
	if err = errors.Join(err, unread, s.change(ctx, unblocks...)); err != nil {
		return fmt.Errorf("record known correspondents: %w", err)
	}
	return nil
}

// newAmong leaves out what is known, and what would have the whole command refused: a second change of one memo, an account that is gone.
func (s *Site) newAmong(list []correspondent) (changes []record.Change, err error) {
	v := s.store.View()
	defer v.Close()
	cluster, err := v.Cluster()
	if err != nil {
		return nil, err
	}
	taken := map[correspondent]bool{}
	for _, c := range list {
		slot := correspondent{account: c.account, key: c.key}
		if taken[slot] || c.knownUntil(v) > cluster.TicksMs+correspondentKeepMs-renewAfterMs {
			continue
		}
		if _, err := v.Account(c.account); err == nil {
			taken[slot] = true
			changes = append(changes, correspondents.Put(c.account, string(c.key[:]), string(c.value[:])))
		}
	}
	return changes, nil
}
