package erasure

import (
	"context"
	"errors"
	"slices"

	"github.com/quorumail/quorumail/protocol/jmap/contacts"
	"github.com/quorumail/quorumail/protocol/sieve/scripts"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/calstore"
	"github.com/quorumail/quorumail/store/scope"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// countAccount notes what a live or removed account has.
func countAccount(v *state.View, id store.AccountID, counts map[string]int) error {
	boxes, boxesErr := v.Mailboxes(id)
	kept, keptErr := v.Kept(id)
	cards, cardsErr := contacts.UIDs(v, id)
	index, indexErr := scripts.ReadIndex(v, id)
	credentials, credentialsErr := v.Credentials(id)
	db, err := calstore.Read(v)
	if err := errors.Join(store.IgnoreNotFound(boxesErr), keptErr, cardsErr, store.IgnoreNotFound(indexErr), store.IgnoreNotFound(credentialsErr), err); err != nil {
		return err
	}
	counts[kindAccount], counts[kindDeleted], counts[kindContacts] = 1, int(kept.Messages), len(cards)
	counts[kindFilters], counts[kindCredentials], counts[kindIndex] = len(index.Scripts)+len(index.Generated), len(credentials), len(boxes)
	for _, mb := range boxes {
		counts[kindMessages] += int(mb.Messages)
	}
	counts[kindEvents], err = db.AccountCount(id)
	return errors.Join(err, v.EachMemo(id, calstore.Trash.Kind, []byte(calstore.TrashPrefix), func([]byte, *storepb.Memo) bool {
		counts[kindDeleted]++
		return true
	}))
}

// eraseAccount removes the account and purges its deletions. The state forgets a removed account, with
// its credentials and all its records, together with its last deletion.
func (e *erasure) eraseAccount(ctx context.Context) error {
	id := e.person.Account
	if e.preview || e.held || id == 0 {
		return nil
	}
	var live *storepb.Account
	err := e.read(ctx, func(v *state.View) (err error) {
		live, err = v.Account(id)
		return err
	})
	if err == nil {
		err = e.RemoveAccount(ctx, live.Address)
		e.person.UntilUnixMs = e.Now().UnixMilli()
	}
	if err := store.IgnoreNotFound(err); err != nil {
		return err
	}
	var parts []*storepb.DeletionPart
	if err := e.read(ctx, func(v *state.View) error {
		return v.Deletions(id, func(d *storepb.Deletion) { parts = append(parts, wholeOf(d)) })
	}); err != nil {
		return err
	}
	for some := range slices.Chunk(parts, state.MaxDeletionParts) {
		op := &storepb.PurgeDeleted{Account: uint64(id), Parts: some}
		if _, err := e.propose(ctx, &storepb.Command{Op: &storepb.Command_PurgeDeleted{PurgeDeleted: op}}); err != nil {
			return err
		}
	}
	return e.read(ctx, func(v *state.View) error { return checkGone(v, id) })
}

// eraseRecords deletes the account's records that are stored under the site, such as its signature.
func (e *erasure) eraseRecords(ctx context.Context) error {
	if e.preview || e.held || e.person.Account == 0 {
		return nil
	}
	return e.Tables.Forget(ctx, e.Store, scope.Account(e.person.Account))
}

func wholeOf(d *storepb.Deletion) *storepb.DeletionPart {
	part := &storepb.DeletionPart{Deletion: d.Number}
	for _, m := range d.Messages {
		part.Uids = append(part.Uids, m.Uid)
	}
	return part
}

// checkGone keeps the report from claiming more than is true.
func checkGone(v *state.View, id store.AccountID) error {
	kept, keptErr := v.Kept(id)
	_, err := v.Account(id)
	if err == nil || kept.GetWeight() > 0 {
		return store.Errorf(store.ErrConflict, "the account was undeleted or changed during the erasure")
	}
	return errors.Join(keptErr, store.IgnoreNotFound(err))
}
