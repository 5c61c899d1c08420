package tier

import (
	"maps"
	"slices"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// newerInARow ends the walk through a folder. Old mail that was moved in behind so many newer messages
// is packed with the mail that is in no folder.
const newerInARow = 64

// folderCursors spare a round the walk through the mail that earlier rounds have moved.
type folderCursors struct {
	// uids has for each folder a UID below which no email is newer than through.
	uids    map[state.MailboxRef]store.UID
	through store.EmailID
}

// inFolderOrder sorts the selected bodies by account, folder and UID, which is how clients download
// them. Mail that is in no folder comes last. It empties the selection.
func (c *folderCursors) inFolderOrder(v *state.View, s selection) (ordered []store.BodyID, err error) {
	folders, err := allFolders(v)
	if err != nil {
		return nil, err
	}
	if s.after < c.through { // the move has started again
		c.uids = nil
	}
	next := make(map[state.MailboxRef]store.UID, len(folders))
	for _, f := range folders {
		cursor, behind, newer := max(c.uids[f], 1), true, 0
		if err := v.ScanEntriesFrom(f.Account, f.Mailbox, cursor, func(uid store.UID, e *storepb.Entry) bool {
			email := store.EmailID(e.Email)
			if behind = behind && email <= s.after; behind {
				cursor = uid
			}
			if id, ok := s.bodies[email]; ok {
				ordered = append(ordered, id)
				delete(s.bodies, email)
			}
			if newer++; email <= s.through {
				newer = 0
			}
			return newer < newerInARow
		}); err != nil {
			return nil, err
		}
		next[f] = cursor
	}
	c.uids, c.through = next, s.after
	for _, email := range slices.Sorted(maps.Keys(s.bodies)) {
		ordered = append(ordered, s.bodies[email])
	}
	clear(s.bodies)
	return ordered, nil
}

// allFolders returns the folders that have messages, by account.
func allFolders(v *state.View) (folders []state.MailboxRef, err error) {
	var accounts []store.AccountID
	if err := v.Accounts(0, func(a *storepb.Account) bool { accounts = append(accounts, store.AccountID(a.Id)); return true }); err != nil {
		return nil, err
	}
	for _, account := range accounts {
		mailboxes, err := v.Mailboxes(account)
		if err != nil {
			return nil, err
		}
		for _, m := range mailboxes {
			if m.Messages > 0 {
				folders = append(folders, state.MailboxRef{Account: account, Mailbox: store.MailboxID(m.Id)})
			}
		}
	}
	return folders, nil
}
