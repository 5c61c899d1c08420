package transport

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"slices"
)

// ProtoSuccession lets the members of a cluster find out that one of them was recovered into a new
// cluster. Both sides authenticate with certificates of the former cluster.
const ProtoSuccession = "qm-succession/1"

// ErrOlderPeer means that the node is running and authenticated, but its version does not support
// ProtoSuccession.
var ErrOlderPeer = errors.New("the node runs an older version")

// Identity is a node's certificate and key, with the CAs that it trusts. It needs no Port.
type Identity struct{ creds *credentials }

// NewIdentity parses a node's credentials.
func NewIdentity(certPEM, keyPEM, caPEM []byte) (*Identity, error) {
	c, err := parseCredentials(certPEM, keyPEM, caPEM)
	if err != nil {
		return nil, err
	}
	return &Identity{c}, nil
}

// DialSuccession connects to the node id at address with ProtoSuccession.
func (i *Identity) DialSuccession(ctx context.Context, id, address string) (net.Conn, error) {
	c, err := dial(ctx, tcp{}, ProtoSuccession, address, &tls.Config{
		MinVersion: tls.VersionTLS13, Certificates: []tls.Certificate{i.creds.cert}, ServerName: id + nameSuffix,
		NextProtos:         []string{ProtoSuccession, ProtoRPC}, // an older version chooses the second
		InsecureSkipVerify: true,                                // VerifyConnection checks the CA and the ID
		VerifyConnection:   func(cs tls.ConnectionState) error { return i.creds.verifyNode(cs, id) }})
	if err != nil {
		return nil, fmt.Errorf("connect to the node at %s: %w", address, err)
	}
	if c.ConnectionState().NegotiatedProtocol != ProtoSuccession {
		_ = dialed{c}.Close() // nothing was sent
		return nil, ErrOlderPeer
	}
	return dialed{c}, nil
}

// formerIdentity is who a recovered node was in its former cluster.
type formerIdentity struct {
	creds   *credentials
	handler func(Conn)
}

// HandleFormer serves ProtoSuccession to nodes that ask for former, an identity that this node had
// before a recovery. They are authenticated by the CAs of former, and can reach no other handler.
func (p *Port) HandleFormer(former *Identity, h func(Conn)) {
	p.former.Store(former.creds.id+nameSuffix, formerIdentity{former.creds, h})
}

// formerFor returns the former identity that a connection asks for, if any.
func (p *Port) formerFor(proto, serverName string) (formerIdentity, bool) {
	f, ok := p.former.Load(serverName)
	if !ok || proto != ProtoSuccession {
		return formerIdentity{}, false
	}
	return f.(formerIdentity), true
}

// configureSuccession adapts c if the client asks for ProtoSuccession.
func (p *Port) configureSuccession(c *tls.Config, hello *tls.ClientHelloInfo) {
	if !slices.Contains(hello.SupportedProtos, ProtoSuccession) {
		return
	}
	c.NextProtos, c.SessionTicketsDisabled = []string{ProtoSuccession}, true
	if f, ok := p.formerFor(ProtoSuccession, hello.ServerName); ok {
		c.Certificates = []tls.Certificate{f.creds.cert}
		c.VerifyConnection = func(cs tls.ConnectionState) error { return f.creds.verify(cs, x509.ExtKeyUsageClientAuth) }
	}
}

// serveFormer serves c if it is for a former identity, and reports whether it was.
func (p *Port) serveFormer(c *tls.Conn) bool {
	cs := c.ConnectionState()
	f, ok := p.formerFor(cs.NegotiatedProtocol, cs.ServerName)
	if !ok {
		return false
	}
	defer dialed{c}.Close()
	// The identity may have been registered during the handshake, which then used the current CA.
	if from, err := peerID(cs); err == nil && f.creds.verify(cs, x509.ExtKeyUsageClientAuth) == nil {
		f.handler(Conn{dialed{c}, from})
	}
	return true
}
