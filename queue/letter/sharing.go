package letter

import (
	"context"
	"errors"
	"fmt"
	"strconv"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/queue/dsn"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

const sharesKind = "shares-announced"

// share is a grant that a user is about to make.
type share struct {
	owner, actor *storepb.Account
	folder, who  string
}

// AnnounceShare notifies the owner of a folder before op gives somebody more rights in it. A shared
// account has no owner, so the acting user is notified instead. If it fails, op must not be proposed:
// a share made with a stolen password would go unnoticed.
func (s *Sender) AnnounceShare(ctx context.Context, view func() *state.View, actor store.AccountID, op *storepb.SetRights) error {
	sh, err := newShare(view, actor, op)
	if errors.Is(err, store.ErrNotFound) {
		return nil // op will be refused
	}
	if sh == nil || err != nil {
		return err
	}
	to := sh.owner
	if to.Shared != "" {
		to = sh.actor
	}
	t := topic{kind: sharesKind, account: to.Id, subject: fmt.Sprint(sh.owner.Id, " ", sh.who, " ", sh.folder == "INBOX")}
	return s.sendLimited(ctx, view, t, Letter{To: []state.Recipient{{Account: store.AccountID(to.Id), Address: to.Address}}, Text: sh.text})
}

// newShare returns nil if op grants no right that its grantee's ACL entry lacks.
func newShare(view func() *state.View, actor store.AccountID, op *storepb.SetRights) (*share, error) {
	if op.Negative || op.Mode == state.RightsRemove || op.Rights == 0 {
		return nil, nil
	}
	v := view()
	defer v.Close()
	owner, mailbox := store.AccountID(op.Account), store.MailboxID(op.Mailbox)
	acl, err := v.MailboxRights(owner, mailbox)
	if err != nil {
		return nil, err
	}
	for _, e := range acl {
		if e.Who == op.Who && e.Granted.Has(store.Rights(op.Rights)) {
			return nil, nil
		}
	}
	mb, err := v.Mailbox(owner, mailbox)
	if err != nil {
		return nil, err
	}
	sh := &share{folder: mb.Name, who: op.Who}
	if sh.owner, err = v.Account(owner); err != nil || sh.owner.Address == op.Who {
		return nil, err
	}
	if sh.actor, err = v.Account(actor); err != nil {
		return nil, err
	}
	if ok, err := v.IsGrantee(op.Who); err != nil || !ok {
		return nil, err
	}
	return sh, nil
}

func (sh *share) text(l dsn.Language) (subject, body string) {
	who := i18n.Literal(strconv.Quote(sh.who))
	if sh.who == state.Anyone {
		who = i18n.New("letter.share-anyone", "everybody (anyone)")
	}
	return Localized(i18n.New("letter.share-subject", "A folder was shared"),
		i18n.New("letter.share-body", "The account %q has just shared the folder %.200q of %q with:\n\n    %s\n\n"+
			"Other folders may have been shared too. Settings > Security in webmail lists all folders that you share.\n\n"+
			"If you did not ask for this, stop the sharing, change your password, remove your app passwords, and tell your administrator. "+
			"A new password alone does not end the sharing.\n", sh.actor.Address, sh.folder, sh.owner.Address, who))(l)
}
