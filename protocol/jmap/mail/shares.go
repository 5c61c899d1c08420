package mail

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

type shareGetArgs struct {
	accountArgs
	MailboxID string `json:"mailboxId"`
}

// getShares lists who has rights in a mailbox, as IMAP's GETACL does (RFC 4314 §3.3).
func (a *account) getShares(_ context.Context, args *shareGetArgs) (jmap.Object, error) {
	m, err := a.administered(args.MailboxID)
	if err != nil {
		return nil, err
	}
	acl, err := a.view.MailboxRights(a.Owner, m)
	list := []jmap.Object{}
	for _, e := range acl {
		list = append(list, jmap.Object{"who": e.Who, "rights": e.Granted.String(), "denied": e.Denied.String()})
	}
	return jmap.Object{"accountId": args.AccountID, "list": list}, err
}

type shareSetArgs struct {
	shareGetArgs
	Who    string `json:"who"`    // an account's or a group's address, or "anyone"
	Rights string `json:"rights"` // letters of RFC 4314 §2.1; empty revokes
}

// setShare replaces the rights of one grantee, under the same guards as SETACL (RFC 4314 §3.1).
func (a *account) setShare(ctx context.Context, args *shareSetArgs) (jmap.Object, error) {
	m, err := a.administered(args.MailboxID)
	if err != nil {
		return nil, err
	}
	rights, ok := store.ParseRights(args.Rights)
	if !ok {
		return nil, jmap.InvalidArguments("rights must be letters from %q", store.AllRights)
	}
	unknown := jmap.Fail("unknownGrantee", "%.100q is not the address of another account or of a group", args.Who)
	op := &storepb.SetRights{Account: uint64(a.Owner), Mailbox: uint64(m), Who: state.Anyone, Rights: uint32(rights)}
	if !strings.EqualFold(args.Who, state.Anyone) {
		who, err := smtp.ParseAddress(args.Who)
		if err != nil {
			return nil, unknown
		}
		op.Who = who.Canonical()
	}
	if err := a.guardShare(ctx, op); err != nil {
		return nil, err
	}
	_, err = (&setter{account: a}).propose(ctx, func(c *storepb.Command) { c.Op = &storepb.Command_SetRights{SetRights: op} })
	if errors.Is(err, store.ErrNotFound) || errors.Is(err, store.ErrInvalid) {
		return nil, unknown
	}
	return jmap.Object{"accountId": args.AccountID}, asMethodError(err)
}

// guardShare comes before every grant. Revoking needs no guard.
func (a *account) guardShare(ctx context.Context, op *storepb.SetRights) error {
	guards := a.service.guards
	if op.Rights == 0 {
		return nil
	}
	if guards == nil {
		return jmap.Fail("forbidden", "sharing is not enabled")
	}
	if err := guards.Allow(ctx, a.call); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, proposeTimeout)
	defer cancel()
	if err := guards.Announce(ctx, a.Reader, op); err != nil {
		return asMethodError(fmt.Errorf("notify the owner of a share: %w", err))
	}
	return nil
}

// administered finds a mailbox whose ACL the user may read and change.
func (a *account) administered(id string) (store.MailboxID, error) {
	m, _, err := a.mailbox(id)
	if err != nil {
		return 0, asMethodError(err)
	}
	return m.id, asMethodError(a.need(m.id, store.RightAdminister))
}
