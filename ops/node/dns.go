package node

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"net/netip"

	"golang.org/x/sync/errgroup"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/ops/certificate"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/nameserver"
	"github.com/quorumail/quorumail/ops/nameserver/dnsd"
	"github.com/quorumail/quorumail/ops/nameserver/office"
	"github.com/quorumail/quorumail/ops/node/internal/ready"
	"github.com/quorumail/quorumail/ops/node/internal/site"
	"github.com/quorumail/quorumail/queue/route/dns"
)

// openResolver creates the resolver that mail delivery and the LAN share.
func (n *node) openResolver() (err error) {
	zones := site.LANZones{Site: n.site, ServesLAN: func() bool { return n.office.On() }}
	n.resolver, err = dns.New(dns.Config{Servers: config.List(n.cfg.DNS.Servers), Validating: config.List(n.cfg.DNS.Validating), Zones: zones,
		Logger: n.log, Metrics: n.meters.Resolver})
	if err != nil {
		return err
	}
	n.office = office.New(office.Config{Client: n.resolver, Lookup: n.directory.Lookup, Logger: n.log})
	n.replica.OnSettings(n.office.Follow)
	n.office.Follow() // the settings may have changed meanwhile
	return nil
}

// lookupHost resolves a name that a user or a sender chose. It uses dns.servers, as delivery does.
func (n *node) lookupHost(ctx context.Context, _, host string) ([]netip.Addr, error) {
	answer, err := n.resolver.LookupAddrs(ctx, host, dns.Any)
	return answer.Records, err
}

// openNameServer creates the name server. It answers from local data before the node is ready.
func (n *node) openNameServer() {
	cfg := nameserver.Config{Self: string(n.id.ID), Name: n.cfg.Name, DataDir: n.cfg.DataDir, Store: n.replica, Sealer: n.keys.Early(),
		Site: n.site.Content, Ready: n.site.HostReady, CaughtUp: n.ready.ServesReaders, Leads: n.site.KeepsZones, Others: n.site.AwaitRevision, ParentDS: n.planner.ParentDS,
		Keys: func() ([][]byte, bool) {
			return n.certificate.PublicKeys(), n.certificate.Origin() != certificate.FromFiles
		},
		Listener: n.cfg.Listeners.DNS != "" || n.cfg.Listeners.DNSTLS != "", Now: n.roster.Now, Logger: n.log}
	if at, err := netip.ParseAddrPort(n.cfg.Listeners.DNS); err == nil && !at.Addr().IsUnspecified() {
		cfg.Source = at.Addr().Unmap()
	}
	zones := nameserver.New(cfg)
	n.cluster.Handle(nameserver.MethodRevision, func(ctx context.Context, _ cluster.ServerID, req []byte) ([]byte, error) {
		return nil, zones.AwaitRevision(ctx, req)
	})
	n.zones, n.site.Zones = zones, zones
	n.dnsServer = dnsd.New(dnsd.Config{Zones: zones.Zones, MayRecurse: n.office.Serves, Recurse: n.office.Answer, RatePerNetwork: n.cfg.Limits.DNSAnswers,
		MaxConnections: min(n.cfg.Limits.MaxConnections, 1000), Metrics: n.meters.DNSServer, Logger: n.log})
}

// listenDNS serves even without a quorum and while the node is drained.
func (n *node) listenDNS(context.Context) (func(context.Context) error, error) {
	l, err := n.ports.Listen("dns", n.cfg.Listeners.DNS)
	if err != nil {
		return nil, err
	}
	at := l.Addr().(*net.TCPAddr)
	socket, err := net.ListenUDP("udp", &net.UDPAddr{IP: at.IP, Port: at.Port, Zone: at.Zone})
	if err != nil {
		_ = l.Close()
		return nil, fmt.Errorf("listen for dns over UDP: %s", config.PortTrouble(n.cfg.Listeners.DNS, err))
	}
	return func(ctx context.Context) error {
		n.zones.AwaitHosts(ctx) // queries wait in the sockets
		both, ctx := errgroup.WithContext(ctx)
		both.Go(func() error { return n.dnsServer.Serve(ctx, l) })
		both.Go(func() error { return n.dnsServer.ServeUDP(ctx, socket) })
		return both.Wait()
	}, nil
}

func (n *node) listenDNSOverTLS(context.Context) (func(context.Context) error, error) {
	l, err := n.ports.Listen("dns_tls", n.cfg.Listeners.DNSTLS)
	if err != nil {
		return nil, err
	}
	tc := &tls.Config{MinVersion: tls.VersionTLS12, NextProtos: []string{"dot"}, GetCertificate: func(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
		if n.certificate.Until().IsZero() {
			return nil, ready.ErrStarting
		}
		return n.certificate.Get(hello)
	}}
	return func(ctx context.Context) error {
		n.zones.AwaitHosts(ctx)
		return n.dnsServer.Serve(ctx, tls.NewListener(l, n.tickets.Use(tc)))
	}, nil
}
