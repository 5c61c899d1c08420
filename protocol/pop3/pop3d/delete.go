package pop3d

import (
	"context"
	"errors"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/pop3"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// dele: RFC 1939 §5, DELE. The message is marked, and deleted by QUIT.
func (s *session) dele(_ context.Context, cmd pop3.Command) error {
	n, m, err := s.find(cmd)
	switch {
	case err != nil:
		return err
	case s.drop.deleted >= s.cfg.Limits.Deletions:
		return no("", i18n.New("pop3.too-many-deletions", "At most %d messages can be deleted at a time: QUIT, and log in again", s.cfg.Limits.Deletions))
	}
	m.deleted = true
	s.drop.deleted++
	s.ok(i18n.New("pop3.marked-deleted", "Message %d is marked as deleted", n))
	return nil
}

// rset: RFC 1939 §5, RSET.
func (s *session) rset(context.Context, pop3.Command) error {
	for i := range s.drop.messages {
		s.drop.messages[i].deleted = false
	}
	s.drop.deleted = 0
	count, octets := s.drop.total()
	s.ok(i18n.New("pop3.summary", "%d messages, %d octets", count, octets))
	return nil
}

// quit: RFC 1939 §6, QUIT. The maildrop is unlocked before the reply, so that the client can come back at once.
func (s *session) quit(ctx context.Context, _ pop3.Command) error {
	s.over = true
	switch d := s.drop; {
	case d == nil:
	case d.deleted > 0:
		if err := s.update(ctx, d); errors.Is(err, store.ErrUnknownOutcome) {
			// -ERR would say that messages are left (RFC 1939 §6).
			s.log.Info("closed the connection, because the outcome of QUIT is unknown", "account", s.srv.locks.address(d.account), "err", err)
			return errEnded
		} else if err != nil {
			return err
		}
		s.ok(i18n.New("pop3.deleted", "%d messages deleted", d.deleted))
		return nil
	default:
		s.srv.locks.giveBack(ctx, d.account, d.lock)
		d.lock = 0
	}
	s.ok(i18n.New("pop3.goodbye", "Goodbye"))
	return nil
}

// update deletes what is marked, and ends the lock, in one command. After an error the end of the session gives the lock back.
func (s *session) update(ctx context.Context, d *maildrop) error {
	ctx, cancel := context.WithTimeout(ctx, s.cfg.Limits.Propose)
	defer cancel()
	_, err := s.cfg.Store.Propose(ctx, func(c *storepb.Command) {
		c.Op = &storepb.Command_Expunge{Expunge: &storepb.Expunge{Account: uint64(d.account), Mailbox: uint64(d.mailbox), Uids: store.PackUIDs(d.marked()), MaildropLock: d.lock}}
	})
	if err != nil {
		return unknown("delete messages", err)
	}
	s.srv.locks.forget(d.lock)
	d.lock = 0
	s.cfg.Metrics.Deleted.Add(float64(d.deleted))
	s.log.Info("deleted messages", "account", s.srv.locks.address(d.account), "messages", d.deleted)
	return nil
}
