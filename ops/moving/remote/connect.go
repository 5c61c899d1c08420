package remote

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"time"

	"github.com/emersion/go-sasl"

	"github.com/quorumail/quorumail/internal/tlspin"
	"github.com/quorumail/quorumail/ops/moving/internal/imapclient"
)

// Security is how a connection is protected.
type Security string

// Ways to protect a connection.
const (
	TLS      Security = "tls"      // from the first byte
	STARTTLS Security = "starttls" // after a command
	None     Security = "none"     // not at all: the password can be read on the way
)

// DefaultMaxWait outlasts Gmail's daily download limit.
const DefaultMaxWait = 25 * time.Hour

// Config describes the source account.
type Config struct {
	Address   string // host:port
	Security  Security
	TLS       *tls.Config // ServerName is set here
	User      string
	Master    string // the master user who logs in for User, or ""
	Password  string
	TokenFile string // holds an OAuth 2.0 access token, and is read at each login; replaces Password

	// Application provides access tokens, and replaces Password.
	Application *Application
	// POP3 is where the unique-ids of INBOX are read. If it is nil, the report has a warning.
	POP3 *POP3
	// MaxWait is how long one request may be throttled. The default is DefaultMaxWait.
	MaxWait time.Duration
	// DryRun makes Items report sizes and the problems that Contents would find.
	DryRun bool
	// MaxMessageBytes skips larger messages before they reach a temporary file. 0 means no limit.
	MaxMessageBytes int64
	// Dialer connects to the IMAP or POP3 server. Its Timeout is ignored. It may be nil.
	Dialer *net.Dialer
	// Log receives a line whenever the import has to wait. It may be nil.
	Log io.Writer

	firstPause time.Duration // between attempts; default 1 s
}

const (
	dialTimeout = 30 * time.Second
	// idleTimeout is how long a server may be silent during a command.
	idleTimeout = 10 * time.Minute
)

// idleConn renews its deadline for each read and write, so a large message may take any time.
type idleConn struct {
	net.Conn
	timeout time.Duration
}

// Read implements net.Conn.
func (c *idleConn) Read(p []byte) (int, error) {
	_ = c.SetReadDeadline(time.Now().Add(c.timeout)) // Read reports a closed connection
	return c.Conn.Read(p)
}

// Write implements net.Conn.
func (c *idleConn) Write(p []byte) (int, error) {
	_ = c.SetWriteDeadline(time.Now().Add(c.timeout)) // Write reports a closed connection
	return c.Conn.Write(p)
}

// endpoint is an IMAP or POP3 port.
type endpoint struct {
	address  string
	security Security
	tls      *tls.Config
	timeout  time.Duration // for the TCP handshake
	dialer   *net.Dialer   // may be nil
}

func (c Config) endpoint() endpoint {
	return endpoint{c.Address, c.Security, c.TLS, dialTimeout, c.Dialer}
}

// newClient reads the greeting of an IMAP server.
func (c Config) newClient(conn net.Conn) (*imapclient.Client, error) {
	client, err := imapclient.New(conn)
	if err == nil {
		client.MaxBytes = c.MaxMessageBytes
	}
	return client, err
}

// tlsStarter is an IMAP or POP3 client.
type tlsStarter interface {
	StartTLS(handshake func(net.Conn) (net.Conn, error)) error
}

// unreachableError is a failure to connect, as opposed to a failure of a session.
type unreachableError struct{ error }

func (e unreachableError) Unwrap() error { return e.error }

// dial connects, reads the greeting with newClient, and sets up TLS. The caller closes conn.
func dial[C tlsStarter](ctx context.Context, e endpoint, newClient func(net.Conn) (C, error)) (client C, conn net.Conn, err error) {
	host, _, err := net.SplitHostPort(e.address)
	if err != nil {
		return client, nil, fatalError{err}
	}
	dialer := *cmp.Or(e.dialer, &net.Dialer{})
	dialer.Timeout = e.timeout
	tcp, err := dialer.DialContext(ctx, "tcp", e.address)
	if err != nil {
		return client, nil, unreachableError{err}
	}
	defer interruptOn(ctx, tcp)()
	config := &tls.Config{}
	if e.tls != nil {
		config = e.tls.Clone()
	}
	config.ServerName = host
	handshake := func(plain net.Conn) (net.Conn, error) {
		secure := tls.Client(plain, config)
		return secure, explainTLS(secure.HandshakeContext(ctx))
	}
	idle := &idleConn{tcp, dialTimeout}
	if conn = idle; e.security != STARTTLS && e.security != None {
		conn, err = handshake(conn)
	}
	if err == nil {
		client, err = newClient(conn)
	}
	if err == nil && e.security == STARTTLS {
		if err = client.StartTLS(handshake); err != nil {
			err = fmt.Errorf("STARTTLS: %w", err)
		}
	}
	if err != nil {
		_ = tcp.Close() // err says more
		return client, nil, unreachableError{err}
	}
	idle.timeout = idleTimeout
	return client, tcp, nil
}

