package frontend

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"os"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/quorumail/quorumail/internal/ratelimit"
	"github.com/quorumail/quorumail/ops/frontend/gateway"
	"github.com/quorumail/quorumail/protocol/carry"
)

const (
	handshakeTime = 30 * time.Second
	// drainTime is how long commands that are under way may take when the front end stops.
	drainTime = 10 * time.Second
	// writeTime is how long a client may take nothing. The store node has the site's own limit, which is shorter as a rule.
	writeTime = 10 * time.Minute
	// maxUnknown is how much that is no command a client may say before its first.
	maxUnknown = 3
)

// Serve carries the clients of one of gateway.Listeners until ctx ends, and returns when the last has gone. Able must have said yes once.
func (f *FrontEnd) Serve(ctx context.Context, name string, l net.Listener) error {
	defer context.AfterFunc(ctx, func() { _ = l.Close() })()
	gate := f.limit(name, l)
	d := dialects[gateway.Listeners[name]]
	if d == nil {
		return f.serveWeb(ctx, name, gate)
	}
	tlsFirst := slices.Contains([]string{"submissions", "imaps", "pop3s"}, name)
	gate.Reject = func(c net.Conn, reason string) {
		text := d.busy
		if reason == refusedNetwork {
			text = d.denied
		}
		f.refused(name, c, reason)
		f.noteRejection(d, c, text)
		if !tlsFirst {
			f.say(c, text)
		}
	}
	base, cut := context.WithCancel(context.WithoutCancel(ctx))
	defer cut()
	secure := f.tlsConfig()
	var sessions sync.WaitGroup
	err := ratelimit.Accept(ctx, gate, f.log.With("listener", name), func(c net.Conn) {
		s := &session{f: f, d: d, secure: secure, raw: c, client: c, open: carry.Open{Listener: name, Client: addressOf(c), Greeted: d.greeting != ""}}
		sessions.Go(func() { s.serveTracked(base, ctx, tlsFirst) })
	})
	defer time.AfterFunc(drainTime, cut).Stop()
	sessions.Wait()
	return err
}

// say writes one of a dialect's texts. It fits any socket buffer.
func (f *FrontEnd) say(c net.Conn, text string) {
	if c.SetWriteDeadline(time.Now().Add(time.Second)) == nil {
		_, _ = io.WriteString(c, strings.Replace(text, "%s", f.cfg.Hostname, 1)+"\r\n") // a client that is gone shows at the next read
	}
}

// serve runs a session to its end. The end of ctx cuts it; that of draining ends it between two commands.
func (s *session) serve(ctx, draining context.Context, tlsFirst bool) {
	defer func() {
		if p := recover(); p != nil {
			s.f.log.Error("session ended in a panic", "err", p, "stack", string(debug.Stack()))
		}
	}()
	defer s.hangUp()
	defer context.AfterFunc(ctx, func() { _ = s.raw.Close() })()
	stop := context.AfterFunc(draining, func() { _ = s.raw.Close() }) // nothing is under way yet
	welcome := (!tlsFirst || s.handshake(ctx, nil) == nil) && s.greet(draining)
	if stop() && welcome {
		s.carry(ctx, draining)
	}
}

// hangUp lets the last answer arrive: closing a socket with unread input resets the connection.
func (s *session) hangUp() {
	if t, ok := s.client.(*tls.Conn); ok {
		_ = t.CloseWrite() // an error means that the client is gone
	}
	if half, ok := s.raw.(interface{ CloseWrite() error }); ok && half.CloseWrite() == nil && s.raw.SetReadDeadline(time.Now().Add(time.Second)) == nil {
		_, _ = io.CopyN(io.Discard, s.raw, 1<<20)
	}
	_ = s.raw.Close()
}

// handshake begins TLS. Early is what was read of it already.
func (s *session) handshake(ctx context.Context, early []byte) error {
	ctx, cancel := context.WithTimeout(ctx, handshakeTime)
	defer cancel()
	ctx, done := s.activity.BeginHandshake(ctx)
	defer done()
	if err := s.raw.SetDeadline(time.Time{}); err != nil {
		return err
	}
	t := tls.Server(rewound{s.raw, io.MultiReader(bytes.NewReader(early), s.raw)}, s.secure)
	if err := t.HandshakeContext(ctx); err != nil {
		s.f.log.Debug("TLS handshake failed", "remote", s.open.Client.Addr(), "err", err)
		return err
	}
	state := t.ConnectionState()
	s.client, s.open.TLS = t, carry.TLSOf(&state)
	return nil
}

// rewound is a connection of which some bytes are read again.
type rewound struct {
	net.Conn
	from io.Reader
}

func (r rewound) Read(p []byte) (int, error) { return r.from.Read(p) }

// greet keeps a client outside until it has said a command of the protocol, which is then the first thing in s.held.
func (s *session) greet(ctx context.Context) bool {
	if retry(ctx, patience, s.f.Able) != nil {
		return s.refuse(refusedNoStore, s.d.unavailable)
	}
	if s.d.greeting == "" {
		return true
	}
	if !s.waitsForGreeting() {
		return false
	}
	s.f.say(s.client, s.d.greeting)
	s.activity.MarkIdle()
	if s.client.SetReadDeadline(time.Now().Add(s.d.firstTime)) != nil {
		return false
	}
	for range maxUnknown {
		line, err := s.firstLine()
		if err != nil {
			return s.refuseFor(err)
		}
		tag, verb := s.d.command(line)
		if slices.Contains(s.d.first, verb) {
			return true
		}
		if bytes.Contains(line, []byte(" HTTP/")) { // a browser may have been made to send a form here
			break
		}
		s.f.say(s.client, s.d.unknown(tag))
		s.held = s.held[len(line):]
	}
	return s.refuse(refusedRubbish, s.d.rubbish)
}

func (s *session) firstLine() ([]byte, error) {
	for {
		if line, err := s.nextLine(s.held); line != nil || err != nil {
			return line, err
		}
		if err := s.readClient(); err != nil {
			return nil, err
		}
	}
}

// waitsForGreeting lets a stranger at port 25 wait. One that does not is no mail server (RFC 5321 §4.3.1).
func (s *session) waitsForGreeting() bool {
	delay := s.f.policy.Load().GreetDelay
	if s.open.Listener != "smtp" || delay <= 0 || s.open.Client.Addr().IsLoopback() {
		return true
	}
	if s.client.SetReadDeadline(time.Now().Add(delay)) != nil {
		return false
	}
	err := s.readClient()
	if err == nil {
		return s.refuse(refusedEarly, "554 5.5.0 %s You must wait for the greeting")
	}
	return errors.Is(err, os.ErrDeadlineExceeded)
}

// refuse turns the client away, and is false.
func (s *session) refuse(reason, text string) bool {
	s.f.refused(s.open.Listener, s.raw, reason)
	s.f.noteRejection(s.d, s.raw, text)
	s.f.say(s.client, text)
	return false
}

// refuseFor is refuse if the filter has found something, and false in any case.
func (s *session) refuseFor(err error) bool {
	var found filtered
	return errors.As(err, &found) && s.refuse(string(found), s.d.rubbish)
}
