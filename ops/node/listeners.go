package node

import (
	"context"
	"crypto/tls"
	"net"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/metrics"
	"github.com/quorumail/quorumail/ops/node/internal/serving"
	"github.com/quorumail/quorumail/protocol/smtp/smtpd"
	"github.com/quorumail/quorumail/store"
)

// clientListeners lists the listeners for clients by their names in the configuration. To add a
// protocol, add a line here.
func (n *node) clientListeners() []serving.Listener {
	ldapServer := n.ldapServers()
	return []serving.Listener{
		{Name: "smtp", Server: n.smtpServer(smtpd.MX)},
		{Name: "submission", Server: n.smtpServer(smtpd.Submission)},
		{Name: "submissions", Server: n.smtpServer(smtpd.Submissions)},
		{Name: "lmtp", Server: n.smtpServer(smtpd.LMTP)},
		{Name: "imap", Server: n.imapServer},
		{Name: "imaps", Server: n.imapServer, ImplicitTLS: true},
		{Name: "pop3", Server: n.pop3Server, Optional: ":110"},
		{Name: "pop3s", Server: n.pop3Server, ImplicitTLS: true, Optional: ":995"},
		{Name: "managesieve", Server: n.manageSieveServer, Optional: ":4190"},
		{Name: "ldap", Server: ldapServer},
		{Name: "ldaps", Server: ldapServer, ImplicitTLS: true},
		{Name: "https", Server: n.httpsServer, Optional: ":443", OpenWhile: n.ready.ServesReaders},
	}
}

// tunneledListeners lists the listeners whose sessions front ends forward to this node.
func (n *node) tunneledListeners() []serving.Listener {
	return []serving.Listener{
		{Name: "smtp", Server: n.smtpServer(smtpd.MX)},
		{Name: "submission", Server: n.smtpServer(smtpd.Submission)},
		{Name: "submissions", Server: n.smtpServer(smtpd.Submissions)},
		{Name: "imap", Server: n.imapServer},
		{Name: "pop3", Server: n.pop3Server},
		{Name: "managesieve", Server: n.manageSieveServer},
		{Name: "https", Server: n.tunneledHTTPS},
		{Name: "http", Server: n.tunneledHTTP},
	}
}

func (n *node) newClients() *serving.Clients {
	c := &serving.Clients{Ports: n.ports, TLS: n.tickets.Use(&tls.Config{MinVersion: tls.VersionTLS12, GetCertificate: n.certificate.Get}),
		Listeners: n.clientListeners(), Tunneled: n.tunneledListeners(), Tunnel: n.gateway.Listen, Ready: n.ready, Cluster: n.cluster,
		Duty: n.duty, Queue: n.mailflow.Queue, Lookup: n.directory.Lookup, Sessions: n.meters.Sessions, HasZones: n.site.HasZones}
	if n.role != store.RoleStore {
		c.Tunneled = nil // the configuration has no listeners of its own either
	}
	n.replica.OnRevoked(c.Revoke)
	return c
}

// service is a listener that is not for mail clients. It serves from early in the start until the
// end of the stop. The function that open returns serves until its context ends.
type service struct {
	name string
	open func(context.Context) (serve func(context.Context) error, err error)
}

// startServices starts the admin, metrics, HTTP and DNS listeners.
func (n *node) startServices(ctx context.Context, parts *serving.Group) error {
	return n.startConfigured(ctx, parts, append(n.adminServices(n.admin),
		service{"metrics", n.listenMetrics},
		service{"http", n.listenHTTP},
		service{"dns", n.listenDNS},
		service{"dns_tls", n.listenDNSOverTLS},
	))
}

// startConfigured starts the services that have an address in the configuration.
func (h *host) startConfigured(ctx context.Context, parts *serving.Group, services []service) error {
	for _, s := range services {
		if h.cfg.Listeners.ByName()[s.name] == "" {
			continue
		}
		serve, err := s.open(ctx)
		if err != nil {
			return err
		}
		parts.Start(ctx, s.name, serve)
	}
	return nil
}

// adminServices returns the two listeners of the admin API.
func (h *host) adminServices(s *admin.Server) []service {
	of := func(name string, serve func(context.Context, net.Listener) error) service {
		return service{name, func(context.Context) (func(context.Context) error, error) {
			l, err := h.ports.ListenAdmin(name, h.cfg.Listeners.ByName()[name])
			return func(ctx context.Context) error { return serve(ctx, l) }, err
		}}
	}
	return []service{of("admin", s.Serve), of("admin_socket", s.ServeSocket)}
}

func (h *host) serveMetrics(cfg metrics.Config) (func(context.Context) error, error) {
	m, err := metrics.New(cfg)
	if err != nil {
		return nil, err
	}
	l, err := h.ports.Listen("metrics", h.cfg.Listeners.Metrics)
	return func(ctx context.Context) error { return m.Serve(ctx, l) }, err
}
