package imapd

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net/netip"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/quorumail/quorumail/internal/plaintext"
	"github.com/quorumail/quorumail/internal/ratelimit"
	"github.com/quorumail/quorumail/protocol/connection"
	"github.com/quorumail/quorumail/protocol/imap"
	"github.com/quorumail/quorumail/protocol/membudget"
	"github.com/quorumail/quorumail/store"
)

// session is one client's dialogue. It belongs to one goroutine.
type session struct {
	cfg    *Config
	conn   *connection.Conn
	r      *imap.Reader
	w      *imap.Writer
	log    *slog.Logger
	remote netip.Addr
	began  time.Time
	counts Counts

	recents   *recents                              // the server's
	searchers *semaphore.Weighted                   // the server's
	listers   *ratelimit.Semaphore[store.AccountID] // the server's

	bodies Store // cfg.Store for reading messages: see boundedWait

	lease atomic.Pointer[membudget.Lease] // of the command in progress; nil: none
	kept  atomic.Pointer[membudget.Lease] // see stateLease

	draining  context.Context // ends when the server stops
	user      *Identity       // nil: not authenticated
	loginName string          // as the client wrote it in its last login attempt
	sel       *selected       // nil: no mailbox is selected
	flags     []imap.Flag     // room for those of one message
	enabled   enabled

	strange int        // commands so far, which count until the client has logged in
	notify  *notifier  // nil: NOTIFY was not used
	writing sync.Mutex // held by who writes while another goroutine reads a command

	plus       bool // SCRAM-SHA-256-PLUS was offered
	compressed bool // RFC 4978
	failed     int  // logins
	errors     int  // BAD answers in a row
	over       bool
	writes     commandWrites // of the command in progress

	credentials string // those of the login, for a bookmark
	idleTag     string // of the IDLE that the client is in
	ahead       bool   // it had sent more when that began
}

func newSession(srv *Server, c *connection.Conn) *session {
	cfg := &srv.cfg
	s := &session{cfg: cfg, conn: c, remote: c.Remote(), began: time.Now(), counts: cfg.counts(), recents: &srv.recents, listers: srv.listers, searchers: srv.searchers}
	s.bodies = &boundedWait{Store: cfg.Store}
	s.log = cfg.Logger.With("pkg", "imapd", "remote", s.remote)
	c.WriteWithin, c.OnWait = s.counts.Write, s.awaitClient
	c.MustLogIn(s.began.Add(cfg.Limits.NotAuthenticated))
	s.attach()
	return s
}

// strangerBytes bounds what a client can make the server hold before it has logged in: the text of a command, and its literals. RFC 2971 §3.3 lets ID have
// "30 field-value pairs" of 30 and 1024 octets.
const strangerBytes = 30*(30+1024+7) + 1024

// attach makes a new reader and writer of the connection: at its begin and after STARTTLS, when nothing that was read or written
// before may count any more.
func (s *session) attach() { s.use(s.conn, s.conn) }

// use makes the reader and writer from what stands between them and the connection.
func (s *session) use(from io.Reader, to io.Writer) {
	s.w = imap.NewWriter(to)
	s.r = imap.NewReader(from, imap.ReaderConfig{Limits: s.readerLimits(), Continue: s.continueLiteral})
	s.r.SetUTF8(s.enabled.utf8 || s.enabled.rev2)
	s.w.SetUTF8(s.enabled.utf8 || s.enabled.rev2)
	if s.enabled.utf8 {
		s.r.RefuseCharset()
	}
	s.conn.BeforeRead = s.w.Flush
}

// readerLimits are what a command may be long, by what is known of the client.
func (s *session) readerLimits() imap.Limits {
	c := s.counts
	l := imap.Limits{LineBytes: c.LineBytes, LiteralBytes: c.LiteralBytes, AppendBytes: s.counts.MessageBytes, Depth: c.Depth, SearchDepth: c.SearchDepth, SetRanges: c.SetRanges}
	if s.user == nil {
		l.LineBytes, l.LiteralBytes, l.AppendBytes = min(l.LineBytes, strangerBytes), min(l.LiteralBytes, strangerBytes), strangerBytes
	}
	return l
}

