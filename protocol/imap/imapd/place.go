package imapd

import (
	"context"
	"errors"
	"strings"

	"github.com/quorumail/quorumail/protocol/imap"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// Names of other accounts' mailboxes (RFC 2342 §5): "Other Users/ADDRESS/NAME" for what a person shares, and "Shared/NAME/NAME" for those of an account
// that is nobody's. The account's INBOX is the name without a last part. An own mailbox of such a name, of a time before these had a meaning, goes first.
const (
	otherUsers = "Other Users"
	shared     = "Shared"
	inbox      = "INBOX"
)

// place is what a mailbox's name leads to for the account that is logged in: whose mailbox, which, and what may be done with it. Whatever a
// client calls by a name goes through here, so that a mailbox can be another account's.
type place struct {
	owner   store.AccountID
	name    string           // among the owner's mailboxes, in the store's form
	mailbox *storepb.Mailbox // nil: there is none of that name
	rights  store.Rights     // where there is no mailbox, those with the one above
}

// id is the mailbox's.
func (p *place) id() store.MailboxID { return store.MailboxID(p.mailbox.GetId()) }

// check is an error where the client lacks a right. RFC 4314 §6: whoever may not look a mailbox up does not learn that it exists.
func (p *place) check(need store.Rights) error {
	switch {
	case p.rights.Has(need):
		return nil
	case !p.rights.Has(store.RightLookup):
		return store.ErrNotFound
	}
	return store.ErrDenied
}

// isShared tells whether a name is one of another account's mailbox.
func isShared(name string) bool {
	return name == otherUsers || name == shared || strings.HasPrefix(name, otherUsers+"/") || strings.HasPrefix(name, shared+"/")
}

// placeOf finds out where a client's name belongs, whether or not there is such a mailbox.
func placeOf(v View, reader store.AccountID, name string) (*place, error) {
	p := &place{owner: reader, name: mailboxName(name), rights: store.AllRights}
	mb, err := v.MailboxByName(p.owner, p.name)
	if err == nil {
		p.mailbox = mb
		return p, nil
	}
	if errors.Is(err, store.ErrNotFound) {
		if !isShared(p.name) {
			return p, nil
		}
		return placeOfOther(v, reader, p.name)
	}
	return nil, err
}

// placeOfOther is placeOf for a name of another account's mailbox. Where there is no such account, nobody may do anything.
func placeOfOther(v View, reader store.AccountID, name string) (*place, error) {
	owner, rest, err := ownerOf(v, name)
	if errors.Is(err, store.ErrNotFound) || err == nil && store.AccountID(owner.Id) == reader {
		return &place{name: name}, nil
	}
	if err != nil {
		return nil, err
	}
	p := &place{owner: store.AccountID(owner.Id), name: mailboxName(rest)}
	if p.name == inbox { // that is the name without a last part
		return &place{name: name}, nil
	}
	if rest == "" {
		p.name = inbox
	}
	mb, err := v.MailboxByName(p.owner, p.name)
	if errors.Is(err, store.ErrNotFound) {
		p.rights, err = rightsAbove(v, reader, owner, p.name)
		return p, err
	}
	if err != nil {
		return nil, err
	}
	p.mailbox = mb
	p.rights, err = v.Rights(reader, p.owner, p.id())
	return p, err
}

// ownerOf takes a name apart into an account and the name among its mailboxes.
func ownerOf(v View, name string) (owner *storepb.Account, rest string, err error) {
	if account, ok := strings.CutPrefix(name, shared+"/"); ok {
		account, rest, _ = strings.Cut(account, "/")
		owner, err = v.AccountByShared(account)
		return owner, rest, err
	}
	address, ok := strings.CutPrefix(name, otherUsers+"/")
	at := strings.IndexByte(address, '@') // a slash can stand before it
	if !ok || at < 0 {
		return nil, "", store.ErrNotFound
	}
	domain, rest, _ := strings.Cut(address[at:], "/")
	owner, err = v.AccountByAddress(strings.ToLower(address[:at] + domain))
	if err == nil && owner.Shared != "" {
		err = store.ErrNotFound // it has one name only
	}
	return owner, rest, err
}

// sharedName is how others see an account's mailbox.
func sharedName(owner *storepb.Account, name string) string {
	root := otherUsers + "/" + owner.Address
	if owner.Shared != "" {
		root = shared + "/" + owner.Shared
	}
	if name == inbox {
		return root
	}
	return root + "/" + name
}

// rightsAbove are the rights with the nearest mailbox above a name: who may create below it is said there (RFC 4314 §4, CREATE).
func rightsAbove(v View, reader store.AccountID, owner *storepb.Account, name string) (store.Rights, error) {
	for {
		i := strings.LastIndexByte(name, delimiter)
		switch {
		case i > 0:
			name = name[:i]
		case owner.Shared != "" && name != inbox:
			name = inbox // all others are shown below it
		default:
			return 0, nil
		}
		mb, err := v.MailboxByName(store.AccountID(owner.Id), name)
		if errors.Is(err, store.ErrNotFound) {
			continue
		}
		if err != nil {
			return 0, err
		}
		return v.Rights(reader, store.AccountID(owner.Id), store.MailboxID(mb.GetId()))
	}
}

// find finds the mailbox of a client's name as far as a view knows it, with which the client must be allowed to do what need says.
func (s *session) find(v View, name string, need store.Rights) (*place, error) {
	return findFor(v, s.account(), name, need)
}

// findFor is find with the names and rights of any account.
func findFor(v View, reader store.AccountID, name string, need store.Rights) (*place, error) {
	p, err := placeOf(v, reader, name)
	if err == nil && p.mailbox == nil {
		err = store.ErrNotFound
	}
	if err == nil {
		err = p.check(need)
	}
	if err != nil {
		return nil, err
	}
	return p, nil
}

// mailbox is find on this node's state. Before it says that there is none it looks again behind a read barrier: another node may have
// acknowledged it already. Rights with another account's mailbox are only known there.
func (s *session) mailbox(ctx context.Context, name string, need store.Rights) (*place, error) {
	p, err := s.mailboxHere(name, need)
	if err == nil && p.owner == s.account() || err != nil && !errors.Is(err, store.ErrNotFound) && !errors.Is(err, store.ErrDenied) {
		return p, err
	}
	if err := s.barrier(ctx); err != nil {
		return nil, err
	}
	return s.mailboxHere(name, need)
}

// mailboxNow is mailbox for commands that end a mailbox or its name. Another node may have acknowledged that the name is another mailbox's by now, and
// what was deleted by mistake is gone.
func (s *session) mailboxNow(ctx context.Context, name string, need store.Rights) (*place, error) {
	if err := s.barrier(ctx); err != nil {
		return nil, err
	}
	return s.mailboxHere(name, need)
}

// mailboxHere is mailbox as far as this node knows now.
func (s *session) mailboxHere(name string, need store.Rights) (p *place, err error) {
	err = s.view(func(v View) error {
		p, err = s.find(v, name, need)
		return err
	})
	return p, err
}

// newPlace is where a new mailbox of that name goes, if the client may make it there.
func (s *session) newPlace(ctx context.Context, name string) (p *place, err error) {
	if !isShared(name) {
		return &place{owner: s.account(), name: name, rights: store.AllRights}, nil
	}
	if err := s.barrier(ctx); err != nil {
		return nil, err
	}
	err = s.view(func(v View) error {
		p, err = placeOf(v, s.account(), name)
		return err
	})
	if err != nil || p.rights.Has(store.RightCreate) && p.owner != 0 {
		return p, err
	}
	return nil, no(imap.CodeNoPerm, "Permission denied: you cannot create mailboxes there")
}
