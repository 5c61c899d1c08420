package tlspin

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// Trust says which server certificates are accepted. The zero value trusts the system's CAs.
type Trust struct {
	// Pins, if any, are the only certificates accepted. Issuer, names and dates are not checked.
	Pins []Fingerprint
	// Roots replaces the system's CAs. Only under these CAs may a certificate without a subject
	// alternative name identify its host by the common name (RFC 6125 §6.4.4).
	Roots *x509.CertPool
}

// Config returns the configuration for connections to host. If the certificate is refused, the
// handshake fails with a *RejectedError.
func (t Trust) Config(host string) *tls.Config {
	return &tls.Config{
		ServerName:         host,
		MinVersion:         tls.VersionTLS12,
		InsecureSkipVerify: true, // VerifyConnection replaces the built-in check
		VerifyConnection: func(s tls.ConnectionState) error {
			if len(s.PeerCertificates) == 0 {
				return errors.New("the server presented no certificate")
			}
			if err := t.verify(host, s.PeerCertificates); err != nil {
				return &RejectedError{Certificate: Describe(s.PeerCertificates[0]), Err: err}
			}
			return nil
		},
	}
}

func (t Trust) verify(host string, presented []*x509.Certificate) error {
	leaf := presented[0]
	if len(t.Pins) > 0 {
		if !slices.Contains(t.Pins, Of(leaf)) {
			return ErrNotPinned
		}
		return nil
	}
	options := x509.VerifyOptions{Roots: t.Roots, Intermediates: x509.NewCertPool()}
	for _, c := range presented[1:] {
		options.Intermediates.AddCert(c)
	}
	chains, err := leaf.Verify(options)
	if err != nil {
		return err
	}
	hasSAN := len(leaf.DNSNames)+len(leaf.IPAddresses)+len(leaf.EmailAddresses)+len(leaf.URIs) > 0
	if hasSAN || t.Roots == nil || !slices.ContainsFunc(chains, unconstrained) {
		return leaf.VerifyHostname(host)
	}
	name := leaf.Subject.CommonName
	if strings.EqualFold(name, host) {
		return nil
	}
	return (&x509.Certificate{DNSNames: []string{name}}).VerifyHostname(host)
}

// unconstrained reports whether a chain has no name constraints, which a common name would bypass.
func unconstrained(chain []*x509.Certificate) bool {
	return !slices.ContainsFunc(chain, func(c *x509.Certificate) bool {
		return len(c.PermittedDNSDomains)+len(c.ExcludedDNSDomains)+len(c.PermittedIPRanges)+len(c.ExcludedIPRanges) > 0
	})
}

// ErrNotPinned is the cause of a RejectedError when the certificate matches none of the pins.
var ErrNotPinned = errors.New("it does not match the pinned fingerprint")

// RejectedError reports a certificate that a Trust refused.
type RejectedError struct {
	Certificate Certificate
	Err         error // ErrNotPinned, or an error of crypto/x509
}

func (e *RejectedError) Error() string {
	return fmt.Sprintf("the server's certificate (SHA-256 fingerprint %s) was rejected: %v", e.Certificate.Fingerprint, e.Err)
}

func (e *RejectedError) Unwrap() error { return e.Err }

// Certificate describes a certificate to the administrator who decides whether to pin it.
type Certificate struct {
	Subject     string
	Issuer      string
	NotAfter    time.Time
	Fingerprint Fingerprint
}

// Describe returns the description of a certificate.
func Describe(c *x509.Certificate) Certificate {
	return Certificate{Subject: printable(c.Subject), Issuer: printable(c.Issuer), NotAfter: c.NotAfter, Fingerprint: Of(c)}
}

// printable bounds and escapes a name, because an untrusted server chose it.
func printable(name fmt.Stringer) string {
	quoted := fmt.Sprintf("%.300q", name)
	return quoted[1 : len(quoted)-1]
}
