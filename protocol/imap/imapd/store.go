package imapd

import (
	"context"
	"errors"

	"golang.org/x/text/unicode/norm"

	"github.com/quorumail/quorumail/protocol/imap"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/replica"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// delimiter stands between the levels of a mailbox's name.
const delimiter = '/'

// account is the account that is logged in; 0: none.
func (s *session) account() store.AccountID {
	if s.user == nil {
		return 0
	}
	return s.user.Account
}

// address returns the address of the logged-in account for logs, or "" before login.
func (s *session) address() string {
	if s.user == nil {
		return ""
	}
	return s.user.Address
}

// barrier waits until this node has all that was acknowledged anywhere.
func (s *session) barrier(ctx context.Context) error {
	if err := s.ready(); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, s.cfg.Limits.Barrier)
	defer cancel()
	if err := s.cfg.Store.ReadBarrier(ctx); err != nil {
		return unavailable("read barrier", err)
	}
	return nil
}

// ready is an error where nothing can be done now, so that no client waits for the outcome. A full disk only matters to new mail.
func (s *session) ready() error {
	if err := s.cfg.Store.Ready(); errors.Is(err, store.ErrUnavailable) {
		return err
	}
	return nil
}

// view runs f on a snapshot of this node's state.
func (s *session) view(f func(View) error) error {
	v := s.cfg.Store.View()
	defer v.Close()
	if s.sel != nil {
		v = s.as(v, s.sel.owner, s.sel.id)
	}
	return f(v)
}

// tellView is view for an f that writes. Nothing is sent while the snapshot is open: a slow client would keep old data alive.
func (s *session) tellView(f func(View) error) error {
	s.w.Hold()
	defer s.w.Release()
	return s.view(f)
}

// propose makes a change; what names it in errors.
func (s *session) propose(ctx context.Context, what string, fill func(*storepb.Command)) (*storepb.Result, error) {
	if err := s.ready(); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, s.cfg.Limits.Propose)
	defer cancel()
	defer s.keepAlive(cancel)()
	res, err := s.cfg.Store.Propose(replica.WithRecheck(ctx, s.recheck), func(c *storepb.Command) {
		fill(c)
		state.NameGuest(c, s.account())
		s.noteRights(c)
	})
	if err != nil {
		return res, unknown(what, err)
	}
	s.writes.applied = true
	return res, nil
}

// proposer is propose for what many messages are about: several commands, each with its own time to be done.
func (s *session) proposer(what string) replica.Proposer {
	return func(ctx context.Context, fill func(*storepb.Command)) (*storepb.Result, error) {
		return s.propose(ctx, what, fill)
	}
}

// mailboxName brings a client's name into the one form that the store keeps: INBOX in capitals, also above its children, and NFC
// (RFC 9051 §5.1).
func mailboxName(name string) string {
	name = norm.NFC.String(name)
	const inbox = "INBOX"
	if len(name) > len(inbox) && name[len(inbox)] == delimiter {
		return imap.CanonicalMailbox(name[:len(inbox)]) + name[len(inbox):]
	}
	return imap.CanonicalMailbox(name)
}

// free is store.ErrExists where a mailbox has the name. That too is only said behind a read barrier.
func (s *session) free(ctx context.Context, name string) error {
	if _, err := s.mailboxHere(name, store.RightLookup); errors.Is(err, store.ErrNotFound) {
		return nil // the store has the last word
	} else if err != nil {
		return err
	}
	if err := s.barrier(ctx); err != nil {
		return err
	}
	switch _, err := s.mailboxHere(name, store.RightLookup); {
	case errors.Is(err, store.ErrNotFound):
		return nil
	case err != nil:
		return err
	}
	return store.ErrExists
}

// stillMay looks at the right to put messages into another one's mailbox once more, when they have arrived: that can take hours.
func (s *session) stillMay(ctx context.Context, to *place) error {
	if to.owner == s.account() {
		return nil
	}
	if err := s.barrier(ctx); err != nil {
		return err
	}
	return s.view(func(v View) error {
		r, err := v.Rights(s.account(), to.owner, to.id())
		if err == nil && !r.Has(store.RightInsert) {
			err = store.ErrDenied
		}
		return err
	})
}

// destination finds the mailbox that APPEND, COPY or MOVE writes to. RFC 9051 §6.3.12: a name that CREATE could make answers TRYCREATE.
func (s *session) destination(ctx context.Context, name string) (*place, error) {
	p, err := s.mailbox(ctx, name, store.RightInsert)
	if errors.Is(err, store.ErrNotFound) {
		return nil, errTryCreate
	}
	return p, err
}

var errTryCreate = no(imap.CodeTryCreate, "No such mailbox")

// unlessGone is err, or the answer to a client whose destination was deleted since it was found; perhaps another mailbox has its name by now, and it can try
// again.
func (s *session) unlessGone(name string, to *place, err error) error {
	if !errors.Is(err, store.ErrNotFound) || errors.As(err, new(*replica.PartialError)) {
		return err
	}
	switch p, now := s.mailboxHere(name, store.RightLookup); {
	case errors.Is(now, store.ErrNotFound):
		return errTryCreate
	case now == nil && p.id() != to.id():
		return store.Errorf(store.ErrConflict, "the mailbox was deleted and recreated")
	}
	return err
}
