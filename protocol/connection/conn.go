package connection

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/netip"
	"sync"
	"time"

	"github.com/quorumail/quorumail/internal/drain"
	"github.com/quorumail/quorumail/protocol/carry"
	"github.com/quorumail/quorumail/protocol/sasl"
	"github.com/quorumail/quorumail/store"
)

var (
	// ErrDraining is the end of a wait for the client because its session has to end.
	ErrDraining = errors.New("connection: the server is closing the session")
	// ErrRevoked is the cause with which a session's draining context ends when the credentials of its account changed.
	ErrRevoked = errors.New("connection: the login was revoked")
)

// Conn is a client's connection with the deadlines that Limits name. It is an io.ReadWriter of one session.
type Conn struct {
	// BeforeRead, when set, runs before each read from the network, so that answers leave in groups when a client sends commands in
	// groups. It belongs to the goroutine that reads.
	BeforeRead func() error
	// WriteWithin, when set, is the session's own Limits.Write. It belongs to the session's goroutine.
	WriteWithin time.Duration
	// Wrapped says that what is read is not yet what the client typed, but compressed: Begun alone says when a command has begun. It belongs to the
	// goroutine that reads.
	Wrapped bool
	// OnWait, when set, is called before each read from the network and each write to it, and done
	// afterwards. Until then, abort makes the read or write fail. It must not change during either.
	OnWait func(abort func()) (done func())

	srv     *Server
	net     net.Conn // what is read and written: raw, or TLS over it
	raw     net.Conn
	remote  netip.Addr
	place   *sasl.Place[store.AccountID]
	tls     bool
	carried *carry.Conn // raw, if it comes from a front end

	mu       sync.Mutex
	waiting  bool      // for the first byte of a command: this may be interrupted
	until    time.Time // deadline of that wait
	login    time.Time // until then the client must have logged in, whatever it sends; zero once it has
	draining bool
	stopped  bool

	end context.CancelCauseFunc // ends the session as draining does; set before it runs

	activity *drain.Activity // set before the session runs
}

func newConn(s *Server, nc net.Conn) *Conn {
	c := &Conn{srv: s, net: nc, raw: nc, carried: carry.Of(nc)}
	if _, ok := nc.(*tls.Conn); ok || c.carried.TLS() != nil {
		c.tls = true
	}
	if ap, err := netip.ParseAddrPort(nc.RemoteAddr().String()); err == nil {
		c.remote = ap.Addr().Unmap()
	}
	return c
}

// Remote is the client's address.
func (c *Conn) Remote() netip.Addr { return c.remote }

// Encrypted tells whether TLS protects the connection. It belongs to the session's goroutine, as Handshake does.
func (c *Conn) Encrypted() bool { return c.tls }

// Binding is what binds a login to this TLS connection (RFC 9266 §4.2); nil: nothing does. Before TLS 1.3 it is not unique in all cases.
func (c *Conn) Binding() []byte {
	if t := c.carried.TLS(); t != nil {
		return t.Binding
	}
	t, ok := c.net.(*tls.Conn)
	if !ok {
		return nil
	}
	state := t.ConnectionState()
	return carry.Binding(&state)
}

// Carried is nil for a client that is connected directly, and not through a front end.
func (c *Conn) Carried() *carry.Conn { return c.carried }

// Rest is that of a carried connection, within the time for a write.
func (c *Conn) Rest(state []byte, flush func() error) error {
	if err := c.armWrite(); err != nil {
		return err
	}
	return c.carried.Rest(state, flush)
}

// Between tells a front end that the client is answered, in a session that cannot go on elsewhere. An error shows at the next read.
func (c *Conn) Between(flush func() error) {
	if c.carried != nil {
		c.carried.Between()
		_ = c.Rest(nil, flush)
	}
}

// Await says that the next byte begins something new, which the client may take until then to send. Draining ends the wait.
func (c *Conn) Await(until time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.waiting, c.until = true, until
}

// MarkIdle records that every command is answered and that no part of the next one has been read.
// Server.Drain closes the connection only in this state, which lasts until the client sends data.
func (c *Conn) MarkIdle() { c.activity.MarkIdle() }

// MustLogIn bounds the time of a client that has not logged in; the zero time lifts the bound.
func (c *Conn) MustLogIn(until time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.login = until
}

// drain ends a wait for the client, now or when it begins.
func (c *Conn) drain() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.draining = true
	if c.waiting {
		_ = c.net.SetReadDeadline(time.Unix(1, 0))
	}
}

// Begun says that what the client began must now be completed within Limits.Rest.
func (c *Conn) Begun() {
	c.activity.MarkRunning()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.waiting = false
}

// Interrupt ends a read that another goroutine is in, and all later ones.
func (c *Conn) Interrupt() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.stopped = true
	_ = c.net.SetReadDeadline(time.Unix(1, 0))
}

