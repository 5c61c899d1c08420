package smtpd

import (
	"context"
	"crypto/tls"
	"errors"
	"log/slog"
	"net"
	"sync"
	"sync/atomic"
	"time"

	gosmtp "github.com/emersion/go-smtp"

	"github.com/quorumail/quorumail/internal/drain"
	"github.com/quorumail/quorumail/internal/ratelimit"
	"github.com/quorumail/quorumail/protocol/sasl"
	"github.com/quorumail/quorumail/store"
)

// Server answers SMTP clients in one mode. Make it with New.
type Server struct {
	cfg      Config
	cut      atomic.Int64
	activity drain.Group
	throttle *throttle

	mu     sync.Mutex
	wires  map[*wire]struct{}
	secure *feed // of the Serve that runs
	plain  *feed

	places *sasl.Places[store.AccountID]
	logins sasl.Logins[*wire, store.AccountID]
}

// New checks the configuration and makes a server.
func New(cfg Config) (*Server, error) {
	if err := cfg.validate(); err != nil {
		return nil, err
	}
	cfg.fill()
	return &Server{cfg: cfg, throttle: newThrottle(), wires: map[*wire]struct{}{}, places: sasl.NewPlaces[store.AccountID]()}, nil
}

// Serve accepts connections on l until ctx ends; then it closes l, lets open transactions end (Limits.Drain), tells clients 421 between
// commands, and returns nil when every connection is closed. It is called once. When accepting fails for good, it drains likewise and
// returns that error.
func (s *Server) Serve(ctx context.Context, l net.Listener) error {
	base := context.WithoutCancel(ctx)
	plain := s.library(s.cfg.TLS, s.cfg.AllowPlainAuth)
	secure := s.library(nil, true)
	secure.EnableREQUIRETLS = true // RFC 8689 §2: only under TLS
	s.mu.Lock()
	if s.plain != nil {
		s.mu.Unlock()
		return store.Errorf(store.ErrInvalid, "smtpd: Serve was called twice")
	}
	s.plain, s.secure = newFeed(l.Addr()), newFeed(l.Addr())
	s.mu.Unlock()

	var libraries, greeters sync.WaitGroup
	libraries.Go(func() { _ = plain.Serve(s.plain) })   // ends with the feed, which has no other error
	libraries.Go(func() { _ = secure.Serve(s.secure) }) // likewise

	err := ratelimit.Accept(ctx, l, s.cfg.Logger.With("pkg", "smtpd"), func(conn net.Conn) {
		w := newWire(s, base, conn)
		if reason := s.admit(w); reason != "" {
			s.refuse(w, reason)
			return
		}
		greeters.Go(func() { s.greet(w) })
	})
	s.endAll(&greeters)
	grace, cancel := context.WithTimeout(base, s.cfg.Limits.Drain)
	defer cancel()
	err = errors.Join(err, plain.Shutdown(grace), secure.Shutdown(grace))
	libraries.Wait()
	return err
}

// library makes one of the two go-smtp servers. Deadlines, sizes of lines and numbers of recipients are kept by the wire and the session.
func (s *Server) library(offer *tls.Config, auth bool) *gosmtp.Server {
	srv := gosmtp.NewServer(gosmtp.BackendFunc(s.newSession))
	srv.Domain = s.cfg.Hostname
	srv.LMTP = s.cfg.Mode == LMTP
	srv.MaxLineLength = maxCommandBytes + 1
	srv.EnableSMTPUTF8 = true
	srv.EnableDSN = true
	srv.EnableBINARYMIME = true
	srv.TLSConfig = offer
	srv.AllowInsecureAuth = auth
	srv.ErrorLog = slog.NewLogLogger(s.cfg.Logger.With("pkg", "smtpd").Handler(), slog.LevelWarn)
	return srv
}

// admit counts the connection, or says which limit it meets.
func (s *Server) admit(w *wire) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.wires) >= w.counts.Connections {
		return "connections"
	}
	if w.place = s.places.Enter(w.remote, w.counts.ConnectionsPerAddress); w.place == nil {
		return "address"
	}
	s.wires[w] = struct{}{}
	end := func() { w.sayGoodbye(s.shuttingDown()) }
	w.activity = s.activity.Add(end, func() { end(); w.expire() })
	s.cfg.Metrics.Connections.WithLabelValues(s.cfg.Mode.String()).Inc()
	return ""
}

// forget is the end of an admitted connection.
func (s *Server) forget(w *wire) {
	s.logins.Forget(w)
	w.endTurn()
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, ok := s.wires[w]; !ok {
		return
	}
	delete(s.wires, w)
	w.activity.Remove()
	w.place.Leave()
	s.cfg.Metrics.Connections.WithLabelValues(s.cfg.Mode.String()).Dec()
}

// refuse closes a connection that was not admitted. What it says fits any socket buffer, so that it does not block the accepting loop; a
// TLS client hears nothing.
func (s *Server) refuse(w *wire, reason string) {
	s.cfg.Metrics.Refused.WithLabelValues(s.cfg.Mode.String(), reason).Inc()
	w.log.Info("connection refused", "remote", w.remote, "reason", reason)
	busy := "421 4.7.0 " + s.cfg.Hostname + " Too many connections, try again later"
	if !s.implicitTLS(w.conn) || w.carried.TLS() != nil {
		w.say(busy)
	} else {
		w.observe(busy)
	}
	_ = w.close()
}

