package transport

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
)

// ErrSuperseded: the peer's authority is a successor of this node's, and this node was never told of it.
var ErrSuperseded = errors.New("the cluster rotated its CA while this node was away")

// credentials are what a port shows and whom it believes. They are never changed, only replaced.
type credentials struct {
	id    string
	cert  tls.Certificate
	roots []*x509.Certificate // the first has issued cert; there is a second while the authority is rotated
}

func parseCredentials(certPEM, keyPEM, caPEM []byte) (*credentials, error) {
	cert, err := tls.X509KeyPair(certPEM, keyPEM)
	if err != nil {
		return nil, fmt.Errorf("read the node's certificate: %w", err)
	}
	id, err := nodeID(cert.Leaf)
	if err != nil {
		return nil, fmt.Errorf("read the node's certificate: %w", err)
	}
	roots, err := ParseCertificates(caPEM)
	if err != nil {
		return nil, fmt.Errorf("read the certificate of the cluster's CA: %w", err)
	}
	// The authority goes along, so that a joining node can check its pin.
	cert.Certificate = append(cert.Certificate, roots[0].Raw)
	return &credentials{id, cert, roots}, nil
}

// verify accepts a peer that one of the roots has certified itself.
func (c *credentials) verify(cs tls.ConnectionState, usage x509.ExtKeyUsage) (err error) {
	if len(cs.PeerCertificates) == 0 {
		return errNoCertificate
	}
	for _, root := range c.roots {
		if err = verify(cs.PeerCertificates[:1], root, usage); err == nil {
			return nil
		}
	}
	return err
}

// verifyDialed also tells a cluster that went on without this node from a strange one.
func (c *credentials) verifyDialed(cs tls.ConnectionState) error {
	err := c.verify(cs, x509.ExtKeyUsageServerAuth)
	if err != nil && verify(cs.PeerCertificates, c.roots[0], x509.ExtKeyUsageServerAuth) == nil {
		return ErrSuperseded
	}
	return err
}

// verifyNode is verifyDialed that also requires the peer to be the node id, unless id is empty.
func (c *credentials) verifyNode(cs tls.ConnectionState, id string) error {
	if err := c.verifyDialed(cs); err != nil {
		return err
	}
	got, err := peerID(cs)
	if err == nil && id != "" && got != id {
		err = OtherNodeError{Got: got, Meant: id}
	}
	return err
}

// Use replaces the port's certificate and the authorities that it trusts. Connections go on, except those whose peer showed a certificate that counts no more.
func (p *Port) Use(certPEM, keyPEM, caPEM []byte) error {
	c, err := parseCredentials(certPEM, keyPEM, caPEM)
	if err != nil {
		return err
	}
	if c.id != p.id {
		return fmt.Errorf("the certificate is for node %s, this is %s", c.id, p.id)
	}
	p.credentials.Store(c)
	p.DropRefused()
	return nil
}

// trusted tells whether the peer's certificate still counts. A connection is checked once more after its handshake, which may have overlapped with Use.
func (t *tracked) trusted() bool {
	c := t.port.credentials.Load()
	if t.verified.Load() != c && c.verify(t.ConnectionState(), x509.ExtKeyUsageAny) != nil {
		return false
	}
	t.verified.Store(c)
	return true
}
