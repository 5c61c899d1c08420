package certificate

import (
	"crypto/tls"
	"crypto/x509"
	"net"
)

// ACME has the certificate that an ACME server gave to the whole cluster; *renewal.Service is one.
type ACME interface {
	// Certificate is nil while there is none to show.
	Certificate() *tls.Certificate
	// PublicKeys are those of that certificate and of the ones to come.
	PublicKeys() [][]byte
}

// Origin says where a certificate comes from.
type Origin string

// The origins. Each comes before those that follow it.
const (
	FromFiles   Origin = "files"
	FromUpload  Origin = "uploaded"
	FromACME    Origin = "acme"
	FromCluster Origin = "cluster"
)

// Get is a tls.Config's GetCertificate. Without a hello it gives the certificate that most clients see.
func (k *Keeper) Get(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
	local, public, host := k.local(), k.byACME(), askedFor(hello)
	// Who connects to an address or an inner name, which no ACME server has certified, trusts the cluster's authority and goes on doing so.
	if public == nil || !covers(public, host) && covers(local, host) {
		return local, nil
	}
	return public, nil
}

// askedFor is the name that a client sent. One that was given an address sends none (RFC 6066 §3).
func askedFor(hello *tls.ClientHelloInfo) string {
	switch {
	case hello == nil:
		return ""
	case hello.ServerName != "" || hello.Conn == nil:
		return hello.ServerName
	}
	host, _, _ := net.SplitHostPort(hello.Conn.LocalAddr().String())
	return host
}

func covers(c *tls.Certificate, host string) bool {
	return c != nil && host != "" && c.Leaf.VerifyHostname(host) == nil
}

func (k *Keeper) byACME() *tls.Certificate {
	if k.cfg.ACME == nil {
		return nil
	}
	return k.cfg.ACME.Certificate()
}

func (k *Keeper) uploaded() bool { return k.cfg.Uploaded != nil && k.cfg.Uploaded() }

// main is the certificate that most clients see, and what to do when it runs out; nil before there is one.
func (k *Keeper) main() (leaf *x509.Certificate, advice string) {
	if public := k.byACME(); public != nil && k.uploaded() {
		return public.Leaf, `upload a renewed certificate in the admin UI, or with "quorumail certificate upload"`
	} else if public != nil {
		return public.Leaf, `run "quorumail certificate" to see why it was not renewed`
	}
	return k.leaf(), k.from.advice()
}

// Origin is that of the certificate that most clients see.
func (k *Keeper) Origin() Origin {
	switch {
	case k.cfg.Cert != "":
		return FromFiles
	case k.uploaded():
		return FromUpload
	case k.byACME() != nil:
		return FromACME
	}
	return FromCluster
}

// Trusted tells whether clients that ask for a name get a certificate for it from another authority than the cluster's own.
func (k *Keeper) Trusted(host string) bool {
	return k.cfg.Cert != "" && k.Covers(host) || covers(k.byACME(), host)
}

// PublicKeys are the SubjectPublicKeyInfo of each key that this node shows or is about to show: what TLSA records must name (RFC 7671 §8.1). Before Open
// there are none.
func (k *Keeper) PublicKeys() [][]byte {
	if k.leaf() == nil {
		return nil
	}
	keys := [][]byte{k.local().Leaf.RawSubjectPublicKeyInfo}
	if k.cfg.ACME != nil {
		keys = append(keys, k.cfg.ACME.PublicKeys()...)
	}
	return keys
}
