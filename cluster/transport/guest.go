package transport

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"syscall"
	"time"
)

// The protocols of guests. A guest has a key and no certificate of the cluster's CA, so no program of any release takes it for a member. The port lets
// every key in, and Conn.From is its KeyID: whoever serves these protocols decides which keys count.
const (
	ProtoFront = "qm-front/1" // the calls of a front end
	ProtoCarry = "qm-carry/1" // one client's session
)

func forGuests(proto string) bool { return proto == ProtoFront || proto == ProtoCarry }

// KeyID names the key of a certificate.
func KeyID(c *x509.Certificate) string {
	sum := sha256.Sum256(c.RawSubjectPublicKeyInfo)
	return hex.EncodeToString(sum[:])
}

// NamesNode tells whether a certificate for this host name would pass for a node's.
func NamesNode(host string) bool {
	return strings.HasSuffix("."+strings.TrimSuffix(strings.ToLower(host), "."), nameSuffix)
}

// Guest dials nodes with a key of its own.
type Guest struct{ cert tls.Certificate }

// NewGuest takes a key that NewKey made.
func NewGuest(keyPEM []byte) (*Guest, error) {
	key, err := parseKey(keyPEM)
	if err != nil {
		return nil, fmt.Errorf("read the key: %w", err)
	}
	template := &x509.Certificate{SerialNumber: serial()}
	der, err := x509.CreateCertificate(rand.Reader, template, template, &key.PublicKey, key)
	if err != nil {
		return nil, fmt.Errorf("wrap the key in a certificate: %w", err)
	}
	return &Guest{tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}}, nil
}

// Dial connects to any node whose certificate leads to an authority with one of the pins, or to a successor of one.
func (g *Guest) Dial(ctx context.Context, proto, address string, pins [][32]byte) (net.Conn, error) {
	c, err := dial(ctx, tcp{}, proto, address, &tls.Config{MinVersion: tls.VersionTLS13, NextProtos: []string{proto}, Certificates: []tls.Certificate{g.cert},
		InsecureSkipVerify: true, // the pins decide
		VerifyConnection:   func(cs tls.ConnectionState) error { return verifyPinned(cs, pins, errForeign) }})
	if err != nil {
		if strings.Contains(err.Error(), "no application protocol") { // the alert has no type of its own
			err = errors.New("the node runs an older version, which does not support front ends")
		}
		return nil, fmt.Errorf("connect to the node at %s: %w", address, err)
	}
	if proto == ProtoCarry {
		bePatient(c.NetConn())
	}
	return dialed{c}, nil
}

// verifyPinned accepts a node only: the authority also certifies front ends for their clients, and these must not pass for the cluster.
func verifyPinned(cs tls.ConnectionState, pins [][32]byte, unknown error) error {
	i := slices.IndexFunc(cs.PeerCertificates, func(c *x509.Certificate) bool { return slices.Contains(pins, sha256.Sum256(c.Raw)) })
	if i < 0 {
		return unknown
	}
	if _, err := peerID(cs); err != nil {
		return err
	}
	return verify(cs.PeerCertificates, cs.PeerCertificates[i], x509.ExtKeyUsageServerAuth)
}

// bePatient suits a connection to a client's session: there are thousands of them, mostly idle, and a slow client may take nothing for long.
func bePatient(c net.Conn) {
	if t, ok := c.(*net.TCPConn); ok {
		_ = t.SetKeepAliveConfig(net.KeepAliveConfig{Enable: true, Idle: 20 * time.Second, Interval: 5 * time.Second, Count: 3}) // else the kernel's defaults hold
		userTimeout(t, 0)
	}
}

// Ended tells, without reading, whether this machine knows already that the node has closed a connection of Guest.Dial.
func Ended(c net.Conn) (ended bool) {
	d, ok := c.(dialed)
	if !ok {
		return false
	}
	raw, err := d.NetConn().(*net.TCPConn).SyscallConn()
	if err != nil {
		return true
	}
	err = raw.Control(func(fd uintptr) {
		n, _, err := syscall.Recvfrom(int(fd), make([]byte, 1), syscall.MSG_PEEK|syscall.MSG_DONTWAIT)
		ended = n == 0 && err == nil || errors.Is(err, syscall.ECONNRESET)
	})
	return ended || err != nil
}
