package state

import (
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// JunkUse marks the folder for unwanted mail (RFC 6154 §2).
const JunkUse = "\\Junk"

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
