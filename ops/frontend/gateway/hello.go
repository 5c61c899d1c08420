package gateway

import (
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/cluster/transport"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/store"
)

func (g *Gateway) hello(key string, raw []byte) (News, error) {
	var h Hello
	if err := json.Unmarshal(raw, &h); err != nil {
		return News{}, fmt.Errorf("read the hello: %w", err)
	}
	h.tidy()
	g.mu.Lock()
	f := g.fronts[key]
	if f == nil {
		g.mu.Unlock()
		return News{Unknown: true}, nil
	}
	rejections := h.Rejections
	h.Rejections = nil
	f.hello, f.heard = h, time.Now()
	if h.Ready {
		f.served = f.heard
	}
	r := f.registration
	g.mu.Unlock()
	if report := g.cfg.OnRejection; report != nil {
		for _, rejection := range rejections[:min(len(rejections), MaxRejections)] {
			report(r.Name, rejection)
		}
	}
	return g.news(r)
}

// tidy bounds what goes into the state, into the DNS and onto administrators' screens.
func (h *Hello) tidy() {
	h.Version = strings.Map(func(r rune) rune {
		if r <= ' ' || r > '~' {
			return '?'
		}
		return r
	}, h.Version[:min(len(h.Version), 60)])
	h.Addresses = slices.DeleteFunc(h.Addresses[:min(len(h.Addresses), 2)], func(a netip.Addr) bool { return !a.IsValid() || a.Zone() != "" })
	if _, err := x509.ParsePKIXPublicKey(h.Key); err != nil || len(h.Key) > 2<<10 {
		h.Key = nil
	}
	if !h.Loopback.IsLoopback() || h.Loopback.Zone() != "" {
		h.Loopback = netip.Addr{}
	}
	maps.DeleteFunc(h.Ports, func(name string, _ uint16) bool { return Listeners[name] == "" })
	// As they come back from the record, with which they are compared.
	if len(h.Addresses) == 0 {
		h.Addresses = nil
	}
	if len(h.Ports) == 0 {
		h.Ports = nil
	}
}

func (g *Gateway) news(r registration) (News, error) {
	signer, roots, err := g.cfg.Authority()
	if err != nil {
		return News{}, err
	}
	trusted, err := transport.ParseCertificates(roots)
	if err != nil {
		return News{}, err
	}
	lookup := g.cfg.Lookup
	n := News{ID: g.cfg.ID, Standing: g.cfg.Fitness(), Cluster: Cluster{Stores: g.cfg.Stores()}, Name: r.Name, Hostname: r.Hostname, Certificates: g.tag(r, signer, g.cfg.Shared()),
		Policy: Policy{Refuse: config.FrontEndsRefuse.From(lookup), PerAddress: config.FrontEndsPerAddress.From(lookup), PerMinute: config.FrontEndsPerMinute.From(lookup),
			GreetDelay: config.SMTPGreetDelay.From(lookup), IMAPLineBytes: int(config.IMAPMaxLineBytes.From(lookup)),
			AllowedOrigins: config.WebAllowedOrigins.From(lookup)}}
	for _, root := range trusted {
		n.Pins = append(n.Pins, fmt.Sprintf("%x", sha256.Sum256(root.Raw)))
	}
	return n, nil
}

// tag stands for all that a front end's certificates depend on.
func (g *Gateway) tag(r registration, signer *transport.CA, shared *tls.Certificate) string {
	h := sha256.New()
	fmt.Fprintln(h, signer.Pin(), g.cfg.Names(r.Hostname))
	if shared != nil {
		h.Write(shared.Certificate[0])
	}
	return fmt.Sprintf("%x", h.Sum(nil)[:12])
}

// A front end asks again long before its certificate runs out. The certificate begins early, for clocks differ.
const (
	backdated = 30 * 24 * time.Hour
	lasts     = 360 * 24 * time.Hour
)

// certificates signs for serving clients only, and never a name of a node: so the certificate opens no door between nodes.
func (g *Gateway) certificates(r registration, request []byte) (c Certificates, err error) {
	signer, _, err := g.cfg.Authority()
	if err != nil {
		return c, err
	}
	now, shared := g.cfg.Now(), g.cfg.Shared()
	c.Tag = g.tag(r, signer, shared)
	names := slices.DeleteFunc(g.cfg.Names(r.Hostname), transport.NamesNode)
	if c.Own, err = signer.SignServer(request, now.Add(-backdated), now.Add(lasts), names...); err != nil || shared == nil {
		return c, err
	}
	c.Shared, err = pairOf(shared)
	return c, err
}

func pairOf(cert *tls.Certificate) (*KeyPair, error) {
	if cert == nil {
		return nil, store.Errorf(store.ErrNotFound, "the requested certificate does not exist")
	}
	key, err := x509.MarshalPKCS8PrivateKey(cert.PrivateKey)
	if err != nil {
		return nil, err
	}
	p := &KeyPair{Key: pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})}
	for _, der := range cert.Certificate {
		p.Chain = append(p.Chain, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})...)
	}
	return p, nil
}