func (s *session) continueLiteral() error {
	s.writing.Lock()
	defer s.writing.Unlock()
	s.w.Continue("Ready for literal data")
	return s.w.Flush()
}

// run answers commands until the client or the server ends the session.
func (s *session) run(ctx, draining context.Context) {
	s.draining = draining
	defer s.endNotify()
	defer func() { s.kept.Load().Release() }()
	defer func() {
		if p := recover(); p != nil {
			s.cfg.Metrics.Panics.Inc()
			s.log.Error("session failed with a panic", "err", p, "stack", string(debug.Stack()))
		}
	}()
	if state := s.conn.Carried().State(); state != nil {
		s.resume(ctx, state)
	} else if !s.conn.Carried().Greeted() {
		s.w.Status("", imap.StatusOK, imap.CodeCapability(s.capabilities()), s.cfg.Hostname+" Quorumail IMAP ready")
	}
	for !s.over && s.w.Err() == nil && s.between() == nil {
		if s.r.Buffered() == 0 {
			s.conn.MarkIdle()
		}
		if draining.Err() != nil {
			s.bye(s.farewell())
			break
		}
		s.conn.Await(s.commandDeadline())
		cmd, err := s.next(ctx)
		if err != nil {
			s.readError(err)
			continue
		}
		s.conn.Begun()
		if s.strange++; s.user == nil && s.strange > s.counts.CommandsBeforeLogin {
			s.bye("", "Too many commands before login")
			break
		}
		s.execute(ctx, cmd)
	}
	if err := s.w.Flush(); err != nil {
		s.log.Debug("session ended", "err", err)
	}
}

func (s *session) commandDeadline() time.Time {
	if s.user == nil {
		return s.began.Add(s.cfg.Limits.NotAuthenticated)
	}
	return time.Now().Add(s.counts.Idle)
}

// farewell is what a client hears whose session the server ends.
func (s *session) farewell() (imap.Code, string) {
	if errors.Is(context.Cause(s.draining), connection.ErrRevoked) {
		return "", "Your password or account was changed, log in again"
	}
	return imap.CodeUnavailable, "Server is shutting down"
}

// bye tells the client that the session ends, and ends it. If only this node cannot go on, the client of a front end goes on at another, and hears nothing.
func (s *session) bye(code imap.Code, text string) {
	s.over = true
	if code == imap.CodeUnavailable && s.w.Buffered() == 0 && s.conn.Carried().Leave() {
		return
	}
	s.w.Status("", imap.StatusBYE, code, text)
}

// readError answers what the client sent instead of a command.
func (s *session) readError(err error) {
	var syntax *imap.SyntaxError
	var refused *imap.RefusedError
	var fatal *imap.FatalError
	var end *byeError
	var timeout interface{ Timeout() bool }
	switch {
	case errors.As(err, &syntax):
		s.bad(syntax.Tag, syntax.Code, syntax.Text)
	case errors.As(err, &refused):
		s.w.Status(refused.Tag, imap.StatusNO, refused.Code, refused.Text)
	case errors.As(err, &fatal):
		s.bye("", plaintext.UpperFirst(fatal.Text))
	case errors.As(err, &end): // news could not be told
		s.bye(end.code, end.text)
	case errors.Is(err, connection.ErrDraining):
		s.bye(s.farewell())
	case errors.As(err, &timeout) && timeout.Timeout():
		s.bye("", "Idle for too long") // RFC 9051 §5.4
	default:
		s.over = true // the client is gone
	}
}

// bad answers BAD, and ends a session that sends nothing else.
func (s *session) bad(tag string, code imap.Code, text string) {
	s.w.Status(tag, imap.StatusBAD, code, text)
	if s.errors++; s.errors >= s.cfg.Limits.Errors {
		s.bye("", "Too many invalid commands")
	}
}
