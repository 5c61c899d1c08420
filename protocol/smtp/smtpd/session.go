package smtpd

import (
	"fmt"

	gosmtp "github.com/emersion/go-smtp"

	"github.com/quorumail/quorumail/protocol/smtp"
)

// session is what a client has said since its greeting. go-smtp calls it from one goroutine at a time.
type session struct {
	intake
	w      *wire
	conn   *gosmtp.Conn
	failed int  // logins that were denied
	plus   bool // the client was offered SCRAM-SHA-256-PLUS

}

func (s *Server) newSession(c *gosmtp.Conn) (gosmtp.Session, error) {
	side, ok := c.Conn().(*side)
	if !ok {
		return nil, fmt.Errorf("smtpd: a connection of type %T", c.Conn())
	}
	side.session = &session{intake: intake{peer: &side.wire.peer, srv: s, helo: c.Hostname()}, w: side.wire, conn: c}
	return side.session, nil
}

// Reset implements go-smtp's Session: RSET, the end of a transaction, or a further EHLO, which may have another name.
func (s *session) Reset() { s.mail, s.w.binaryMail, s.helo = nil, false, s.conn.Hostname() }

// Logout implements go-smtp's Session.
func (s *session) Logout() error { s.mail = nil; return nil }

// Mail implements go-smtp's Session: MAIL. The sender is what the wire read, not what the library made of it.
func (s *session) Mail(_ string, opts *gosmtp.MailOptions) error {
	if s.w.mailed && !s.w.nextTurn() {
		return s.refuse(reply(421, 4, 3, 2, s.srv.overloaded()))
	}
	s.w.mailed = true
	s.counts = s.srv.cfg.counts()
	t := newTransaction(smtp.NewQueueID(s.srv.cfg.Now()), opts)
	t.binary = s.w.binary
	if err := s.sender(t, s.w.path); err != nil {
		return s.refuse(err)
	}
	s.mail, s.w.binaryMail = t, t.binary
	s.w.instead("250 2.1.0 Sender ok")
	return nil
}

// refuse is the reply to an error of MAIL or RCPT. A 421 ends the connection (RFC 5321 §3.8).
func (s *session) refuse(err error) error {
	answer := replyTo(err)
	if answer.Code == 421 {
		s.w.endAfterReply()
	}
	return answer
}
