package pop3d

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net/netip"
	"runtime/debug"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/connection"
	"github.com/quorumail/quorumail/protocol/pop3"
	"github.com/quorumail/quorumail/store/bodywait"
)

// session is one client's dialogue. It belongs to one goroutine.
type session struct {
	srv    *Server
	cfg    *Config
	conn   *connection.Conn
	r      *pop3.Reader
	w      *pop3.Writer
	log    *slog.Logger
	remote netip.Addr
	began  time.Time

	draining context.Context // ends when the session has to end
	language string          // of what people read
	user     string          // that USER named
	drop     *maildrop       // nil: AUTHORIZATION state
	failed   int             // logins
	errors   int             // commands in a row that made no sense
	over     bool

	bodyWait bodywait.Budget // for RETR and TOP
}

func newSession(srv *Server, c *connection.Conn) *session {
	s := &session{srv: srv, cfg: &srv.cfg, conn: c, remote: c.Remote(), began: time.Now(), language: i18n.English}
	s.log = s.cfg.Logger.With("pkg", "pop3d", "remote", s.remote)
	c.MustLogIn(s.began.Add(s.cfg.Limits.NotAuthenticated))
	s.attach()
	return s
}

// attach makes a new reader and writer of the connection: at its begin and after STLS, when nothing that was read or written before may count any more.
func (s *session) attach() {
	s.w, s.r = pop3.NewWriter(s.conn), pop3.NewReader(s.conn)
	s.conn.BeforeRead = s.w.Flush
}

// run answers commands until the client or the server ends the session. What was marked as deleted is forgotten where that is not by QUIT (RFC 1939 §6).
func (s *session) run(ctx, draining context.Context) {
	s.draining = draining
	defer func() {
		if p := recover(); p != nil {
			s.cfg.Metrics.Panics.Inc()
			s.log.Error("session failed with a panic", "err", p, "stack", string(debug.Stack()))
		}
		if s.drop != nil && s.drop.lock != 0 {
			s.srv.locks.giveBack(context.WithoutCancel(ctx), s.drop.account, s.drop.lock)
		}
	}()
	if !s.conn.Carried().Greeted() {
		s.w.OK(s.cfg.Hostname + " Quorumail POP3 ready") // without "<…>", which would offer APOP (RFC 1939 §7)
	}
	for !s.over && s.w.Err() == nil {
		if s.r.Buffered() == 0 && (s.drop == nil || s.drop.deleted == 0) { // only QUIT commits deletions
			s.conn.MarkIdle()
		}
		if draining.Err() != nil {
			s.farewell()
			break
		}
		if s.r.Buffered() == 0 {
			s.conn.Between(s.w.Flush)
		}
		s.conn.Await(s.commandDeadline())
		line, err := s.r.ReadLine()
		if err != nil {
			s.readFailed(err)
			break
		}
		s.conn.Begun()
		s.execute(ctx, pop3.ParseCommand(line))
	}
	if err := s.w.Flush(); err != nil {
		s.log.Debug("session ended", "err", err)
	}
}

func (s *session) commandDeadline() time.Time {
	if s.drop == nil {
		return s.began.Add(s.cfg.Limits.NotAuthenticated)
	}
	return time.Now().Add(s.cfg.Limits.Idle)
}

// farewell is what a client hears whose session the server ends.
func (s *session) farewell() {
	s.over = true
	if errors.Is(context.Cause(s.draining), connection.ErrRevoked) {
		s.refuse(pop3.CodeAuth, i18n.New("pop3.revoked", "Your password or account was changed, log in again"))
		return
	}
	s.refuse(pop3.CodeSysTemp, i18n.New("pop3.shutting-down", "Server is shutting down, nothing was deleted; try again"))
}

// readFailed ends a session that cannot go on. RFC 1939 §3: who was silent for too long hears nothing.
func (s *session) readFailed(err error) {
	s.over = true
	switch {
	case errors.Is(err, pop3.ErrLineTooLong):
		s.refuse("", i18n.New("pop3.line-too-long", "Line too long"))
	case errors.Is(err, connection.ErrDraining):
		s.farewell()
	case !errors.Is(err, io.EOF):
		s.log.Debug("session ended", "err", err)
	}
}

// ok writes a positive reply in the session's language.
func (s *session) ok(m i18n.Message) { s.w.OK(m.In(s.language)) }

// refuse writes a negative reply in the session's language.
func (s *session) refuse(code pop3.Code, m i18n.Message) {
	s.w.Refuse(code, m.In(s.language))
}
