package calservice

import (
	"cmp"
	"hash/crc32"
	"slices"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/calendar"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/calstore"
	"github.com/quorumail/quorumail/store/state"
)

const (
	// What others store in an account without its consent can take a fifth of its quota, and half of
	// a room's. A larger quota, or none, counts as maxShareQuota.
	shareDivisor, roomShareDivisor = 5, 2
	maxShareQuota                  = 400 << 20
	// shareParts divides that share. One sender can use one part, and external senders all but one.
	shareParts = 3
	// consentStepBytes ends the owner's consent to an object when others make it grow past a multiple.
	consentStepBytes = 16 << 10
	// externalSender is the bit of Entry.Sender for an address without an account.
	externalSender = 1
)

// senderOf returns a value for Entry.Sender, which is never 0.
func senderOf(who *Party) uint32 {
	sender := crc32.ChecksumIEEE([]byte(who.Address))<<2 | 2
	if who.Account == nil {
		sender |= externalSender
	}
	return sender
}

// senderAfter returns the Entry.Sender of an object that d changes to a size. old may be nil.
func (d delivery) senderAfter(old *Entry, sizeBytes int) uint32 {
	switch {
	case d.isConfirmed:
		return 0
	case old == nil || sizeBytes/consentStepBytes > old.SizeBytes/consentStepBytes:
		return senderOf(d.from)
	}
	return old.Sender
}

// withinShare calls f, which stores an object of a sender for the recipient of d. It takes that back
// if the account grows beyond a percentage of its share, or into the owner's reserve.
func (tx *Tx) withinShare(d delivery, sender uint32, percent int64, f func() error) error {
	return tx.db.Atomically(func() error {
		before := tx.db.Growth(idOf(d.to.Account))
		err := f()
		added := tx.db.Growth(idOf(d.to.Account)) - before
		if err != nil || added <= 0 || d.isConfirmed || tx.isAdmin {
			return err
		}
		if added <= quotaSlackBytes { // a full share must not keep out a cancellation
			percent += percent / 4
		} else if excess, err := tx.db.Excess(d.to.Account, state.GuestPercent); excess > 0 || err != nil {
			return cmp.Or(err, errOverQuota(d.to.Address))
		}
		if sender == 0 {
			return nil
		}
		return tx.checkShare(d.to, sender, percent, added)
	})
}

func (tx *Tx) checkShare(owner *Party, sender uint32, percent, added int64) error {
	quota, _, quotaErr := tx.db.View().Quota(owner.Account)
	if quota <= 0 || quota > maxShareQuota {
		quota = maxShareQuota
	}
	share := quota / shareDivisor
	if owner.Resource != nil {
		share = quota / roomShareDivisor
	}
	id, part := idOf(owner.Account), share*percent/100/shareParts
	bound, err := tx.db.UnsolicitedBound(id)
	// Far from the limit, concurrent invitations need not exclude each other.
	const concurrent = 64
	if err := cmp.Or(quotaErr, err); err != nil || bound+concurrent*added <= part {
		return err
	}
	sums, err := tx.db.UnsolicitedBySender(id)
	var all, external int64
	for other, n := range sums {
		if all += n; other&sender&externalSender != 0 {
			external += n
		}
	}
	if err == nil && (sums[sender] > part || external > part*(shareParts-1) || all > part*shareParts) {
		return i18n.Errorf(store.ErrOverQuota, "calendar.share-full", "the calendar of %s has no space for more unanswered invitations", owner.Address)
	}
	return cmp.Or(err, tx.db.Lock(id))
}

// shrinkCancelled frees the share of a large cancelled meeting that its attendee never accepted.
func (tx *Tx) shrinkCancelled(held stored, o *calendar.Object) error {
	if held.entry.UnsolicitedBytes() < consentStepBytes || held.entry.Flags&calstore.Unaccepted == 0 || !isAllCancelled(o) {
		return nil
	}
	if isHeld, err := tx.db.View().UnderHold(held.Calendar.Owner); isHeld || err != nil {
		return err
	}
	for _, item := range o.Items() {
		item.Props = slices.DeleteFunc(item.Props, func(p *calendar.Property) bool {
			return !slices.Contains(cancelProps, p.Name) && !slices.Contains(unmasked, p.Name) && !isPersonal(p)
		})
	}
	return nil
}
