package transport

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"math/big"
	"net"
	"strings"
	"time"
)

// nameSuffix makes a server id the DNS name in its certificate.
const nameSuffix = ".node.quorumail.internal"

// certificateLife is long, for mail clients have to trust the authority anew after it. Between nodes no date counts (see verify).
const certificateLife = 20 * 365 * 24 * time.Hour

// CA is the cluster's own certificate authority.
type CA struct {
	Cert *x509.Certificate
	key  *ecdsa.PrivateKey
	// lineage has two certificates for each former authority, the latest first: the one that it issued for its successor, and its own.
	lineage []*x509.Certificate
}

// NewCA makes an authority.
func NewCA(clusterName string) (*CA, error) { return newCA(clusterName, time.Now()) }

func newCA(clusterName string, now time.Time) (*CA, error) {
	return selfSigned(pkix.Name{CommonName: "Quorumail cluster " + clusterName}, now.Add(-time.Hour), now.Add(certificateLife))
}

func selfSigned(name pkix.Name, from, until time.Time) (*CA, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, fmt.Errorf("generate the CA key: %w", err)
	}
	tmpl := &x509.Certificate{SerialNumber: serial(), Subject: name, NotBefore: from, NotAfter: until, IsCA: true, BasicConstraintsValid: true,
		KeyUsage: x509.KeyUsageCertSign | x509.KeyUsageCRLSign}
	der, err := x509.CreateCertificate(rand.Reader, tmpl, tmpl, &key.PublicKey, key)
	if err != nil {
		return nil, fmt.Errorf("sign the CA certificate: %w", err)
	}
	cert, err := x509.ParseCertificate(der)
	if err != nil {
		return nil, err
	}
	return &CA{Cert: cert, key: key}, nil
}

// ParseCA reads what PEM or LineagePEM, and KeyPEM wrote.
func ParseCA(certPEM, keyPEM []byte) (*CA, error) {
	chain, err := ParseCertificates(certPEM)
	if err != nil {
		return nil, err
	}
	key, err := parseKey(keyPEM)
	if err != nil {
		return nil, fmt.Errorf("read the CA key: %w", err)
	}
	return &CA{Cert: chain[0], key: key, lineage: chain[1:]}, nil
}

// PEM is the authority's certificate.
func (c *CA) PEM() []byte { return certPEM(c.Cert.Raw) }

// KeyPEM is its private key: whoever has it can make itself a node.
func (c *CA) KeyPEM() ([]byte, error) { return keyPEM(c.key) }

// Pin is the fingerprint that an invite carries.
func (c *CA) Pin() [32]byte { return sha256.Sum256(c.Cert.Raw) }

// NewKey makes a node's private key and a request to certify it.
func NewKey() (key, request []byte, err error) {
	k, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, nil, fmt.Errorf("generate the node's key: %w", err)
	}
	if key, err = keyPEM(k); err != nil {
		return nil, nil, err
	}
	request, err = Request(key)
	return key, request, err
}

// Request asks for a certificate for a key that NewKey made.
func Request(key []byte) ([]byte, error) {
	k, err := parseKey(key)
	if err != nil {
		return nil, err
	}
	request, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{}, k)
	if err != nil {
		return nil, fmt.Errorf("create the certificate request: %w", err)
	}
	return request, nil
}

func parseKey(raw []byte) (*ecdsa.PrivateKey, error) {
	block, _ := pem.Decode(raw)
	if block == nil {
		return nil, errors.New("the key is not in PEM format")
	}
	return x509.ParseECPrivateKey(block.Bytes)
}

// SignNode certifies the key in request as the node id's.
func (c *CA) SignNode(request []byte, id string) ([]byte, error) {
	// As long as the authority, whatever this machine's clock says: programs of the time before compare the dates.
	return c.SignNodeAt(request, id, c.Cert.NotBefore)
}

// SignNodeAt is SignNode with a certificate that tells when it was made.
func (c *CA) SignNodeAt(request []byte, id string, now time.Time) ([]byte, error) {
	return c.sign(request, c.lineage, &x509.Certificate{Subject: pkix.Name{CommonName: id}, DNSNames: []string{id + nameSuffix}, NotBefore: c.Clamp(now), NotAfter: c.Cert.NotAfter,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}})
}

// SignServer certifies the key in request for mail clients that connect to one of hosts, from one moment until another.
func (c *CA) SignServer(request []byte, from, until time.Time, hosts ...string) ([]byte, error) {
	t := &x509.Certificate{Subject: pkix.Name{CommonName: hosts[0]}, NotBefore: from, NotAfter: until, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}}
	for _, h := range hosts {
		if ip := net.ParseIP(h); ip != nil {
			t.IPAddresses = append(t.IPAddresses, ip)
		} else {
			t.DNSNames = append(t.DNSNames, h)
		}
	}
	return c.sign(request, withoutRoots(c.lineage), t)
}

// sign returns the new certificate, followed by chain.
func (c *CA) sign(request []byte, chain []*x509.Certificate, t *x509.Certificate) ([]byte, error) {
	req, err := x509.ParseCertificateRequest(request)
	if err != nil {
		return nil, fmt.Errorf("read the certificate request: %w", err)
	}
	if err := req.CheckSignature(); err != nil {
		return nil, fmt.Errorf("check the certificate request: %w", err)
	}
	t.SerialNumber = serial()
	t.KeyUsage = x509.KeyUsageDigitalSignature
	der, err := x509.CreateCertificate(rand.Reader, t, c.Cert, req.PublicKey, c.key)
	if err != nil {
		return nil, fmt.Errorf("sign the certificate: %w", err)
	}
	return appendPEM(certPEM(der), chain), nil
}

// ParseCertificate reads one certificate in PEM.
func ParseCertificate(raw []byte) (*x509.Certificate, error) {
	block, _ := pem.Decode(raw)
	if block == nil {
		return nil, errors.New("the certificate is not in PEM format")
	}
	return x509.ParseCertificate(block.Bytes)
}

func certPEM(der []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
}

func keyPEM(k *ecdsa.PrivateKey) ([]byte, error) {
	der, err := x509.MarshalECPrivateKey(k)
	if err != nil {
		return nil, fmt.Errorf("encode the key: %w", err)
	}
	return pem.EncodeToMemory(&pem.Block{Type: "EC PRIVATE KEY", Bytes: der}), nil
}

func serial() *big.Int {
	n, err := rand.Int(rand.Reader, new(big.Int).Lsh(big.NewInt(1), 120))
	if err != nil {
		panic(err) // crypto/rand never fails
	}
	return n
}

var errNoCertificate = errors.New("the peer presented no certificate")

// peerID is the server id in a verified peer's certificate.
func peerID(cs tls.ConnectionState) (string, error) {
	if len(cs.PeerCertificates) == 0 {
		return "", errNoCertificate
	}
	return nodeID(cs.PeerCertificates[0])
}

// nodeID is the server id that a certificate names.
func nodeID(c *x509.Certificate) (string, error) {
	for _, n := range c.DNSNames {
		if id, ok := strings.CutSuffix(n, nameSuffix); ok {
			return id, nil
		}
	}
	return "", errors.New("the certificate names no node")
}