// interruptOn closes conn if ctx ends before stop is called.
func interruptOn(ctx context.Context, conn io.Closer) (stop func() bool) {
	return context.AfterFunc(ctx, func() { _ = conn.Close() })
}

// explainTLS adds advice to the error for an untrusted certificate.
func explainTLS(err error) error {
	_, unknown := errors.AsType[*tls.CertificateVerificationError](err)
	if _, rejected := errors.AsType[*tlspin.RejectedError](err); unknown || rejected {
		return fatalError{fmt.Errorf("%w; to trust the certificate, pin it with --fingerprint or give its file with --ca", err)}
	}
	return err
}

// CheckConnection connects to the IMAP server and sets up TLS, but does not log in.
func CheckConnection(ctx context.Context, cfg Config) error {
	newClient := cfg.newClient
	if cfg.Security != STARTTLS { // the greeting is not needed
		newClient = func(net.Conn) (*imapclient.Client, error) { return nil, nil }
	}
	_, conn, err := dial(ctx, cfg.endpoint(), newClient)
	if err != nil {
		return err
	}
	return conn.Close()
}

// connection is an IMAP connection that is logged in.
type connection struct {
	*imapclient.Client
	socket   net.Conn
	token    string // that was used to log in, or ""
	selected string // the name of the open folder, or ""
}

// close does not wait for the server, which may be stuck.
func (c *connection) close() { _ = c.socket.Close() }

// connect opens a connection and logs in. If a command fails and again returns true, the command is
// repeated on the same connection.
func (c Config) connect(ctx context.Context, again func(error) bool) (*connection, error) {
	token, err := c.token(ctx)
	if err != nil {
		return nil, err
	}
	client, socket, err := dial(ctx, c.endpoint(), c.newClient)
	if err != nil {
		return nil, err
	}
	conn := &connection{Client: client, socket: socket, token: token}
	defer interruptOn(ctx, socket)()
	if err := c.login(conn, again); err != nil {
		conn.close()
		return nil, err
	}
	return conn, nil
}

func (c Config) login(conn *connection, again func(error) bool) error {
	send := func(command func() error) error {
		for {
			if err := command(); err == nil || !conn.Usable() || !again(err) {
				return err
			}
		}
	}
	if err := send(conn.LoadCapabilities); err != nil {
		return err
	}
	disabled := conn.Has("LOGINDISABLED") // an attempt clears the capabilities
	if err := send(func() error { return c.authenticate(conn, disabled) }); err != nil {
		return c.loginError(err, conn.token)
	}
	if err := send(conn.LoadCapabilities); err != nil {
		return c.loginError(err, conn.token)
	}
	if conn.Has("IMAP4REV2") && !conn.Has("IMAP4REV1") {
		return send(func() error { return conn.Enable("IMAP4rev2") })
	}
	return nil
}

func (c Config) authenticate(conn *connection, loginDisabled bool) error {
	switch mechanism := c.mechanism(conn.token); {
	case conn.PreAuth:
		return nil
	case mechanism != nil:
		return conn.Authenticate(mechanism)
	case loginDisabled:
		return conn.Authenticate(sasl.NewPlainClient("", c.User, c.Password))
	}
	return conn.Login(c.User, c.Password)
}

// mechanism returns the SASL mechanism that the login requires, or nil if a password is enough.
func (c Config) mechanism(token string) sasl.Client {
	switch {
	case token != "":
		return &xoauth2{user: c.User, token: token}
	case c.Master != "":
		return sasl.NewPlainClient(c.User, c.Master, c.Password)
	}
	return nil
}

// ErrLoginRejected means that the server does not accept the user name, password or token.
var ErrLoginRejected = errors.New("the server rejected the login")

// loginError explains a failed login. It discards a token that the server did not accept.
func (c Config) loginError(err error, token string) error {
	switch classify(err, "") {
	case expired:
		c.Application.discard(token)
		return err
	case refused:
		who := c.User
		if c.Master != "" {
			who = c.Master + " (for " + c.User + ")"
		}
		if c.Application != nil {
			c.Application.discard(token)
			err = fmt.Errorf("%w; %s", err, applicationAdvice)
		}
		return fmt.Errorf("%w of %s: %w", ErrLoginRejected, who, err)
	}
	return err
}
