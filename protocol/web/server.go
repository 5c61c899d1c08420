package web

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"sync/atomic"
	"time"

	"github.com/quorumail/quorumail/internal/drain"
	"github.com/quorumail/quorumail/protocol/membudget"
	"github.com/quorumail/quorumail/protocol/web/access"
	"github.com/quorumail/quorumail/protocol/web/imageproxy"
	"github.com/quorumail/quorumail/protocol/web/oidc"
	"github.com/quorumail/quorumail/store"
)

// Config says what a Server serves. All of it is required.
type Config struct {
	TLS *tls.Config
	// StrictTransport says whether browsers are told to use nothing but HTTPS with a host name (RFC 6797); nil: with none.
	StrictTransport func(host string) bool

	Page        http.Handler
	PageVersion string // sent with every answer, so that an open page sees when it is out of date
	JMAP        func(w http.ResponseWriter, r *http.Request, who access.Login, remote netip.Addr)
	Admin       func(w http.ResponseWriter, r *http.Request, v Visitor)
	Access      *access.Keeper
	Images      *imageproxy.Proxy
	Memory      *membudget.Budget // that fetched images draw on; nil: no bound

	// DAV serves CalDAV and CardDAV, and DAVLinks their secret URLs, which need no login. Both may be nil.
	DAV      func(w http.ResponseWriter, r *http.Request, who access.Login)
	DAVLinks http.HandlerFunc

	// Send serves the send API at SendPath. It may be nil.
	Send func(w http.ResponseWriter, r *http.Request, who access.Login, remote netip.Addr)

	// AllowedOrigins returns the origins, as browsers write them, whose pages may use JMAP with
	// Basic or Bearer authentication. Nil: none.
	AllowedOrigins func() []string

	// OIDC serves single sign-on. Nil: there is none.
	OIDC *oidc.Service

	// HelpContact returns whom users should ask when they cannot log in. Nil or "": the default text.
	HelpContact func() string

	// LoggedIn is told of each completed login of a browser. It must not block. Nil: nobody is.
	LoggedIn func(address string)

	// Serves tells whether the node can answer for the cluster now.
	Serves func() bool
	// WatchMemos signals each change to the memos of an account, among them its sessions, until stop is called.
	WatchMemos func(store.AccountID) (changed <-chan struct{}, stop func())

	MaxConnections int
	// PerAddress is how many connections one address may have without a login, and how many more for each account.
	PerAddress func() int

	Metrics *Metrics
	Logger  *slog.Logger
}

const (
	headerTime = 10 * time.Second // for the TLS handshake, and for a request's header
	idleTime   = 2 * time.Minute
	drainTime  = 5 * time.Second // for requests under way when the node stops
)

// Server serves one listener.
type Server struct {
	cfg      Config
	origins  http.CrossOriginProtection
	streams  streams
	cut      atomic.Int64
	activity drain.Requests
}

// New makes a Server.
func New(cfg Config) *Server {
	cfg.Logger = cfg.Logger.With("pkg", "web")
	return &Server{cfg: cfg, streams: streams{open: map[*stream]struct{}{}}}
}

func (s *Server) routes() http.Handler {
	mux := http.NewServeMux()
	mux.Handle("/", s.guard("page", s.cfg.Page.ServeHTTP))
	mux.Handle("POST /auth/login", s.api("auth", s.loginStep(s.byPassword)))
	mux.Handle("POST /auth/code", s.api("auth", s.loginStep(s.byCode)))
	mux.Handle("POST /auth/passkey/begin", s.api("auth", s.beginPasskey))
	mux.Handle("POST /auth/passkey/finish", s.api("auth", s.loginStep(s.byPasskey)))
	mux.Handle("POST /auth/password", s.api("auth", s.loginStep(s.byNewPassword)))
	mux.Handle("POST /auth/reset/request", s.api("auth", s.requestReset))
	mux.Handle("POST /auth/reset/open", s.api("auth", s.loginStep(s.byResetLink)))
	mux.Handle("POST /auth/help", s.api("auth", s.serveLoginHelp))
	mux.Handle("POST /auth/logout", s.api("auth", s.logOut))
	s.routeEnrolment(mux)
	mux.Handle("POST /proxy/image", s.api("image", s.serveImage))
	mux.Handle("/.well-known/jmap", s.api("jmap", s.serveJMAP))
	mux.Handle("/admin/v1/", s.api("admin", s.serveAdmin))
	mux.Handle("/scim/v2/", s.api("admin", s.serveAdmin))
	mux.Handle("/jmap/", s.api("jmap", s.serveJMAP))
	mux.Handle("/jmap/events", s.api("stream", s.serveStream))
	mux.Handle("/jmap/ws", s.api("stream", s.serveStream))
	s.routeSingleSignOn(mux)
	s.routeDAV(mux)
	s.routeSend(mux)
	return s.limitStrangers(withDeadlines(s.withCORS(mux)))
}

// Serve speaks TLS on the connections of l until ctx ends. Then streams end at once, and other requests get a few seconds.
func (s *Server) Serve(ctx context.Context, l net.Listener) error {
	return s.serve(ctx, l, func(server *http.Server, l net.Listener) error { return server.ServeTLS(l, "", "") })
}

func (s *Server) serve(ctx context.Context, l net.Listener, run func(*http.Server, net.Listener) error) error {
	base, cut := context.WithCancel(context.WithoutCancel(ctx))
	defer cut()
	requests := &inFlight{next: s.routes()}
	server := &http.Server{Handler: s.activity.Handler(requests, "/jmap/events", "/jmap/ws"), ConnState: s.activity.ConnState,
		TLSConfig: s.cfg.TLS.Clone(), DisableGeneralOptionsHandler: true,
		ReadHeaderTimeout: headerTime, IdleTimeout: idleTime, MaxHeaderBytes: 32 << 10,
		HTTP2:       &http.HTTP2Config{MaxConcurrentStreams: 100, MaxReadFrameSize: 64 << 10, SendPingTimeout: time.Minute, WriteByteTimeout: time.Minute},
		BaseContext: func(net.Listener) context.Context { return base }, ConnContext: withPlace,
		ErrorLog: slog.NewLogLogger(s.cfg.Logger.Handler(), slog.LevelDebug)} // mostly the failed handshakes of scanners
	served := make(chan error, 1)
	go func() { served <- run(server, s.limit(l)); close(served) }()
	var err error
	select {
	case <-ctx.Done():
	case err = <-served:
		err = fmt.Errorf("accept on %v: %w", l.Addr(), err)
	}
	s.streams.close()
	patience, cancel := context.WithTimeout(base, drainTime)
	defer cancel()
	if errors.Is(server.Shutdown(patience), context.DeadlineExceeded) {
		s.cut.Store(requests.count.Load())
		_ = server.Close() // it can only say that the listener is closed already
	}
	cut()
	requests.wait()
	<-served
	return err
}

// Drain waits for running requests and moves busy clients to another node. Call it after the port is
// closed, and before the context of Serve ends.
func (s *Server) Drain(ctx context.Context, l drain.Limits) { s.activity.Drain(ctx, l) }

// EndSessions has the streams of an account check their logins, because one of them may be good no longer; 0 stands for every account.
func (s *Server) EndSessions(account store.AccountID) { s.streams.doubt(account) }

// Cut is how many requests were still at work when Serve would wait no longer.
func (s *Server) Cut() int { return int(s.cut.Load()) }
