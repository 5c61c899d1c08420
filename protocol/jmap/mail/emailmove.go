package mail

import (
	"cmp"
	"context"
	"slices"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/jmapd"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/replica"
	"github.com/quorumail/quorumail/store/storepb"
)

type moveArgs struct {
	accountArgs
	IDs           []string `json:"ids"`
	FromMailboxID string   `json:"fromMailboxId"`
	ToAccountID   string   `json:"toAccountId"`
	ToMailboxID   string   `json:"toMailboxId"`
}

// moveEmails moves emails to a mailbox of another account, as IMAP's MOVE does. Email/copy with
// onSuccessDestroyOriginal takes two steps, and duplicates the email when it is repeated. Here an
// email leaves and arrives in one command and keeps its id. One that has left already is skipped.
func (a *account) moveEmails(ctx context.Context, args *moveArgs) (jmap.Object, error) {
	if len(args.IDs) > jmap.MaxSet {
		return nil, tooMany(jmap.MaxSet)
	}
	to, err := a.openOther(ctx, args.ToAccountID)
	if err != nil {
		return nil, err
	}
	defer to.close()
	source, target := store.MailboxID(a.number('M', args.FromMailboxID)), store.MailboxID(to.number('M', args.ToMailboxID))
	if err := cmp.Or(a.need(source, store.RightRead|removeRights), to.need(target, store.RightInsert)); err != nil {
		return nil, asMethodError(err)
	}
	op := &storepb.CopyMessages{Account: uint64(a.Owner), Mailbox: uint64(source), Move: true,
		DestAccount: uint64(to.Owner), DestMailbox: uint64(target), Reader: uint64(a.Reader)}
	if to.guest() != 0 {
		op.Rights = uint32(to.Rights(target))
	}
	if uids := a.uidsIn(source, args.IDs); len(uids) > 0 {
		s := &setter{account: a}
		if _, err := replica.Move(ctx, s.propose, op, uids); err != nil {
			return nil, asMethodError(err)
		}
	}
	return jmap.Object{"accountId": args.AccountID}, nil
}

// uidsIn returns one UID for each email that is in a mailbox. If the mailbox has an email twice, the
// newer entry is taken, so that moving an email there and back leaves the older one in place.
func (a *account) uidsIn(m store.MailboxID, ids []string) (set store.UIDSet) {
	var uids []store.UID
	for _, id := range ids {
		var newest store.UID
		for _, c := range a.email(id) {
			if c.Mailbox == m {
				newest = max(newest, c.UID)
			}
		}
		if newest != 0 {
			uids = append(uids, newest)
		}
	}
	slices.Sort(uids)
	for _, uid := range slices.Compact(uids) {
		set.Add(uid)
	}
	return set
}

// asMethodError reports a refusal, such as overQuota, as the error of a method without records.
func asMethodError(err error) error {
	if refusal := jmapd.AsSetError(err); refusal != nil {
		return jmap.Fail(refusal.Type, "%s", refusal.Description)
	}
	return err
}
