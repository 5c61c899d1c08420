package state

import (
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// Scheduled is a message that its sender submitted for later (RFC 4865).
type Scheduled struct {
	Message *storepb.QueueMessage
	Entries []*storepb.QueueEntry // its recipients for whom it has not left yet, held or not
}

// Refs names the entries, for queue.Act.
func (s Scheduled) Refs() []*storepb.QueueRef {
	refs := make([]*storepb.QueueRef, len(s.Entries))
	for i, e := range s.Entries {
		refs[i] = &storepb.QueueRef{Message: e.Message, Number: e.Number, Epoch: e.Epoch}
	}
	return refs
}

// QueueMessages calls f for every queued message, the oldest first. f may keep what it gets.
func (v *View) QueueMessages(f func(*storepb.QueueMessage)) error {
	return eachNumbered(v, key(tabQueued), 0, func(_ uint64, m *storepb.QueueMessage) (bool, error) {
		f(m)
		return true, nil
	})
}

// ScheduledMail lists an account's scheduled messages that have not left yet, in the order of their
// submission. It reads the record of every queued message.
func (v *View) ScheduledMail(account store.AccountID) (list []Scheduled, err error) {
	err = eachNumbered(v, key(tabQueued), 0, func(id uint64, m *storepb.QueueMessage) (bool, error) {
		if m.Account != uint64(account) || m.ReleaseUnixMs == 0 {
			return true, nil
		}
		s := Scheduled{Message: m}
		err := v.QueueEntries(id, 0, func(e *storepb.QueueEntry) bool {
			if e.Message == id && Unrouted(e) {
				s.Entries = append(s.Entries, e)
			}
			return e.Message == id
		})
		if len(s.Entries) > 0 {
			list = append(list, s)
		}
		return true, err
	})
	return list, err
}
