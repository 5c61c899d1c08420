package ldapclient

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/url"
	"strings"
	"time"

	"github.com/go-ldap/ldap/v3"

	"github.com/quorumail/quorumail/internal/i18n"
)

// ParseURL reads the address of a server, and gives it its port.
func ParseURL(text string) (*url.URL, error) {
	u, err := url.Parse(text)
	if err != nil || u.Scheme != "ldap" && u.Scheme != "ldaps" || u.Hostname() == "" || u.User != nil || strings.Trim(u.Path, "/") != "" {
		return nil, i18n.Errorf(nil, "ldap.invalid-url",
			"%q is not an LDAP server URL: use ldaps://HOST[:PORT] or ldap://HOST[:PORT]", text)
	}
	port := cmp.Or(u.Port(), map[string]string{"ldap": "389", "ldaps": "636"}[u.Scheme])
	return &url.URL{Scheme: u.Scheme, Host: net.JoinHostPort(u.Hostname(), port)}, nil
}

// conn is a connection to one server, used by one goroutine at a time.
type conn struct {
	ldap   *ldap.Conn
	socket net.Conn
	url    *url.URL
	used   time.Time
}

// close closes the socket first, so that nothing waits for the server.
func (l *conn) close() {
	l.socket.Close()
	l.ldap.Close()
}

// within breaks the connection if ctx ends before f does: the library knows no contexts.
func (l *conn) within(ctx context.Context, f func() error) error {
	stop := context.AfterFunc(ctx, func() { l.socket.Close() })
	err := f()
	if !stop() {
		return errSlow
	}
	return err
}

// dial connects and begins TLS.
func (c *Client) dial(ctx context.Context, u *url.URL) (*conn, error) {
	return c.dialWith(ctx, u, c.newHandshake(u))
}

func (c *Client) dialWith(ctx context.Context, u *url.URL, h *handshake) (*conn, error) {
	socket, err := new(net.Dialer).DialContext(ctx, "tcp", u.Host)
	if err != nil {
		return nil, explainDial(err)
	}
	wire, implicit := socket, u.Scheme == "ldaps"
	if implicit {
		secure := tls.Client(socket, h.config)
		if err := secure.HandshakeContext(ctx); err != nil {
			socket.Close()
			return nil, h.explain(err)
		}
		wire = secure
	}
	l := &conn{ldap: ldap.NewConn(wire, implicit), socket: socket, url: u}
	l.ldap.Start()
	if implicit || c.cfg.Plain {
		return l, nil
	}
	if err := l.within(ctx, func() error { return h.explain(l.ldap.StartTLS(h.config)) }); err != nil {
		l.close()
		return nil, err
	}
	return l, nil
}

func (c *Client) dialAsService(ctx context.Context, u *url.URL) (*conn, error) {
	ctx, cancel := context.WithTimeout(ctx, c.cfg.Timeout)
	defer cancel()
	l, err := c.dial(ctx, u)
	if err != nil || c.cfg.BindDN == "" {
		return l, err
	}
	if err := l.within(ctx, func() error { return explain(l.ldap.Bind(c.cfg.BindDN, c.cfg.Password)) }); err != nil {
		l.close()
		if errors.Is(err, errSlow) {
			return nil, err
		}
		return nil, i18n.Errorf(nil, "ldap.bind-failed", "cannot bind as the service account %s: %w", c.cfg.BindDN, err)
	}
	return l, nil
}
