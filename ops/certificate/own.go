package certificate

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/quorumail/quorumail/cluster/transport"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store/durable"
)

const day = 24 * time.Hour

// Apple's devices refuse certificates for more than 825 days. Shorter ones would be no better: people who do not trust the authority, but one certificate, are asked
// again for each. It begins long before it is made, for this machine's clock may be ahead.
const (
	backdated = 200 * day
	lasts     = 600 * day
	renewed   = 200 * day // before it runs out
	retry     = time.Minute
)

// clockIsWrong before it: the battery of the machine's clock has run empty.
var clockIsWrong = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

// own is a certificate that the cluster's authority signs.
type own struct {
	cfg  Config
	kept *tls.Certificate // the one in the data folder
	next time.Time        // after a failure: when it is tried again

	signer atomic.Pointer[transport.CA] // nil until FollowSigner
}

func (o *own) superseded(leaf *x509.Certificate) bool {
	ca := o.signer.Load()
	return ca != nil && !ca.Issued(leaf)
}

// authority prefers the one that this node has taken into use: the replicated state may be a step ahead.
func (o *own) authority() (*transport.CA, error) {
	if ca := o.signer.Load(); ca != nil {
		return ca, nil
	}
	return o.cfg.Authority()
}

func (o *own) advice() string { return "the cluster CA failed to issue a new certificate; see the log" }

func (o *own) path(name string) string { return filepath.Join(o.cfg.DataDir, name) }

// load reads the certificate of an earlier start; nil: there is none that can be shown.
func (o *own) load() *tls.Certificate {
	pair, err := tls.LoadX509KeyPair(o.path("tls.crt"), o.path("tls.key"))
	if err != nil || !signedByAny(pair.Leaf, o.path("ca.pem")) {
		return nil // there is none, or it is of a cluster that this node has left
	}
	o.kept = &pair
	return o.kept
}

func (o *own) look(before *tls.Certificate) (*tls.Certificate, error) {
	now := o.cfg.Now()
	if before != nil && (!due(before.Leaf, o.cfg.Names(), now) && !o.superseded(before.Leaf) || now.Before(o.next) && o.next.Sub(now) <= retry) {
		return before, nil
	}
	next, err := o.issue(now)
	if err != nil {
		o.next = now.Add(retry)
		return before, fmt.Errorf("sign a certificate for mail clients: %w", err)
	}
	return next, nil
}

// due tells whether a certificate has to be replaced: it runs out, is of a time when the clock was ahead, lasts too long for some clients, or has other names.
func due(leaf *x509.Certificate, names []string, now time.Time) bool {
	if !now.Before(clockIsWrong) && (now.Before(leaf.NotBefore) || now.After(leaf.NotAfter.Add(-renewed))) {
		return true
	}
	return leaf.NotAfter.Sub(leaf.NotBefore) > backdated+lasts || len(names) != len(leaf.DNSNames)+len(leaf.IPAddresses) ||
		slices.ContainsFunc(names, func(name string) bool { return leaf.VerifyHostname(name) != nil })
}

// issue makes a certificate, and writes it into the data folder. Its key stays, for records in the DNS may name it (RFC 7672).
func (o *own) issue(now time.Time) (*tls.Certificate, error) {
	ca, err := o.authority()
	if err != nil {
		return nil, err
	}
	key, req, err := o.request()
	if err != nil {
		return nil, err
	}
	if now.Before(clockIsWrong) {
		now = clockIsWrong
	}
	cert, err := ca.SignServer(req, now.Add(-backdated), now.Add(lasts), o.cfg.Names()...)
	if err != nil {
		return nil, err
	}
	if err := errors.Join(durable.WriteFile(o.path("tls.key"), key, 0o600), durable.WriteFile(o.path("tls.crt"), cert, 0o600)); err != nil {
		return nil, err
	}
	pair, err := tls.X509KeyPair(cert, key)
	if err != nil {
		return nil, err
	}
	o.kept = &pair
	return o.kept, nil
}

// request asks for a certificate for the key that there is, or for a new one.
func (o *own) request() (key, request []byte, err error) {
	if key, err = os.ReadFile(o.path("tls.key")); err == nil && o.kept != nil {
		request, err = transport.Request(key)
		return key, request, err
	}
	return transport.NewKey()
}

// Names are those for which a node's certificate shall be: its own, those that clients use, and this machine's for itself. All are as the DNS writes them.
func Names(hostname string, clients []string) (names []string) {
	for _, name := range slices.Concat([]string{hostname}, clients, []string{"localhost", "127.0.0.1", "::1"}) {
		name = strings.TrimSuffix(name, ".") // the dot of the root
		if ip := net.ParseIP(name); ip != nil {
			name = ip.String()
		} else if ascii, err := smtp.ASCIIDomain(name); err == nil {
			name = ascii
		}
		if !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

// signedByAny tells whether a certificate is signed by one of those in a PEM file, whatever the time is.
func signedByAny(c *x509.Certificate, path string) bool {
	rest, err := os.ReadFile(path)
	if err != nil || c == nil {
		return false
	}
	for {
		var block *pem.Block
		if block, rest = pem.Decode(rest); block == nil {
			return false
		}
		if ca, err := x509.ParseCertificate(block.Bytes); err == nil && c.CheckSignatureFrom(ca) == nil {
			return true
		}
	}
}
