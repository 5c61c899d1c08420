package state

import (
	"cmp"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// GuestPercent is up to where other users can fill a limit on what an account has. What a guest
// creates belongs to the owner, so it cannot have a limit of its own. The rest is the owner's reserve.
const GuestPercent = 90

func guestLimit(limit int) int { return limit - limit*(100-GuestPercent)/100 }

// changedAccount returns the account whose mailboxes c changes, or 0. For a copy it is the source.
func changedAccount(c *storepb.Command) uint64 {
	return cmp.Or(deletingAccount(c), c.GetCopyMessages().GetAccount(), c.GetStoreFlags().GetAccount(), c.GetCreateMailbox().GetAccount(),
		c.GetRenameMailbox().GetAccount(), c.GetPutMailbox().GetAccount(), c.GetSetRights().GetAccount(), c.GetSetMetadata().GetAccount())
}

// NameGuest sets c.Guest if the user who asks for c changes the mailboxes of another account.
func NameGuest(c *storepb.Command, user store.AccountID) {
	if owner := changedAccount(c); owner != 0 && owner != uint64(user) {
		c.Guest = uint64(user)
	}
}

// CheckReserve returns store.ErrTooLarge if a guest's command would take folders, annotations or ACL
// entries from the owner's reserve. The proposer calls it, and Apply enforces only the whole limit.
func (v *View) CheckReserve(c *storepb.Command) error {
	owner, err := v.Account(store.AccountID(changedAccount(c)))
	if err != nil || owner.Shared != "" { // a shared mailbox has only guests
		return store.IgnoreNotFound(err)
	}
	switch op := c.Op.(type) {
	case *storepb.Command_CreateMailbox:
		return v.checkFolderReserve(owner.Id, op.CreateMailbox.Name, true)
	case *storepb.Command_RenameMailbox:
		id, _, err := mailboxID(v, owner.Id, inbox) // it stays when it is renamed
		return cmp.Or(err, v.checkFolderReserve(owner.Id, op.RenameMailbox.Name, op.RenameMailbox.Mailbox == id))
	case *storepb.Command_PutMailbox:
		return v.checkFolderReserve(owner.Id, op.PutMailbox.GetName(), op.PutMailbox.Mailbox == 0)
	case *storepb.Command_SetMetadata:
		return v.checkAnnotationReserve(op.SetMetadata)
	case *storepb.Command_SetRights:
		if r := op.SetRights; r.Rights != 0 && r.Mode != RightsRemove {
			entry := [][]byte{key(tabRights, owner.Id, r.Mailbox, r.Who)}
			return cmp.Or(v.checkReserve(entry, key(tabRights, owner.Id, r.Mailbox), maxRights), v.checkReserve(entry, key(tabRights, owner.Id), maxGrants))
		}
	}
	return nil
}

// checkFolderReserve also counts the missing parents, which are created with a folder.
func (v *View) checkFolderReserve(owner uint64, name string, isNew bool) error {
	l, err := readLimits(v)
	if err != nil {
		return err
	}
	var names [][]byte
	levels := strings.Split(name, Separator)
	for n := 1; n < len(levels) || isNew && n == len(levels); n++ {
		names = append(names, key(tabName, owner, strings.Join(levels[:n], Separator)))
	}
	return v.checkReserve(names, key(tabName, owner), l.mailboxes)
}

func (v *View) checkAnnotationReserve(op *storepb.SetMetadata) error {
	var names [][]byte
	folder := key(tabMetadata, op.Account, op.Mailbox)
	for _, a := range op.Annotations {
		if !a.Remove {
			names = append(names, slices.Concat(folder, []byte(a.Name)))
		}
	}
	return cmp.Or(v.checkReserve(names, folder, store.MaxAnnotations), v.checkReserve(names, key(tabMetadata, op.Account), maxAnnotated))
}

// checkReserve checks that a guest may write some keys, given the limit of all keys with their prefix.
func (v *View) checkReserve(written [][]byte, prefix []byte, limit int) error {
	added := 0
	for _, k := range written {
		if exists, err := has(v, k); err != nil {
			return err
		} else if !exists {
			added++
		}
	}
	if added == 0 {
		return nil
	}
	stored, err := keysOf(v, prefix, after(prefix), limit)
	if err == nil && len(stored)+added > guestLimit(limit) {
		return store.Errorf(store.ErrTooLarge, "only the owner can add more than %d", guestLimit(limit))
	}
	return err
}
