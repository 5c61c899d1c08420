package frontend

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httputil"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorumail/quorumail/protocol/carry"
	"github.com/quorumail/quorumail/protocol/web"
)

const (
	headerTime = 10 * time.Second
	// idleTime is shorter than a store node's, which so never closes a connection under a request.
	idleTime = 90 * time.Second
	// maxRequests bounds what one connection of a client has under way; each request takes a connection to a store node.
	maxRequests = 16
	// eventsPath is where JMAP's event streams are. They have no end, and all tabs of a browser share a connection: they must not take the places of requests.
	eventsPath = "/jmap/events"
)

// visitor is one connection of a browser. Its requests share connections to store nodes with nobody else, for these stand for its address and its TLS.
type visitor struct {
	conn net.Conn

	once      sync.Once
	transport *http.Transport
	events    *http.Transport
}

type visitorKey struct{}

// serveWeb speaks HTTP itself, so that only whole and proper requests get inside, and each goes to a node that lives.
func (f *FrontEnd) serveWeb(ctx context.Context, name string, l net.Listener) error {
	base, cut := context.WithCancel(context.WithoutCancel(ctx))
	defer cut()
	var visitors sync.Map // by their connections
	debug := slog.NewLogLogger(f.log.Handler(), slog.LevelDebug)
	server := &http.Server{Handler: f.requests.Handler(f.webHandler(name), eventsPath, "/jmap/ws"),
		DisableGeneralOptionsHandler: true, ReadHeaderTimeout: headerTime, IdleTimeout: idleTime, MaxHeaderBytes: 32 << 10,
		HTTP2:    &http.HTTP2Config{MaxConcurrentStreams: 100, MaxReadFrameSize: 64 << 10, SendPingTimeout: time.Minute, WriteByteTimeout: time.Minute},
		ErrorLog: debug, BaseContext: func(net.Listener) context.Context { return base },
		ConnContext: func(ctx context.Context, c net.Conn) context.Context {
			v := &visitor{conn: c}
			visitors.Store(c, v)
			return context.WithValue(ctx, visitorKey{}, v)
		},
		ConnState: func(c net.Conn, state http.ConnState) {
			f.requests.ConnState(c, state)
			if state == http.StateClosed || state == http.StateHijacked {
				if v, ok := visitors.LoadAndDelete(c); ok {
					v.(*visitor).leave()
				}
			}
		}}
	var err error
	if name == "https" {
		server.TLSConfig = f.tlsConfig()
		server.TLSConfig.GetConfigForClient = f.answerChallenge
		err = server.ServeTLS(l, "", "")
	} else {
		err = server.Serve(l)
	}
	patience, cancel := context.WithTimeout(base, drainTime/2)
	defer cancel()
	if server.Shutdown(patience) != nil {
		_ = server.Close() // event streams have no end of their own
	}
	if ctx.Err() == nil {
		return fmt.Errorf("accept on %v: %w", l.Addr(), err)
	}
	return nil
}

func (v *visitor) leave() {
	if v.once.Do(func() {}); v.transport != nil {
		v.transport.CloseIdleConnections()
	}
}

func (f *FrontEnd) webHandler(name string) http.HandlerFunc {
	errorLog := slog.NewLogLogger(f.log.Handler(), slog.LevelDebug)
	return func(w http.ResponseWriter, r *http.Request) {
		v := r.Context().Value(visitorKey{}).(*visitor)
		v.once.Do(func() {
			v.transport = f.webTransport(name, v.conn, r)
			v.events = &http.Transport{DialContext: v.transport.DialContext, DisableKeepAlives: true, DisableCompression: true}
		})
		if v.transport == nil {
			return // the connection is closed
		}
		if r.ProtoMajor == 1 && r.ContentLength != 0 { // a stream of HTTP/2 ends with the store node's patience
			_ = v.conn.SetReadDeadline(time.Now().Add(idleTime)) // for a body that nobody wants, which net/http reads itself
			r = r.Clone(r.Context())
			r.Body = &timedBody{ReadCloser: r.Body, conn: v.conn}
		}
		proxy := httputil.ReverseProxy{Transport: v.transport, ErrorLog: errorLog, ErrorHandler: f.webFailed,
			Rewrite: func(p *httputil.ProxyRequest) {
				p.Out.URL.Scheme, p.Out.URL.Host, p.Out.URL.RawQuery = "http", "store", p.In.URL.RawQuery
				// With these a request would be sent again when nobody knows what became of it.
				if p.In.URL.Path != web.SendPath { // which needs the key, and is safe to repeat
					p.Out.Header.Del("Idempotency-Key")
				}
				p.Out.Header.Del("X-Idempotency-Key")
			}}
		if r.URL.Path == eventsPath {
			proxy.Transport = v.events
		}
		client := patientWriter{w}
		proxy.ServeHTTP(client, r)
		if r.Context().Err() == nil { // the timer of a stream that is closed would never be stopped
			client.begin() // for what net/http writes behind the handler
		}
	}
}

