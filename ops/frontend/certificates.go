package frontend

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"github.com/quorumail/quorumail/cluster/transport"
	"github.com/quorumail/quorumail/ops/frontend/gateway"
)

const (
	// renewAfter is far within the life of a certificate from the cluster's CA.
	renewAfter = 90 * 24 * time.Hour
	// protoChallenge is what an ACME server speaks for TLS-ALPN-01 (RFC 8737 §6.2).
	protoChallenge = "acme-tls/1"
)

// certificates are what clients see.
type certificates struct {
	files        func(*tls.ClientHelloInfo) (*tls.Certificate, error)
	key, request []byte
	challenges   *rate.Limiter // anybody can ask for one, and each is a call to the inside

	list atomic.Pointer[[]*tls.Certificate] // the cluster's, if there is one, and then its own

	fetching sync.Mutex
	tag      string    // guarded by fetching
	fetched  time.Time // guarded by fetching
}

func newCertificates(cfg Config) (c *certificates, err error) {
	c = &certificates{files: cfg.Files, challenges: rate.NewLimiter(20, 200)}
	if c.files != nil {
		return c, nil
	}
	if c.key, err = loadKey(cfg.DataDir, tlsKeyFile); err != nil {
		return nil, err
	}
	if c.request, err = transport.Request(c.key); err != nil {
		return nil, fmt.Errorf("%s: %w", tlsKeyFile, err)
	}
	return c, nil
}

// follow fetches the certificates if a node has others.
func (c *certificates) follow(ctx context.Context, from *transport.Caller, tag string) error {
	if c.files != nil || !c.fetching.TryLock() {
		return nil
	}
	defer c.fetching.Unlock()
	if tag == c.tag && time.Since(c.fetched) < renewAfter {
		return nil
	}
	var got gateway.Certificates
	if err := call(ctx, from, helloTimeout, gateway.MethodCertificate, c.request, &got); err != nil {
		return err
	}
	var list []*tls.Certificate
	for _, p := range []*gateway.KeyPair{got.Shared, {Chain: got.Own, Key: c.key}} {
		if p == nil {
			continue
		}
		pair, err := tls.X509KeyPair(p.Chain, p.Key)
		if err != nil {
			return err
		}
		list = append(list, &pair)
	}
	c.list.Store(&list)
	c.tag, c.fetched = got.Tag, time.Now()
	return nil
}

func (c *certificates) shown() []*tls.Certificate {
	if c.files != nil {
		if cert, err := c.files(nil); err == nil && cert != nil {
			return []*tls.Certificate{cert}
		}
	} else if list := c.list.Load(); list != nil {
		return *list
	}
	return nil
}

// get is a tls.Config's GetCertificate: the first that has the name which the client means, or else the first.
func (c *certificates) get(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
	list := c.shown()
	if len(list) == 0 {
		return nil, errors.New("the front end has no certificate yet")
	}
	host := hello.ServerName
	if host == "" { // who was given an address sends no name (RFC 6066 §3)
		host, _, _ = net.SplitHostPort(hello.Conn.LocalAddr().String())
	}
	return list[max(slices.IndexFunc(list, func(c *tls.Certificate) bool { return c.Leaf.VerifyHostname(host) == nil }), 0)], nil
}

func (f *FrontEnd) tlsConfig() *tls.Config {
	return &tls.Config{MinVersion: tls.VersionTLS12, GetCertificate: f.certs.get}
}

// answerChallenge is a tls.Config's GetConfigForClient. It shows an ACME server what the cluster has for it, and leaves other clients alone.
func (f *FrontEnd) answerChallenge(hello *tls.ClientHelloInfo) (*tls.Config, error) {
	if !slices.Equal(hello.SupportedProtos, []string{protoChallenge}) {
		return nil, nil
	}
	f.mu.Lock()
	u := f.nearest(nil)
	f.mu.Unlock()
	if u == nil || !f.certs.challenges.Allow() {
		return nil, errNoStore
	}
	var p gateway.KeyPair
	if err := call(hello.Context(), f.callerOf(u), 5*time.Second, gateway.MethodChallenge, []byte(hello.ServerName), &p); err != nil {
		return nil, err
	}
	pair, err := tls.X509KeyPair(p.Chain, p.Key)
	return &tls.Config{MinVersion: tls.VersionTLS12, NextProtos: []string{protoChallenge}, Certificates: []tls.Certificate{pair}}, err
}
