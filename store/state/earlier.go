package state

import (
	"errors"
	"maps"
	"slices"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// restoreEarlier puts earlier versions of emails into the mailboxes and the queue entries of later
// ones, whose bodies never reached a replica. The caller removes the later ones.
func (b *batch) restoreEarlier(earlier map[store.EmailID]store.EmailID) error {
	defer b.ledger.mute()()
	refs, err := findReferences(b.m.db, slices.Sorted(maps.Keys(earlier)))
	if err != nil {
		return err
	}
	cr, err := b.cluster()
	if err != nil {
		return err
	}
	for _, in := range refs.Mailboxes {
		for _, uid := range slices.Sorted(maps.Keys(in.Emails)) {
			if err := b.placeBeside(in, uid, uint64(earlier[in.Emails[uid]]), cr.TicksMs); err != nil {
				return err
			}
		}
	}
	for _, m := range refs.Queued {
		if err := b.requeueAs(m, uint64(earlier[store.EmailID(m.Email)]), cr.TicksMs); err != nil {
			return err
		}
	}
	return nil
}

// placeBeside adds an email to a mailbox with the flags and the date of one of its messages.
func (b *batch) placeBeside(in MailboxReferences, uid store.UID, email, tick uint64) error {
	e := &storepb.Email{}
	if err := must(b, key(tabEmail, email), e); err != nil {
		return err
	}
	t := &storepb.Target{Account: in.Account, Mailbox: in.Mailbox.Id}
	err := eachEntry(b.m.db, in.Account, in.Mailbox.Id, store.UIDRange{First: uid, Last: uid}, func(_ store.UID, like *storepb.Entry) bool {
		t.Flags, t.Keywords, t.InternalDateUnix, t.InternalDateZone = like.Flags, slices.Clone(like.Keywords), like.InternalDateUnix, like.InternalDateZone
		return false
	})
	if err != nil {
		return err
	}
	p, err := b.place(t, email, e.RawBytes)
	if err != nil || p.Code != 0 {
		return err
	}
	return b.reference(email, 1, tick)
}

// requeueAs gives a queued message another email.
func (b *batch) requeueAs(m *storepb.QueueMessage, email, tick uint64) error {
	e := &storepb.Email{}
	if err := must(b, key(tabEmail, email), e); err != nil {
		return err
	}
	if err := errors.Join(b.chargeEntries(m, -1), b.reference(m.Email, -1, tick), b.reference(email, 1, tick)); err != nil {
		return err
	}
	m.Email, m.RawBytes = email, e.RawBytes
	return errors.Join(b.chargeEntries(m, 1), b.save(key(tabQueued, m.Id), m))
}

func (b *batch) chargeEntries(m *storepb.QueueMessage, by int64) error {
	for n := uint32(1); n <= m.LastNumber; n++ {
		e := &storepb.QueueEntry{}
		found, err := load(b, entryOf(m.Id, n), e)
		if err == nil && found {
			err = b.chargeEntry(m, e, by)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