func (f *FrontEnd) webTransport(name string, c net.Conn, r *http.Request) *http.Transport {
	open := carry.Open{Listener: name, Client: addressOf(c)}
	if r.TLS != nil {
		open.TLS = carry.TLSOf(r.TLS)
	}
	t := &http.Transport{MaxConnsPerHost: maxRequests, MaxIdleConnsPerHost: 4, IdleConnTimeout: idleTime, DisableCompression: true}
	var dialed atomic.Bool
	t.DialContext = func(ctx context.Context, _, _ string) (net.Conn, error) {
		// Else one connection could use up the handshakes and the local ports that all sessions need.
		if dialed.Swap(true) && !f.throttle.another(open.Client.Addr(), f.policy.Load(), time.Now()) {
			f.Metrics.refused.WithLabelValues(name, refusedRate).Inc()
			return nil, errTooOften
		}
		l, err := f.open(ctx, open, patience)
		if err != nil {
			return nil, errors.Join(errNoStore, err)
		}
		// Without TLS to begin and rests, both ends of a line speak alike.
		return webLine{carry.NewConn(l, carry.Open{}, nil), l, context.AfterFunc(l.shunned, t.CloseIdleConnections)}, nil
	}
	return t
}

// webLine is a line as a connection for HTTP.
type webLine struct {
	*carry.Conn
	line *line
	stop func() bool
}

func (l webLine) Close() error {
	l.stop()
	l.line.release()
	return nil
}

var errTooOften = errors.New("the client has opened too many connections")

func (f *FrontEnd) webFailed(w http.ResponseWriter, r *http.Request, err error) {
	f.log.Debug("failed to proxy a request", "err", err)
	f.allowOrigin(w.Header(), r)
	if errors.Is(err, errTooOften) {
		w.Header().Set("Retry-After", "60")
		webError(w, r, "tooMany", "Too many connections from your address within a minute. The request was not processed.", http.StatusTooManyRequests)
		return
	}
	w.Header().Set("Retry-After", "1")
	if errors.Is(err, errNoStore) {
		webError(w, r, "unavailable", "The mail server is temporarily unavailable. The request was not processed.", http.StatusServiceUnavailable)
		return
	}
	webError(w, r, "unknownOutcome", "The connection to the mail server was lost. The request may have been processed.", http.StatusBadGateway)
}

// webError answers in plain text, except to clients of the send API, whose errors are all JSON.
func webError(w http.ResponseWriter, r *http.Request, code, detail string, status int) {
	if r.URL.Path != web.SendPath {
		http.Error(w, detail, status)
		return
	}
	w.Header().Set("Content-Type", "application/problem+json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(map[string]any{"status": status, "type": code, "detail": detail}) // the client may be gone
}

// allowOrigin adds the CORS headers that a store node would send. Without them, a JMAP client in a
// browser cannot tell whether its request may have been processed.
func (f *FrontEnd) allowOrigin(h http.Header, r *http.Request) {
	policy, origin := f.policy.Load(), r.Header.Get("Origin")
	isJMAP := r.URL.Path == "/.well-known/jmap" || strings.HasPrefix(r.URL.Path, "/jmap/")
	if isJMAP && policy != nil && slices.Contains(policy.AllowedOrigins, origin) {
		h.Set("Access-Control-Allow-Origin", origin)
		h.Set("Access-Control-Expose-Headers", "Retry-After")
		h.Add("Vary", "Origin")
	}
}

// timedBody gives up a client that stops in the middle of its request.
type timedBody struct {
	io.ReadCloser
	conn  net.Conn
	ended bool // a deadline behind the end would cancel the request
}

func (b *timedBody) Read(p []byte) (int, error) {
	if !b.ended {
		_ = b.conn.SetReadDeadline(time.Now().Add(idleTime)) // a connection that is gone shows in the read
	}
	n, err := b.ReadCloser.Read(p)
	b.ended = b.ended || err != nil
	return n, err
}

// patientWriter gives up a client that takes nothing. Between writes it has no deadline, at which HTTP/2 would reset a stream that is only silent.
type patientWriter struct{ http.ResponseWriter }

func (w patientWriter) begin() { w.until(time.Now().Add(writeTime)) }

func (w patientWriter) until(t time.Time) {
	_ = http.NewResponseController(w.ResponseWriter).SetWriteDeadline(t) // a connection that is gone shows in the write
}

func (w patientWriter) Write(p []byte) (int, error) {
	w.begin()
	defer w.until(time.Time{})
	return w.ResponseWriter.Write(p)
}

// FlushError is for http.ResponseController.
func (w patientWriter) FlushError() error {
	w.begin()
	defer w.until(time.Time{})
	return http.NewResponseController(w.ResponseWriter).Flush()
}

// Unwrap is for http.ResponseController.
func (w patientWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }
