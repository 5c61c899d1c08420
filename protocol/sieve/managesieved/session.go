package managesieved

import (
	"bufio"
	"context"
	"errors"
	"log/slog"
	"os"
	"runtime/debug"
	"time"

	"github.com/quorumail/quorumail/protocol/connection"
	"github.com/quorumail/quorumail/protocol/membudget"
	"github.com/quorumail/quorumail/protocol/sieve/scripts"
)

// session is one client's dialogue. It belongs to one goroutine.
type session struct {
	*Server
	conn     *connection.Conn
	r        *bufio.Reader
	w        *bufio.Writer
	log      *slog.Logger
	draining context.Context // ends when the session has to end

	owner        Identity // zero before the login
	failedLogins int
	misuses      int // in a row
	over         bool
}

func (srv *Server) runSession(ctx, draining context.Context, c *connection.Conn) {
	s := &session{Server: srv, conn: c, r: bufio.NewReaderSize(c, maxLineBytes), w: bufio.NewWriter(c), draining: draining,
		log: srv.cfg.Logger.With("pkg", "managesieved", "remote", c.Remote())}
	defer func() {
		if p := recover(); p != nil {
			s.cfg.Metrics.Panics.Inc()
			s.log.Error("session failed with a panic", "err", p, "stack", string(debug.Stack()))
		}
	}()
	c.MustLogIn(time.Now().Add(loginWithin))
	s.respond(s.capability(ctx, nil)) // RFC 5804 §1.7
	for !s.over {
		if s.r.Buffered() == 0 {
			c.Between(s.w.Flush)
			c.MarkIdle()
		}
		s.serveNext(ctx)
	}
}

// serveNext answers one request. After the login it has a lease on the memory budget.
func (s *session) serveNext(ctx context.Context) {
	var lease *membudget.Lease
	if s.loggedIn() {
		ctx, lease = s.cfg.Memory.Lease(ctx, s.owner.Account)
		defer lease.Release()
	}
	s.conn.OnWait = lease.AwaitClient
	if words, err := s.read(lease); err != nil {
		s.respond(s.outcome(err))
	} else if len(words) > 0 { // some clients send one line end too many behind a literal
		s.respond(s.execute(ctx, words))
	}
}

// read waits for a request. Its error is a *response.
func (s *session) read(lease *membudget.Lease) ([]word, error) {
	limit := maxLineBytes
	if s.loggedIn() {
		limit = scripts.MaxScriptBytes
	}
	s.conn.Await(time.Now().Add(maxIdle))
	words, err := readRequest(s.r, limit, lease)
	_, refused := errors.AsType[*response](err)
	switch {
	// This is asked after reading: a thief must not keep a script half sent, and finish it when the password has been changed.
	case errors.Is(context.Cause(s.draining), connection.ErrRevoked):
		return nil, bye("", "Your password or account was changed, log in again")
	case s.draining.Err() != nil:
		return nil, bye(tryLater, "Server is shutting down, try again")
	case err == nil || refused:
		return words, err
	case errors.Is(err, os.ErrDeadlineExceeded):
		return nil, bye("", "Idle for too long")
	}
	s.log.Debug("session ended", "err", err)
	return nil, bye("", "The connection has ended")
}

// line writes a line of an answer. The writer keeps its error for flush.
func (s *session) line(text string) { _, _ = s.w.WriteString(text + "\r\n") }

func (s *session) flush() {
	if err := s.w.Flush(); err != nil {
		s.over = true
	}
}

func (s *session) respond(r *response) {
	if !r.misuse {
		s.misuses = 0
	} else if s.misuses++; s.misuses >= maxMisuses {
		r = bye("", "Too many invalid commands")
	}
	s.over = s.over || r.status == "BYE"
	s.line(r.wire())
	s.flush()
}

// loggedIn guards all scripts: account 0 would be the site's.
func (s *session) loggedIn() bool { return s.owner.Account != 0 }
