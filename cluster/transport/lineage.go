package transport

import (
	"bytes"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"slices"
	"time"
)

// MaxFormerCAs bounds a lineage: Java's clients refuse chains of more than ten certificates.
const MaxFormerCAs = 8

// Successor makes the authority that takes this one's place. This one cross-certifies it (RFC 5280 §3.2), so that mail clients and invites which know
// only a former authority accept it. Nothing leads the other way.
func (c *CA) Successor(now time.Time) (*CA, error) {
	// Clients find an issuer by its name, so each has its own. No clock, however wrong, makes the new one's life shorter than the old one's.
	name := c.Cert.Subject
	name.SerialNumber = serial().Text(16)
	next, err := selfSigned(name, c.Cert.NotBefore, latest(now.Add(certificateLife), c.Cert.NotAfter))
	if err != nil {
		return nil, err
	}
	template := *next.Cert
	template.SerialNumber = serial()
	der, err := x509.CreateCertificate(rand.Reader, &template, c.Cert, next.Cert.PublicKey, c.key)
	if err != nil {
		return nil, fmt.Errorf("cross-sign the new CA: %w", err)
	}
	cross, err := x509.ParseCertificate(der)
	if err != nil {
		return nil, err
	}
	next.lineage = append([]*x509.Certificate{cross, c.Cert}, c.lineage[:min(len(c.lineage), 2*(MaxFormerCAs-1))]...)
	return next, nil
}

// LineagePEM is PEM followed by what connects this authority with those before it.
func (c *CA) LineagePEM() []byte { return appendPEM(c.PEM(), c.lineage) }

// Issued tells whether one of our own certificates is from this authority. It checks no signature.
func (c *CA) Issued(cert *x509.Certificate) bool {
	return bytes.Equal(cert.AuthorityKeyId, c.Cert.SubjectKeyId)
}

// Clamp is the moment of the authority's life that is nearest to t.
func (c *CA) Clamp(t time.Time) time.Time {
	if t.After(c.Cert.NotAfter) {
		return c.Cert.NotAfter
	}
	return latest(t, c.Cert.NotBefore)
}

func latest(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// IsRoot tells an authority's own certificate from those that it or another one issued.
func IsRoot(c *x509.Certificate) bool { return bytes.Equal(c.RawIssuer, c.RawSubject) }

func withoutRoots(chain []*x509.Certificate) []*x509.Certificate {
	return slices.DeleteFunc(slices.Clone(chain), IsRoot)
}

func appendPEM(out []byte, chain []*x509.Certificate) []byte {
	for _, c := range chain {
		out = append(out, certPEM(c.Raw)...)
	}
	return out
}

// ParseCertificates reads one or more certificates in PEM.
func ParseCertificates(raw []byte) (all []*x509.Certificate, err error) {
	for block, rest := pem.Decode(raw); block != nil; block, rest = pem.Decode(rest) {
		c, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return nil, err
		}
		all = append(all, c)
	}
	if len(all) == 0 {
		return nil, errors.New("the certificate is not in PEM format")
	}
	return all, nil
}