func (s *Server) implicitTLS(conn net.Conn) bool {
	_, wrapped := conn.(*tls.Conn)
	return wrapped || s.cfg.Mode == Submissions && s.cfg.TLS != nil
}

// greet brings a connection to the library that shall serve it, or says why it is not served.
func (s *Server) greet(w *wire) {
	side := &side{wire: w}
	w.current = side
	w.trusted = w.carried == nil && s.trusts(w.remote) // a front end could name any address
	w.skip = w.carried.Greeted()
	to := s.plain
	if s.implicitTLS(w.conn) {
		if err := w.handshake(); err != nil {
			w.log.Info("TLS handshake failed", "remote", w.remote, "err", err)
			w.abort()
			_ = w.close()
			return
		}
		to = s.secure
	}
	// A full disk is answered at MAIL: what the client asks besides can be answered.
	if err := s.cfg.Store.Ready(); err != nil && !errors.Is(err, store.ErrNoSpace) {
		w.log.Info("connection refused", "remote", w.remote, "reason", "not ready", "err", err)
		s.turnAway(w, "not ready", s.cfg.Hostname+" Temporarily not accepting mail, try again later")
		return
	}
	if s.early(w) {
		return
	}
	if !w.nextTurn() {
		s.turnAway(w, "overloaded", s.overloaded())
		return
	}
	if !to.put(side) {
		w.say(s.shuttingDown())
		_ = w.close()
	}
}

// turnAway answers 421 instead of the greeting, and closes the connection.
func (s *Server) turnAway(w *wire, reason, text string) {
	s.cfg.Metrics.Refused.WithLabelValues(s.cfg.Mode.String(), reason).Inc()
	w.say("421 4.3.2 " + text)
	_ = w.close()
}

// feedSecure hands a connection over after STARTTLS; false: the server ends.
func (s *Server) feedSecure(c net.Conn) bool { return s.secure.put(c) }

// Drain lets transactions finish and ends connections as they become idle. Call it after the port is
// closed, and before the context of Serve ends.
func (s *Server) Drain(ctx context.Context, l drain.Limits) {
	s.cut.Add(int64(s.activity.Drain(ctx, l)))
}

func (s *Server) shuttingDown() string {
	return "421 4.3.2 " + s.cfg.Hostname + " Shutting down, try again"
}

// endAll ends every connection: between commands; when the time is over, also one whose client is in the middle of a command or a body, which
// is told 421 (RFC 5321 §3.8). Who waits for the store then, and not for the client, has the same time once more before the connection is cut.
func (s *Server) endAll(greeters *sync.WaitGroup) {
	deadline := time.NewTimer(s.cfg.Limits.Drain)
	defer deadline.Stop()
	s.throttle.stopping.Store(true)
	s.plain.stop() // s.secure stays: a connection may be on its way there
	tick := time.NewTicker(10 * time.Millisecond)
	defer tick.Stop()
	for expired := 0; ; {
		open := s.open()
		if len(open) == 0 {
			break
		}
		for _, w := range open {
			w.sayGoodbye(s.shuttingDown())
			switch expired {
			case 1:
				w.expire()
			case 2:
				w.abort()
			}
		}
		select {
		case <-deadline.C:
			expired++
			s.cut.CompareAndSwap(0, int64(len(open)))
			deadline.Reset(s.cfg.Limits.Drain)
			s.cfg.Logger.Warn("connections failed to finish before the shutdown timeout, closing them", "pkg", "smtpd", "mode", s.cfg.Mode.String(), "connections", len(open), "cut", expired > 1)
		case <-tick.C:
		}
	}
	greeters.Wait()
	s.secure.stop()
}

// Cut is how many connections were still at work when Serve would wait no longer.
func (s *Server) Cut() int { return int(s.cut.Load()) }

func (s *Server) open() []*wire {
	s.mu.Lock()
	defer s.mu.Unlock()
	list := make([]*wire, 0, len(s.wires))
	for w := range s.wires {
		list = append(list, w)
	}
	return list
}

// feed is a listener whose connections are put into it.
type feed struct {
	addr  net.Addr
	conns chan net.Conn
	once  sync.Once
	done  chan struct{}
}

func newFeed(addr net.Addr) *feed {
	return &feed{addr: addr, conns: make(chan net.Conn), done: make(chan struct{})}
}

// put hands a connection to whoever accepts; false: the feed is closed, and the caller keeps the connection.
func (f *feed) put(c net.Conn) bool {
	select {
	case f.conns <- c:
		return true
	case <-f.done:
		return false
	}
}

// stop closes the feed.
func (f *feed) stop() { f.once.Do(func() { close(f.done) }) }

// Accept implements net.Listener.
func (f *feed) Accept() (net.Conn, error) {
	select {
	case c := <-f.conns:
		return c, nil
	case <-f.done:
		return nil, net.ErrClosed
	}
}

// Close implements net.Listener.
func (f *feed) Close() error { f.stop(); return nil }

// Addr implements net.Listener.
func (f *feed) Addr() net.Addr { return f.addr }
