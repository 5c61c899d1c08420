package smtpd

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"log/slog"
	"net/netip"
	"strconv"

	"github.com/quorumail/quorumail/internal/plaintext"
	"github.com/quorumail/quorumail/internal/ratelimit"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store"
)

// intake takes one client's messages: sender, recipients, content. It knows no connection, so a session and Server.Submit both go through it.
type intake struct {
	*peer
	srv    *Server
	helo   string // as the last EHLO or HELO has it
	who    Identity
	authed bool

	mail *transaction // nil: none under way

	rateAccount store.AccountID // see Request.RateAccount
	isCounted   bool            // see Request.Counted
	isTrial     bool            // see Server.Screen
}

// peer is what is known of a client by the way it came.
type peer struct {
	base      context.Context // the server's without its cancellation, or a Request's; the library's interfaces carry no context
	log       *slog.Logger
	remote    netip.Addr
	tls       *tls.ConnectionState
	trusted   bool   // a client of a trusted network
	counts    Counts // that hold for it now
	plainHelo bool   // it said HELO, not EHLO
	pathASCII bool   // its last MAIL or RCPT was written without UTF-8
}

// lookup is the context of a question to Auth or Resolver.
func (s *intake) lookup() (context.Context, context.CancelFunc) {
	return context.WithTimeout(s.base, s.srv.cfg.Limits.Lookup)
}

// ready refuses when the node takes no mail: at once and for good, so that the client turns to another node (RFC 5321 §3.8).
func (s *intake) ready() error {
	err := s.srv.cfg.Store.Ready()
	switch {
	case err == nil, s.isTrial: // a trial stores nothing, and a low disk still allows a cancellation
		return nil
	case errors.Is(err, store.ErrNoSpace):
		return replyTo(err)
	}
	return reply(421, 4, 3, 2, s.srv.cfg.Hostname+" Temporarily not accepting mail, closing connection")
}

func (s *intake) sender(t *transaction, path smtp.Address) error {
	switch {
	case s.mail != nil:
		return reply(503, 5, 5, 1, "Mail transaction already in progress") // RFC 5321 §4.1.1.2
	case s.srv.cfg.Mode.submits() && !s.authed:
		return reply(530, 5, 7, 0, "Authentication required") // RFC 4954 §6
	}
	if t.size > s.counts.MessageBytes {
		return store.ErrTooLarge // RFC 1870 §6.1
	}
	if len(t.envid) > maxEnvidBytes {
		return reply(501, 5, 5, 4, "ENVID is too long")
	}
	if err := s.ready(); err != nil {
		return err
	}
	if s.isProbe(path) {
		return s.probeSender(t, path)
	}
	if rate := s.srv.cfg.AddressRate; rate != nil && s.stranger() && !rate.Room(s.client(), 1) {
		return errRate
	}
	if path.IsNull() {
		return nil
	}
	if err := s.plain(t.utf8); err != nil {
		return err
	}
	if path.Domain == "" {
		return reply(501, 5, 1, 7, "Sender address must have a domain")
	}
	t.from = path
	if s.authed {
		_, err := s.speaksFor(t.from, "MAIL FROM")
		return err
	}
	return nil
}

// stranger is whether nobody vouches for this client.
func (s *intake) stranger() bool { return (s.srv.cfg.Mode == MX || s.isLocal()) && !s.trusted }

// isLocal reports whether the client is a LocalUser.
func (s *intake) isLocal() bool { return s.srv.cfg.Mode == Sendmail }

// client is what a stranger's messages are counted by.
func (s *intake) client() string { return ratelimit.Network(s.remote).String() }

// account is what a user's recipients are counted by.
func (s *intake) account() string {
	if s.isLocal() {
		return "local " + s.helo
	}
	return strconv.FormatUint(uint64(cmp.Or(s.rateAccount, s.who.Account)), 10)
}

// charge counts the message, or refuses it: its sender has sent too much lately.
func (s *intake) charge(t *transaction) error {
	cfg := &s.srv.cfg
	switch {
	case s.isCounted:
	case (s.authed || s.isLocal()) && cfg.AccountRate != nil && !cfg.AccountRate.Take(s.account(), len(t.recipients)):
		return errRate
	case s.stranger() && cfg.AddressRate != nil && !cfg.AddressRate.Take(s.client(), 1):
		return errRate
	}
	return nil
}

// plain refuses a path that was written in UTF-8 without SMTPUTF8 (RFC 6531 §3.5).
func (s *intake) plain(utf8 bool) error {
	if !utf8 && !s.pathASCII {
		return reply(553, 5, 6, 7, "Non-ASCII addresses require SMTPUTF8")
	}
	return nil
}

// owns refuses a sender that is not the user's own.
func (s *intake) owns(a smtp.Address, what string) error {
	ctx, cancel := s.lookup()
	defer cancel()
	switch ok, err := s.srv.cfg.Auth.MaySendAs(ctx, s.who.Account, a); {
	case err != nil:
		return replyTo(err)
	case !ok:
		return reply(553, 5, 7, 1, what+" names "+asciiPath(a.Wire(false))+", and "+asciiPath(s.who.Address)+" is not allowed to send as that address")
	}
	return nil
}

func (s *intake) queueID() string {
	if t := s.mail; t != nil {
		return t.queueID
	}
	return ""
}

// maxReplyText leaves room in a reply of 512 bytes (RFC 5321 §4.5.3.1.5) for what stands around it.
const maxReplyText = 450

// oneLine makes text fit for a reply.
func oneLine(s string) string {
	s = plaintext.ToPrintableASCII(s)
	return s[:min(len(s), maxReplyText)]
}