// Read implements io.Reader.
func (c *Conn) Read(p []byte) (int, error) {
	if c.BeforeRead != nil {
		if err := c.BeforeRead(); err != nil {
			return 0, err
		}
	}
	if err := c.arm(); err != nil {
		return 0, err
	}
	done := c.wait()
	c.activity.BeginRead()
	n, err := c.net.Read(p)
	c.activity.EndRead()
	done()
	if n > 0 && !c.Wrapped {
		c.activity.MarkRunning()
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if n > 0 && !c.Wrapped {
		c.waiting = false
	}
	var timeout net.Error
	if n == 0 && (c.stopped || c.waiting && c.draining) && errors.As(err, &timeout) && timeout.Timeout() {
		err = ErrDraining
	}
	return n, err
}

func (c *Conn) arm() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.stopped || c.waiting && c.draining {
		return ErrDraining
	}
	deadline := c.until
	if !c.waiting {
		deadline = time.Now().Add(c.srv.cfg.Limits.Rest)
	}
	if !c.login.IsZero() && c.login.Before(deadline) {
		deadline = c.login // a stranger that sends a byte now and then holds a connection no longer than one that is silent
	}
	return c.net.SetReadDeadline(deadline)
}

// Write implements io.Writer. A reader that is too slow loses the connection.
func (c *Conn) Write(p []byte) (int, error) {
	if err := c.armWrite(); err != nil {
		return 0, err
	}
	defer c.wait()()
	return c.net.Write(p)
}

func (c *Conn) wait() (done func()) {
	if c.OnWait == nil {
		return func() {}
	}
	return c.OnWait(func() { _ = c.raw.SetDeadline(time.Unix(1, 0)) })
}

func (c *Conn) armWrite() error {
	return c.net.SetWriteDeadline(time.Now().Add(cmp.Or(c.WriteWithin, c.srv.cfg.Limits.Write)))
}

// Handshake begins TLS on the connection, or completes it where the listener has begun it.
func (c *Conn) Handshake(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, c.srv.cfg.Limits.Handshake)
	defer cancel()
	ctx, done := c.activity.BeginHandshake(ctx)
	defer done()
	if err := c.raw.SetDeadline(time.Time{}); err != nil {
		return err
	}
	if c.carried != nil {
		err := c.carried.StartTLS(ctx)
		c.tls = err == nil
		return err
	}
	t, ok := c.net.(*tls.Conn)
	if !ok {
		t = tls.Server(c.raw, c.srv.cfg.TLS)
	}
	if err := t.HandshakeContext(ctx); err != nil {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.net, c.tls = t, true
	return nil
}

// CheckLogin calls verify, which checks a password and says whose it is, so that the session does not outlive the password: EndSessions finds
// it from then on.
func (c *Conn) CheckLogin(verify func() (store.AccountID, error)) error {
	return c.srv.logins.Check(c, verify)
}

// LogIn counts the connection as one of the account; false: it has limit of them from that address already.
func (c *Conn) LogIn(account store.AccountID, limit int) bool { return c.place.LogIn(account, limit) }

// serve runs the session and returns when it has ended. The end of base closes the connection, that of draining ends the session
// between two commands, and that of late also where it waits for the client in the middle of one.
func (c *Conn) serve(base, draining, late context.Context) {
	ctx, cancel := context.WithCancel(base)
	defer cancel()
	closed := make(chan struct{})
	cut := context.AfterFunc(ctx, func() { _ = c.raw.Close(); close(closed) })
	draining, c.end = context.WithCancelCause(draining)
	defer c.end(nil)
	c.activity = c.srv.activity.Add(func() { c.end(nil) }, func() { c.end(nil); c.Interrupt() })
	defer c.activity.Remove()
	stop := context.AfterFunc(draining, c.drain)
	defer stop()
	stopLate := context.AfterFunc(late, c.Interrupt)
	defer stopLate()
	if c.tls && c.carried == nil {
		if err := c.Handshake(ctx); err != nil {
			c.srv.cfg.Logger.Debug("TLS handshake failed", "pkg", c.srv.cfg.Name, "remote", c.remote, "err", err)
			cancel()
			<-closed
			return
		}
	}
	c.srv.cfg.Session(ctx, draining, c)
	if c.activity.Overdue() {
		c.linger()
	}
	if cut() {
		_ = c.net.Close() // with TLS's farewell; bounded by its own write deadline
		return
	}
	<-closed
}

// linger lets the last responses reach a client that is still sending. Closing a socket with unread
// input resets the connection, and discards what the client has not received yet.
func (c *Conn) linger() {
	if t, ok := c.net.(*tls.Conn); ok {
		_ = t.CloseWrite() // an error means that the client is gone
	}
	raw := c.raw
	if t, ok := raw.(*tls.Conn); ok {
		raw = t.NetConn()
	}
	half, ok := raw.(interface{ CloseWrite() error })
	if ok && half.CloseWrite() == nil && raw.SetReadDeadline(time.Now().Add(time.Second)) == nil {
		_, _ = io.CopyN(io.Discard, raw, 1<<20)
	}
}
