package rollback

import (
	"cmp"
	"errors"
	"slices"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// stay is one copy of an email in one folder, now or at some moment since the time of the rollback.
// Every way of moving a message ends one stay and begins another, so the rollback need not know how
// it was moved.
type stay struct {
	folder  *folder
	use     string // the special use of its mailbox
	savedMs int64  // when it began
	flags   store.Flags

	present  bool
	deletion uint64 // not 0: undelete has it
	uid      uint32 // if it is present or in a deletion
	recalled bool
	movedTo  uint64 // the other account to which it was moved
}

// readStays returns the stays of the emails that have left a folder since the time, or are marked as deleted.
func (r *run) readStays(v *state.View, fs *folders) (map[uint64][]*stay, error) {
	stays := map[uint64][]*stay{}
	for _, d := range r.past.departures {
		for i, email := range d.Emails {
			stays[email] = append(stays[email], &stay{folder: fs.of(d.Mailbox, d.Name), use: d.SpecialUse, savedMs: d.SavedUnixMs[i], recalled: d.Recalled, movedTo: d.ToAccount})
		}
	}
	err := r.eachDeletion(v, func(d *storepb.Deletion) {
		for _, m := range d.Messages {
			e := m.Entry
			stays[e.Email] = append(stays[e.Email], &stay{folder: fs.of(d.Mailbox, d.Name), use: d.SpecialUse, savedMs: e.SaveDateUnixMs,
				flags: store.Flags(e.Flags), deletion: d.Number, uid: m.Uid, recalled: m.Recalled})
		}
	})
	err = errors.Join(err, eachEntry(v, r.account, func(mb *storepb.Mailbox) bool { return mb.Deleted > 0 }, func(_ *storepb.Mailbox, _ store.UID, e *storepb.Entry) {
		if store.Flags(e.Flags).Has(store.FlagDeleted) && stays[e.Email] == nil {
			stays[e.Email] = []*stay{}
		}
	}))
	return stays, errors.Join(err, eachEntry(v, r.account, func(*storepb.Mailbox) bool { return len(stays) > 0 }, func(mb *storepb.Mailbox, uid store.UID, e *storepb.Entry) {
		if stays[e.Email] != nil {
			stays[e.Email] = append(stays[e.Email], &stay{folder: fs.byID[mb.Id], use: mb.SpecialUse, savedMs: e.SaveDateUnixMs,
				flags: store.Flags(e.Flags), present: true, uid: uint32(uid)})
		}
	}))
}

// eachEntry calls f for the messages in the wanted mailboxes of an account.
func eachEntry(v *state.View, account store.AccountID, wanted func(*storepb.Mailbox) bool, f func(*storepb.Mailbox, store.UID, *storepb.Entry)) error {
	boxes, err := v.Mailboxes(account)
	for _, mb := range boxes {
		if err == nil && wanted(mb) {
			err = v.ScanEntries(account, store.MailboxID(mb.Id), func(uid store.UID, e *storepb.Entry) bool { f(mb, uid, e); return true })
		}
	}
	return err
}

// homes returns the folders in which an email belongs: those that had it at the time, or else those
// into which it first came. It returns none for an email that the rollback leaves alone.
func (r *run) homes(stays []*stay, fs *folders) (homes []*folder) {
	// Clients replace a draft with each save, and move it to Sent when they send it.
	wasSent := slices.ContainsFunc(stays, func(s *stay) bool { return s.use == `\Sent` })
	stays = slices.DeleteFunc(slices.Clone(stays), func(s *stay) bool { return s.use == `\Drafts` && (wasSent || s.savedMs >= r.past.sinceMs) })
	if len(stays) == 0 {
		return nil
	}
	first := slices.MinFunc(stays, func(a, b *stay) int { return cmp.Compare(a.savedMs, b.savedMs) }).savedMs
	for _, s := range stays {
		home := s.folder
		if s.use == state.SnoozedUse && !s.present { // its wake-up time is gone, so it would stay there
			home = fs.byName[inbox]
		}
		if (s.savedMs < r.past.sinceMs || s.savedMs == first) && !slices.Contains(homes, home) {
			homes = append(homes, home)
		}
	}
	return homes
}
