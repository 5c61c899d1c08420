package authority

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/internal/people/reach"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// share is an entry in the ACL of a mailbox.
type share struct {
	store.MailboxRights
	owner   *storepb.Account
	mailbox *storepb.Mailbox
}

func (s share) grants() bool { return s.Granted != 0 }

func (s share) shown() admin.Share {
	return admin.Share{Mailbox: s.owner.Address + "/" + s.mailbox.Name, SharedName: s.owner.Shared, Who: s.Who, Rights: s.Granted.String()}
}

// sharesWith lists the entries that name who in the ACLs of an account's mailboxes.
func sharesWith(v *state.View, owner *storepb.Account, who string) (list []share, err error) {
	mailboxes, err := v.Mailboxes(store.AccountID(owner.Id))
	if err != nil {
		return nil, err
	}
	for _, mailbox := range mailboxes {
		acl, err := v.MailboxRights(store.AccountID(owner.Id), store.MailboxID(mailbox.Id))
		if err != nil {
			return nil, err
		}
		if i := slices.IndexFunc(acl, func(r store.MailboxRights) bool { return r.Who == who }); i >= 0 {
			list = append(list, share{acl[i], owner, mailbox})
		}
	}
	return list, nil
}

// outsideShares lists the ACL entries for who in mailboxes that the scope's administrator must not read.
func (m *trustMap) outsideShares(v *state.View, who string) (list []share, err error) {
	owners, err := v.Grantors(who)
	if err != nil {
		return nil, err
	}
	slices.Sort(owners)
	for _, address := range slices.Compact(owners) {
		owner, err := v.AccountByAddress(address)
		if err != nil {
			return nil, err
		}
		if !m.closed(address) {
			continue
		}
		shares, err := sharesWith(v, owner, who)
		if err != nil {
			return nil, err
		}
		list = append(list, shares...)
	}
	return list, nil
}

// revoke removes the rights that shares grant, and returns those shares. Denied rights stay.
func (a *Authority) revoke(ctx context.Context, shares []share) (removed []admin.Share, err error) {
	for _, s := range shares {
		if !s.grants() {
			continue
		}
		op := &storepb.SetRights{Account: s.owner.Id, Mailbox: s.mailbox.Id, Who: s.Who, Mode: state.RightsReplace}
		if err := a.propose(ctx, func(c *storepb.Command) { c.Op = &storepb.Command_SetRights{SetRights: op} }); errors.Is(err, store.ErrNotFound) {
			continue
		} else if err != nil {
			return removed, fmt.Errorf("remove a share with %s: %w", s.Who, err)
		}
		removed = append(removed, s.shown())
		a.cfg.Logger.Info("a domain administrator removed a share", "pkg", "authority", "account", s.Who, "mailbox", s.shown().Mailbox, "who", admin.CallerOf(ctx).Name)
	}
	return removed, nil
}

// revokeOutsideShares comes before a change that lets the caller log in to an account. It must come
// first: after a crash between the two steps, the caller has gained nothing.
func (a *Authority) revokeOutsideShares(ctx context.Context, address string) ([]admin.Share, error) {
	v := a.cfg.Store.View()
	defer v.Close()
	m, err := a.trustMapOf(ctx, v)
	if err != nil {
		return nil, err
	}
	folders, foldersErr := m.outsideShares(v, canonical(address))
	edges, err := m.closedShares(v, canonical(address))
	if err = errors.Join(foldersErr, err); err != nil {
		return nil, err
	}
	for _, e := range edges {
		owner, err := v.AccountByAddress(e.From)
		if err == nil && e.Way != reach.FolderShares { // revoke ends those, and lists them for the response
			err = e.Way.End(reach.Editor{Store: a.cfg.Store}, ctx, owner, reach.Path{ID: e.PathID})
		}
		if store.IgnoreNotFound(err) != nil {
			return nil, err
		}
	}
	return a.revoke(ctx, folders)
}

func (a *Authority) confinePassword(ctx context.Context, r admin.AccountRequest, next func(admin.AccountRequest) (admin.PasswordChanged, error)) (out admin.PasswordChanged, err error) {
	if a.cfg.CheckPassword != nil { // so that a refused password removes no share
		if err := a.cfg.CheckPassword(ctx, r.Address, r.Password); err != nil {
			return out, err
		}
	}
	removed, err := a.revokeOutsideShares(ctx, r.Address)
	if err != nil {
		return out, err
	}
	out, err = next(r)
	out.RemovedShares = removed
	return out, err
}

func (a *Authority) confineFactorReset(ctx context.Context, r admin.AccountRequest, next func(admin.AccountRequest) (admin.Access, error)) (out admin.Access, err error) {
	removed, err := a.revokeOutsideShares(ctx, r.Address)
	if err != nil {
		return out, err
	}
	out, err = next(r)
	out.RemovedShares = removed
	return out, err
}

// confineShareList shows the shares of the caller's accounts, and the shares with their accounts and groups.
func confineShareList(ctx context.Context, r admin.ShareRequest, next func(admin.ShareRequest) ([]admin.Share, error)) ([]admin.Share, error) {
	caller := admin.CallerOf(ctx)
	if err := caller.Require(r.Mailbox); err != nil && r.Mailbox != "" {
		return nil, err
	}
	list, err := next(r)
	return slices.DeleteFunc(list, func(s admin.Share) bool {
		owner, _ := splitMailbox(s.Mailbox)
		return !caller.Manages(owner) && (!caller.Manages(canonical(s.Who)) || s.Rights == "")
	}), err
}

// confineShareRemoval replaces the method, which would also remove denied rights and tell which
// mailboxes another domain has. Without a folder it is about all folders of the account.
func (a *Authority) confineShareRemoval(ctx context.Context, r admin.ShareRequest, _ func(admin.ShareRequest) (admin.Empty, error)) (none admin.Empty, err error) {
	caller, who := admin.CallerOf(ctx), canonical(r.Who)
	address, folder := splitMailbox(r.Mailbox)
	subject := address
	if !caller.Manages(address) && caller.Manages(who) {
		subject = who
	}
	if err := caller.Require(subject); err != nil {
		return none, err
	}
	if err := a.protect(ctx, subject); err != nil {
		return none, err
	}
	if strings.EqualFold(strings.TrimSpace(r.Who), state.Anyone) {
		who = state.Anyone
	}
	shares, err := a.findShares(address, folder, who)
	if err != nil && !errors.Is(err, store.ErrNotFound) {
		return none, err
	}
	removed, err := a.revoke(ctx, shares)
	if err == nil && len(removed) == 0 {
		err = i18n.Errorf(store.ErrNotFound, "authority.no-share", "%.300q is not shared with %.300q", r.Mailbox, r.Who)
	}
	return none, err
}

func (a *Authority) findShares(address, folder, who string) ([]share, error) {
	v := a.cfg.Store.View()
	defer v.Close()
	owner, err := accountAt(v, address)
	if err != nil {
		return nil, err
	}
	shares, err := sharesWith(v, owner, who)
	if err != nil || folder == "" {
		return shares, err
	}
	mailbox, err := v.MailboxByName(store.AccountID(owner.Id), folder)
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(shares, func(s share) bool { return s.mailbox.Id != mailbox.Id }), nil
}

// splitMailbox splits "an@example.org/Projects". The local part may contain a slash.
func splitMailbox(name string) (address, folder string) {
	at := max(strings.IndexByte(name, '@'), 0)
	domain, folder, _ := strings.Cut(name[at:], "/")
	return name[:at] + domain, folder
}
