package recall

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

const (
	maxCopies         = 200_000 // of one recall
	maxListedMessages = 100
	maxListedAccounts = 1000
)

func errTooMany() error {
	return i18n.Errorf(store.ErrTooLarge, "recall.too-many", "more than %d messages match: add a criterion, or limit the time", maxCopies)
}

// search finds the copies that an administrator may recall. It can be repeated on later views.
type search struct {
	s        *Service
	caller   admin.Caller
	criteria criteria

	lastEmail store.EmailID
	matches   map[uint64]*match
	protected map[string]bool // by address, for those that were looked up
}

// found is a copy of a matching message.
type found struct {
	ref     *storepb.RecallRef
	email   uint64
	address string // of the account; "" in the queue
	read    bool
}

// copies lists those in the queue first: stopping them keeps new ones out of the mailboxes.
func (x *search) copies(ctx context.Context) (list []found, err error) {
	err = x.s.read(ctx, func(v *state.View) error {
		accounts, err := x.accounts(v)
		if err = errors.Join(err, x.matchEmails(ctx, v)); err != nil || len(x.matches) == 0 {
			return err
		}
		list, err = x.inQueue(ctx, v)
		for _, a := range accounts {
			var more []found
			if err == nil {
				more, err = x.inAccount(ctx, v, a)
			}
			if list = append(list, more...); len(list) > maxCopies {
				return errTooMany()
			}
		}
		return err
	})
	return list, err
}

// accounts includes removed accounts, whose mail would return with an undelete. An account that gets
// other domains' mail is reported as protected whatever it holds, so that this discloses nothing.
func (x *search) accounts(v *state.View) (list []*storepb.Account, err error) {
	removed, err := v.RemovedAccounts()
	for _, r := range removed {
		list = append(list, r.Account)
	}
	err = errors.Join(err, v.Accounts(0, func(a *storepb.Account) bool { list = append(list, a); return true }))
	return slices.DeleteFunc(list, func(a *storepb.Account) bool {
		reached := x.reaches(a.Address)
		if !reached && x.caller.Manages(a.Address) {
			x.protected[a.Address] = true
		}
		return !reached
	}), err
}

func (x *search) reaches(address string) bool {
	c := x.caller
	return c.Site || c.Manages(address) && (c.GetsOthersMail == nil || !c.GetsOthersMail(address))
}

// isProtected reports whether a domain administrator must leave an address of their domain alone,
// such as that of a site administrator.
func (x *search) isProtected(ctx context.Context, address string) (bool, error) {
	protected, known := x.protected[address]
	if known || x.caller.Site || x.s.server.Protect == nil {
		return protected, nil
	}
	err := x.s.server.Protect(ctx, address)
	if protected = errors.Is(err, store.ErrDenied); protected {
		err = nil
	}
	x.protected[address] = protected
	return protected, err
}

func (x *search) inAccount(ctx context.Context, v *state.View, a *storepb.Account) (list []found, err error) {
	wanted := func(e *storepb.Entry) bool { return x.matches[e.Email] != nil }
	add := func(ref *storepb.RecallRef, e *storepb.Entry) {
		list = append(list, found{ref, e.Email, a.Address, store.Flags(e.Flags).Has(store.FlagSeen)})
	}
	err = errors.Join(eachEntry(v, a.Id, add, wanted), v.Deletions(store.AccountID(a.Id), func(d *storepb.Deletion) {
		for _, m := range d.Messages {
			if !m.Recalled && wanted(m.Entry) {
				add(refTo(a.Id, state.InDeletion, d.Number, m.Uid), m.Entry)
			}
		}
	}), ctx.Err())
	if err != nil || len(list) == 0 {
		return nil, err
	}
	if protected, err := x.isProtected(ctx, a.Address); protected || err != nil {
		return nil, err
	}
	return list, nil
}

func (x *search) inQueue(ctx context.Context, v *state.View) (list []found, err error) {
	var messages []*storepb.QueueMessage
	if err := v.QueueMessages(func(m *storepb.QueueMessage) {
		if x.matches[m.Email] != nil {
			messages = append(messages, &storepb.QueueMessage{Id: m.Id, Email: m.Email, Account: m.Account})
		}
	}); err != nil {
		return nil, err
	}
	for _, m := range messages {
		entries, err := stoppableEntries(v, m.Id)
		if err != nil {
			return nil, err
		}
		for _, e := range entries {
			if may, err := x.mayStop(ctx, v, m, e); err != nil {
				return nil, err
			} else if may {
				list = append(list, found{ref: refTo(cmp.Or(e.Account, e.Addressee), state.InQueue, m.Id, e.Number), email: m.Email})
			}
		}
	}
	return list, nil
}

// mayStop lets a domain administrator stop mail to their domains, and what their users send to other sites.
func (x *search) mayStop(ctx context.Context, v *state.View, m *storepb.QueueMessage, e *storepb.QueueEntry) (bool, error) {
	if x.caller.Site || e.SiteCopy {
		return x.caller.Site, nil
	}
	address, account := e.Address, cmp.Or(e.Account, e.Addressee)
	if store.Queue(e.Queue) == store.QueueRemote {
		address, account = cmp.Or(e.Original, address), m.Account
	}
	if account != 0 {
		a, err := v.Account(store.AccountID(account))
		if err != nil {
			return false, store.IgnoreNotFound(err)
		}
		address = a.Address
	}
	if !x.reaches(address) {
		return false, nil
	}
	protected, err := x.isProtected(ctx, address)
	return !protected, err
}

// readable returns the copies of the emails that are known to match.
func (x *search) readable(list []found) []found {
	return slices.DeleteFunc(slices.Clone(list), func(f found) bool { return x.matches[f.email].unreadable })
}

// describe sums up copies. It names only messages of which the caller reaches a copy.
func (x *search) describe(list []found) admin.RecallPlan {
	p := admin.RecallPlan{UndoSeconds: int64(undoWindow.Seconds()), Messages: []admin.RecalledMessage{}, Accounts: []admin.RecalledAccount{}}
	copies, accounts := map[uint64]int{}, map[string]admin.RecalledAccount{}
	for _, f := range list {
		switch copies[f.email]++; {
		case x.matches[f.email].unreadable:
		case state.RecallPlace(f.ref.Place) == state.InQueue:
			p.Queued++
		case state.RecallPlace(f.ref.Place) == state.InDeletion:
			p.Deleted++
		default:
			a := accounts[f.address]
			if a.Address, a.Copies, p.Copies = f.address, a.Copies+1, p.Copies+1; f.read {
				a.Read, p.Read = a.Read+1, p.Read+1
			}
			accounts[f.address] = a
		}
	}
	for _, email := range slices.Sorted(maps.Keys(copies)) {
		m := x.matches[email]
		if m.unreadable {
			p.Unchecked++
		} else if p.MessageCount++; len(p.Messages) < maxListedMessages {
			m.Copies = copies[email]
			p.Messages = append(p.Messages, m.RecalledMessage)
		}
	}
	p.AccountCount, p.Accounts = len(accounts), slices.AppendSeq(p.Accounts, maps.Values(accounts))
	slices.SortFunc(p.Accounts, func(a, b admin.RecalledAccount) int { return cmp.Or(b.Read-a.Read, cmp.Compare(a.Address, b.Address)) })
	p.Accounts = p.Accounts[:min(len(p.Accounts), maxListedAccounts)]
	p.Protected = slices.DeleteFunc(slices.Sorted(maps.Keys(x.protected)), func(address string) bool { return !x.protected[address] })
	return p
}
