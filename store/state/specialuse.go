package state

import (
	"slices"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// JunkUse marks the folder for unwanted mail (RFC 6154 §2).
const JunkUse = "\\Junk"

// SnoozedUse marks the folder for snoozed mail (draft-ietf-extra-email-snooze). SpecialUse does not
// return it, because mail that a Sieve script files there would have no time to return.
const SnoozedUse = "\\Snoozed"

// allowsUse reports whether the command may give a mailbox this special use.
func (b *batch) allowsUse(use string) bool {
	return slices.Contains(specialUses, use) || use == SnoozedUse && b.cmd.Version >= store.FormatSnooze
}

// SpecialUse is a special use as it is kept, whatever its letter case; "" for one that no mailbox can have.
func SpecialUse(name string) string {
	for _, use := range specialUses {
		if equalASCII(use, name) {
			return use
		}
	}
	return ""
}

// MailboxForUse finds an account's mailbox with a special use; store.ErrNotFound if it has none.
func (v *View) MailboxForUse(account store.AccountID, use string) (found store.MailboxID, err error) {
	err = eachMailbox(v, uint64(account), func(mb *storepb.Mailbox) bool {
		if mb.SpecialUse == use {
			found = store.MailboxID(mb.Id)
		}
		return found == 0
	})
	if err == nil && found == 0 {
		err = store.ErrNotFound
	}
	return found, err
}
