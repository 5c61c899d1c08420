package node

import (
	"context"
	"time"

	"github.com/quorumail/quorumail/cluster/transport"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/adminapi"
	"github.com/quorumail/quorumail/ops/certificate"
	"github.com/quorumail/quorumail/ops/certificate/renewal"
	"github.com/quorumail/quorumail/ops/certificate/uploaded"
	"github.com/quorumail/quorumail/ops/dnsplan"
	"github.com/quorumail/quorumail/ops/frontend/gateway"
	"github.com/quorumail/quorumail/ops/membership/join"
	"github.com/quorumail/quorumail/ops/node/internal/site"
	"github.com/quorumail/quorumail/protocol/web/setup"
)

// openSite creates the parts that present the cluster to the outside: the certificates, the gateway
// for front ends and the DNS plan.
func (n *node) openSite() {
	s := &site.Site{Node: n.cfg, ID: n.id.ID, Replica: n.replica, Ready: n.ready, Roster: n.roster, Lookup: n.directory.Lookup}
	n.site = s
	n.renewal = renewal.New(renewal.Config{Store: n.replica, Sealer: n.keys.Early(), IsLeader: n.roster.IsLeader, Names: s.NamesToCertify,
		Zone: s, Notice: s.KeyNotice, Version: n.version, Now: n.roster.Now, Metrics: n.meters.ACME, Logger: n.log,
		Shown: func() (string, time.Time) { return string(n.certificate.Origin()), n.certificate.Until() }})
	n.uploaded = uploaded.New(uploaded.Config{Store: n.replica, Sealer: n.keys.Early(), ACME: n.renewal, Names: s.NamesToCertify,
		Trusted: s.PubliclyTrusted, Notice: s.KeyNotice, Now: n.roster.Now, Logger: n.log})
	s.Shared = n.uploaded
	n.joinLimiter = join.NewLimiter()
	n.gateway = n.newGateway()
	n.certificate = n.newCertificate()
	dkimKeys := adminapi.New(adminapi.Config{Store: n.replica, Secrets: &n.keys.Sealer, Logger: n.log})
	n.planner = &dnsplan.Planner{Store: n.replica, Self: string(n.id.ID), Node: n.cfg, Lookup: n.directory.Lookup, DKIM: dkimKeys.PublishedDKIM,
		Certified: n.certificate.Covers, Trusted: s.PubliclyTrusted, FrontEnds: n.gateway.List, AskStoreNode: s.AskStoreNode, Logger: n.log,
		LacksAddress: func(host string) bool { return n.zones != nil && n.zones.LacksAddress(host) },
		Zones:        func(ctx context.Context) ([]admin.Zone, error) { return n.zones.List(ctx, admin.Empty{}) }}
	s.Renewal, s.Gateway, s.Certificate, s.Planner = n.renewal, n.gateway, n.certificate, n.planner
}

func (n *node) newGateway() *gateway.Gateway {
	return gateway.New(gateway.Config{ID: string(n.id.ID), Store: n.replica, Lookup: n.directory.Lookup, Fitness: n.ready.Fitness, Logger: n.log,
		Stores: func() (list []gateway.Store) {
			for _, s := range n.roster.StoreNodes() {
				list = append(list, gateway.Store{ID: string(s.ID), Address: s.Address})
			}
			return list
		},
		NameFree: func(name string) error {
			v := n.replica.View()
			defer v.Close()
			return join.CheckName(v, n.cluster.Configuration(), "", name)
		},
		MayTry:    n.joinLimiter.Allow,
		Authority: func() (*transport.CA, []byte, error) { return n.keys.Trust.Authority() },
		Names:     n.site.ClientNames,
		Shared:    n.uploaded.Certificate,
		Challenge: n.renewal.ChallengeCertificate,
		StateKey:  n.keys.SessionStateKey,
		Now:       n.roster.Now,

		OnRejection: func(frontEnd string, r gateway.Rejection) { n.rejections.RecordAt(frontEnd, r.Client, r.Reply) }})
}

// newCertificate returns the keeper of the certificate that mail clients see. It comes from the
// configured files, from an upload, from ACME, or from the cluster's CA.
func (n *node) newCertificate() *certificate.Keeper {
	return certificate.New(certificate.Config{Node: n.cfg.Name, Cert: n.cfg.TLS.Cert, Key: n.cfg.TLS.Key, ACME: n.uploaded, Uploaded: n.uploaded.InUse,
		DataDir: n.cfg.DataDir, Authority: n.keys.Authority,
		Await: func(ctx context.Context) error {
			_, err := n.keys.WaitAuthority(ctx)
			return err
		},
		Names:  func() []string { return n.site.ClientNames(n.cfg.Hostname) },
		Now:    n.roster.Now, // clients reject a certificate that was issued with a wrong clock
		Logger: n.log})
}

// announceName publishes this node's hostname to the DNS plan once the node is ready.
func (n *node) announceName(ctx context.Context) error {
	if n.ready.Wait(ctx) != nil {
		return nil
	}
	return n.planner.Announce(ctx)
}

// clientSetup returns the autoconfiguration service for mail clients.
func (n *node) clientSetup() *setup.Service {
	return &setup.Service{Describe: n.site.Describe, Accounts: setup.Stored{View: n.replica.View, ReadBarrier: n.replica.ReadBarrier}, Sealer: &n.keys.Sealer,
		Certificate: n.certificate.Get, Now: n.roster.Now, Logger: n.log}
}

func (n *node) runGateway(ctx context.Context) error { return n.gateway.Run(ctx, n.port.Load()) }
