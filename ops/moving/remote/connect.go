package remote

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"os"
	"strings"
	"time"

	"github.com/emersion/go-imap/v2"
	"github.com/emersion/go-imap/v2/imapclient"
	"github.com/emersion/go-sasl"
)

// Security is how a connection is protected.
type Security string

// Ways to protect a connection.
const (
	TLS      Security = "tls"      // from the first byte
	STARTTLS Security = "starttls" // after a command
	None     Security = "none"     // not at all: the password can be read on the way
)

// Config says whose mail is read, and where.
type Config struct {
	Address   string // host:port
	Security  Security
	TLS       *tls.Config // ServerName is set here
	User      string
	Master    string // who logs in for User; "": User does
	Password  string
	TokenFile string // of an access token for OAuth 2.0, read at each login: it is renewed while mail comes in; "": the password counts
}

// readTimeout is how long a server may be silent.
const readTimeout = 10 * time.Minute

// patientConn has a deadline also where the client sets none.
type patientConn struct{ net.Conn }

// SetReadDeadline implements net.Conn.
func (c patientConn) SetReadDeadline(t time.Time) error {
	if t.IsZero() {
		t = time.Now().Add(readTimeout)
	}
	return c.Conn.SetReadDeadline(t)
}

// connect makes a connection that is logged in.
func (c Config) connect(ctx context.Context) (*imapclient.Client, error) {
	host, _, err := net.SplitHostPort(c.Address)
	if err != nil {
		return nil, err
	}
	dialer := &net.Dialer{Timeout: 30 * time.Second}
	plain, err := dialer.DialContext(ctx, "tcp", c.Address)
	if err != nil {
		return nil, err
	}
	tc := &tls.Config{}
	if c.TLS != nil {
		tc = c.TLS.Clone()
	}
	tc.ServerName = host
	options := &imapclient.Options{TLSConfig: tc}
	var client *imapclient.Client
	switch c.Security {
	case STARTTLS:
		client, err = imapclient.NewStartTLS(patientConn{plain}, options)
	case None:
		client = imapclient.New(patientConn{plain}, options)
	default:
		conn := tls.Client(plain, tc)
		if err = conn.HandshakeContext(ctx); err == nil {
			client = imapclient.New(patientConn{conn}, options)
		}
	}
	if err != nil {
		return nil, errors.Join(explainTLS(err), plain.Close())
	}
	if err := c.login(client); err != nil {
		return nil, errors.Join(err, client.Close())
	}
	return client, nil
}

// explainTLS says what to do about a certificate that is not known here.
func explainTLS(err error) error {
	var unknown *tls.CertificateVerificationError
	if errors.As(err, &unknown) {
		return permanent{fmt.Errorf("%w; to trust a self-signed certificate or a private CA, give its file with --ca", err)}
	}
	return err
}

// permanent is an error that another try would meet again.
type permanent struct{ error }

func (p permanent) Unwrap() error { return p.error }

func (c Config) login(client *imapclient.Client) error {
	if err := client.WaitGreeting(); err != nil {
		return err
	}
	if client.State() == imap.ConnStateAuthenticated {
		return nil // PREAUTH
	}
	var err error
	switch {
	case c.TokenFile != "":
		token, readErr := os.ReadFile(c.TokenFile)
		if readErr != nil {
			return permanent{fmt.Errorf("read the token: %w", readErr)}
		}
		err = client.Authenticate(&bearer{user: c.User, token: strings.TrimSpace(string(token))})
	case c.Master != "":
		err = client.Authenticate(sasl.NewPlainClient(c.User, c.Master, c.Password))
	case client.Caps().Has(imap.CapLoginDisabled):
		err = client.Authenticate(sasl.NewPlainClient("", c.User, c.Password))
	default:
		err = client.Login(c.User, c.Password).Wait()
	}
	if refused, ok := errors.AsType[*imap.Error](err); ok && refused.Code != imap.ResponseCodeUnavailable {
		return permanent{fmt.Errorf("the server rejected the login of %s: %w", c.who(), err)}
	}
	if err == nil && client.Caps().Has(imap.CapIMAP4rev2) { // where a server knows it, the client sends names in UTF-8, which has to be agreed on
		_, err = client.Enable(imap.CapIMAP4rev2).Wait()
	}
	return err
}

func (c Config) who() string {
	if c.Master != "" {
		return c.Master + " (for " + c.User + ")"
	}
	return c.User
}

// bearer is XOAUTH2, which Gmail and Microsoft's servers have.
type bearer struct{ user, token string }

// Start implements sasl.Client.
func (b *bearer) Start() (mechanism string, first []byte, err error) {
	return "XOAUTH2", []byte("user=" + b.user + "\x01auth=Bearer " + b.token + "\x01\x01"), nil
}

// Next implements sasl.Client: a server that refuses says why, and waits for an empty answer.
func (b *bearer) Next([]byte) ([]byte, error) { return []byte{}, nil }
