package calservice

import (
	"bytes"
	"context"
	"slices"

	"github.com/quorumail/quorumail/protocol/calendar"
	"github.com/quorumail/quorumail/store/calstore"
)

// Mail between colleagues that the Guard did not pass can arrive much later, and in any order.

// speaksFor reports whether the sender of a mail is a party, or could change that party's copy of a
// meeting. The mail of a delegate who may not send as the owner comes from the delegate.
func (tx *Tx) speaksFor(sender, who *Party, uid string) (bool, error) {
	if sender == who || sender.Account == nil || who.Account == nil {
		return sender == who, nil
	}
	held, err := tx.copyOf(who, uid)
	if err != nil {
		return false, err
	}
	home, err := New(*tx.cfg).newHome(tx.db, User{Account: idOf(sender.Account)})
	if held.entry == nil {
		held.entry = &Entry{}
	}
	return err == nil && (&Tx{Home: home}).mayChange(held), err
}

// isRevoked reports whether a local organizer has deleted the meeting, or removed the recipient, since
// sending a REQUEST. The CANCEL may have come first, and found nothing to cancel.
func (tx *Tx) isRevoked(d delivery) (bool, error) {
	if d.from.Account == nil {
		return false, nil
	}
	held, err := tx.copyOf(d.from, d.message.UID)
	if err != nil {
		return false, err
	}
	sent := highestSequence(d.message)
	if held.entry == nil {
		cancelled, wasDeleted, err := tx.db.Cancellation(idOf(d.from.Account), d.message.UID)
		return wasDeleted && sent < cancelled, err
	}
	wasRemoved := slices.Contains(tx.attendeesOf(d.message), d.to) && !slices.Contains(tx.attendeesOf(held.object), d.to)
	return wasRemoved && sent <= highestSequence(held.object), nil
}

func highestSequence(o *calendar.Object) (highest int) {
	for _, item := range o.Items() {
		highest = max(highest, sequenceOf(item))
	}
	return highest
}

// isSameMessage reports whether two objects would be mailed with the same content.
func (h *Home) isSameMessage(a, b *calendar.Object) bool {
	a, b = h.asMessage(a, "REQUEST"), h.asMessage(b, "REQUEST")
	a.AddZones()
	b.AddZones()
	return bytes.Equal(a.Encode(), b.Encode())
}

// settleStatus enters the outcome of mail into the sender's copy of a meeting, for the recipients
// whose SCHEDULE-STATUS is still open.
func (tx *Tx) settleStatus(from *Party, uid, status string, to ...*Party) error {
	if from.Account == nil {
		return nil
	}
	held, err := tx.copyOf(from, uid)
	if held.entry == nil || err != nil {
		return err
	}
	isChanged := false
	for _, item := range held.object.Items() {
		for _, p := range item.Props {
			was := p.Param("SCHEDULE-STATUS")
			if (was == statusPending || was == statusSent && status == statusFailed) && slices.Contains(to, tx.partyOf(p)) {
				p.SetParam("SCHEDULE-STATUS", status)
				isChanged = true
			}
		}
	}
	if !isChanged {
		return nil
	}
	return tx.db.Put(held.Calendar, *held.entry, held.object.Encode())
}

// NoteUndelivered shows in the sender's copy of a meeting that a message of the outbox will not reach
// some of its recipients.
func (s *Service) NoteUndelivered(ctx context.Context, m calstore.Message, uid string, recipients []string) error {
	return s.Update(ctx, User{Account: m.Account}, func(tx *Tx) error {
		var to []*Party
		for _, address := range recipients {
			to = append(to, tx.party(address))
		}
		return tx.settleStatus(tx.party(m.From), uid, statusFailed, to...)
	})
}
