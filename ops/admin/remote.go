package admin

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"
)

// RemotePath is where the methods are on the HTTPS port.
const RemotePath = "/admin/v1/"

const connectTime = 15 * time.Second

// NewRemoteClient makes a client of the HTTPS port at "https://host:port" or "host:port". With nil for roots, the system's authorities count.
func NewRemoteClient(address, token string, roots *x509.CertPool) (*Client, error) {
	if !strings.Contains(address, "://") {
		address = "https://" + address
	}
	u, err := url.Parse(address)
	if err != nil || u.Scheme != "https" || u.Host == "" || u.User != nil || !strings.HasPrefix(RemotePath, u.Path) {
		return nil, errors.New("the node's address must have the form https://mail.example.org, because tokens are only sent over TLS")
	}
	if strings.ContainsFunc(token, func(r rune) bool { return r <= ' ' || r > '~' }) {
		return nil, errors.New("invalid token: it contains spaces or non-ASCII characters")
	}
	transport := &http.Transport{MaxIdleConnsPerHost: keptConnections, DialContext: (&net.Dialer{Timeout: connectTime}).DialContext,
		TLSHandshakeTimeout: connectTime, TLSClientConfig: &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12}}
	stay := func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse } // the token is for this address alone
	return &Client{address: u.Host, base: "https://" + u.Host + RemotePath, secret: token, http: &http.Client{Transport: transport, CheckRedirect: stay}}, nil
}

// untrusted explains a handshake that failed for good, before anything was sent; nil for any other error.
func (c *Client) untrusted(err error) error {
	if bad, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return fmt.Errorf("the certificate of %s is not trusted (give its CA certificate with --admin-ca): %w", c.address, bad.Err)
	}
	if errors.Is(err, http.ErrSchemeMismatch) || errors.As(err, new(tls.RecordHeaderError)) {
		return fmt.Errorf("%s does not use TLS: give the HTTPS port of the node", c.address)
	}
	return nil
}
