package pop3d

import (
	"context"
	"fmt"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// maildrop is an account's INBOX as one session sees it, from the login to its end (RFC 1939 §4).
type maildrop struct {
	account  store.AccountID
	mailbox  store.MailboxID
	lock     uint64    // 0: it was given back
	messages []message // message number 1 is the first
	deleted  int       // how many are marked
}

// message is one of them.
type message struct {
	email   store.EmailID
	size    int64  // octets that RETR sends, without what it adds to lines that begin with a dot
	uidl    string // replaces the email's id in replies to UIDL; usually empty
	uid     store.UID
	deleted bool
}

// openMaildrop locks the maildrop of an account and reads what is in it. The lock is given back when that fails.
func (s *session) openMaildrop(ctx context.Context, account store.AccountID) (*maildrop, error) {
	lock, err := s.srv.locks.take(ctx, account)
	if err != nil {
		return nil, err
	}
	d := &maildrop{account: account, lock: lock}
	if err := d.read(ctx, s.cfg, &s.srv.sizes); err != nil {
		s.srv.locks.giveBack(context.WithoutCancel(ctx), account, lock)
		return nil, err
	}
	return d, nil
}

func (d *maildrop) read(ctx context.Context, cfg *Config, sizes *sizes) error {
	if err := d.list(cfg); err != nil {
		return fmt.Errorf("read the maildrop: %w", err)
	}
	return sizes.complete(ctx, cfg.Store, d.mailbox, d.messages)
}

func (d *maildrop) list(cfg *Config) error {
	v := cfg.Store.View()
	defer v.Close()
	mb, err := v.MailboxByName(d.account, "INBOX")
	if err != nil {
		return err
	}
	d.mailbox = store.MailboxID(mb.GetId())
	d.messages = make([]message, 0, min(int(mb.GetMessages()), cfg.Limits.Messages))
	return v.Entries(d.account, d.mailbox, 1, func(uid store.UID, e *storepb.Entry) bool {
		d.messages = append(d.messages, message{email: store.EmailID(e.GetEmail()), size: e.GetRawBytes(), uid: uid})
		return len(d.messages) < cfg.Limits.Messages
	})
}

// total counts the messages that are not marked as deleted, and their octets.
func (d *maildrop) total() (count int, octets int64) {
	for i := range d.messages {
		if m := &d.messages[i]; !m.deleted {
			count++
			octets += m.size
		}
	}
	return count, octets
}

// marked are the UIDs of those that are to be deleted.
func (d *maildrop) marked() (set store.UIDSet) {
	for i := range d.messages {
		if d.messages[i].deleted {
			set.Add(d.messages[i].uid)
		}
	}
	return set
}
