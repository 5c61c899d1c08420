package dnsplan

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/protocol/dmarc"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/queue/route/dns"
	"github.com/quorumail/quorumail/store"
	storerecord "github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/replica"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

const (
	checkTime   = 8 * time.Second // for all questions about a domain
	barrierTime = time.Second     // after which this node's copy has to do
)

// Planner answers for a running node. All fields but Zones, FrontEnds and LacksAddress are required.
type Planner struct {
	Store     *replica.Replica
	Self      string // this node's id
	Node      *config.Config
	Lookup    config.Lookup
	DKIM      func(v *state.View, domain string) ([]admin.DKIMKeys, error) // the keys that others need to know
	Certified func(host string) bool                                       // the certificate for clients has the name
	Trusted   func(host string) bool                                       // and is not of the cluster's own CA
	Zones     func(context.Context) ([]admin.Zone, error)                  // of the site's own name server; may be nil
	FrontEnds func() []admin.FrontEnd
	Logger    *slog.Logger

	// LacksAddress reports whether a host name is in one of the site's zones and has no address there.
	LacksAddress func(host string) bool

	// AskStoreNode, which is optional, lets a witness or a replica get the result of Records, or of
	// Check, from a store node. If it returns false, this node works the result out itself.
	AskStoreNode func(ctx context.Context, check bool, req admin.DNSRequest, res any) bool
}

// Register makes the planner answer its methods.
func (p *Planner) Register(s *admin.Server) {
	admin.Handle(s, "dns.records", p.Records)
	admin.Handle(s, "dns.check", p.Check)
	s.Describe(admin.Method{Name: "dns.records", Summary: "List the recommended DNS records of one domain or all domains", Effect: admin.Reads, Who: admin.DomainAdmins, Subject: "domain"})
	s.Describe(admin.Method{Name: "dns.check", Summary: "Check a domain's published DNS records", Effect: admin.Reads, Who: admin.DomainAdmins, Subject: "domain"})
}

// Records is the plan for a domain, or for all. store.ErrNotFound, store.ErrInvalid.
func (p *Planner) Records(ctx context.Context, r admin.DNSRequest) ([]admin.DNSDomain, error) {
	if plans := []admin.DNSDomain{}; p.AskStoreNode != nil && p.AskStoreNode(ctx, false, r, &plans) {
		return plans, nil
	}
	sites, err := p.sites(ctx, r.Domain)
	if err != nil {
		return nil, err
	}
	zones, err := p.zones(ctx)
	out := []admin.DNSDomain{}
	for _, s := range sites {
		plan := s.Plan()
		for _, z := range withZones(&plan, zones) {
			plan.Parent = append(plan.Parent, z.Parent...)
		}
		out = append(out, plan)
	}
	return out, err
}

func (p *Planner) zones(ctx context.Context) ([]admin.Zone, error) {
	if p.Zones == nil {
		return nil, nil
	}
	return p.Zones(ctx)
}

// Check compares a domain's plan with the DNS, and what the zones above say of the site's own. A zone that is no domain has only that. store.ErrNotFound,
// store.ErrInvalid.
func (p *Planner) Check(ctx context.Context, r admin.DNSRequest) (admin.DNSDomain, error) {
	if r.Domain == "" {
		return admin.DNSDomain{}, store.Errorf(store.ErrInvalid, "specify the domain to check")
	}
	if checked := (admin.DNSDomain{}); p.AskStoreNode != nil && p.AskStoreNode(ctx, true, r, &checked) {
		return checked, nil
	}
	zones, err := p.zones(ctx)
	if err != nil {
		return admin.DNSDomain{}, err
	}
	out := admin.DNSDomain{Domain: ascii(r.Domain), Records: []admin.DNSRecord{}, Notes: []admin.DNSNote{}}
	sites, err := p.sites(ctx, r.Domain)
	isZone := slices.ContainsFunc(zones, func(z admin.Zone) bool { return z.Zone == out.Domain })
	if err != nil && !(isZone && (errors.Is(err, store.ErrNotFound) || errors.Is(err, store.ErrInvalid))) {
		return admin.DNSDomain{}, err
	}
	resolver, err := p.resolver()
	if err != nil {
		return admin.DNSDomain{}, err
	}
	ctx, cancel := context.WithTimeout(ctx, checkTime)
	defer cancel()
	asked := p.asks(out.Domain)
	for _, s := range sites {
		if s.Zones, out = zones, s.Plan(); asked {
			out = s.Check(ctx, resolver)
		}
	}
	for _, z := range withZones(&out, zones) {
		if asked && p.asks(z.Zone) {
			out.Parent = append(out.Parent, CheckDelegation(ctx, z, resolver, askServer)...)
		} else {
			out.Parent = append(out.Parent, notAsked(admin.DNSDomain{Parent: z.Parent}).Parent...)
		}
	}
	if !asked {
		return notAsked(out), nil
	}
	out.Verdict = worst(slices.Concat(out.Records, out.Parent))
	return out, nil
}

// resolver is a new one: the world has not this machine's hosts file, and a record that was just corrected must not come from our cache.
func (p *Planner) resolver() (*dns.Client, error) {
	return dns.New(dns.Config{Servers: config.List(p.Node.DNS.Servers), HostsFile: os.DevNull, Logger: p.Logger})
}

const reservedText = "the name is reserved for testing and is looked up only if dns.servers is set"

// asks tells whether the DNS is asked about a name. The world's has nothing to say of the reverse zones of networks that are private or for documentation.
func (p *Planner) asks(name string) bool {
	return p.Node.DNS.Servers != "" || !Reserved(name) && !slices.ContainsFunc(strings.Fields("10 127 168.192 2.0.192 100.51.198 113.0.203"),
		func(network string) bool { return dmarc.Within(name, network+".in-addr.arpa") }) && !dmarc.Within(name, "8.b.d.0.1.0.0.2.ip6.arpa")
}

// Reserved tells the names of RFC 2606. Nobody can put records for these into the world's DNS.
func Reserved(domain string) bool {
	return slices.ContainsFunc([]string{"test", "example", "invalid", "localhost", "example.com", "example.net", "example.org"},
		func(top string) bool { return dmarc.Within(domain, top) })
}

func notAsked(d admin.DNSDomain) admin.DNSDomain {
	v := unknown(reservedText)
	for _, list := range [][]admin.DNSRecord{d.Records, d.Parent} {
		for i := range list {
			list[i].Verdict, list[i].Reason, list[i].Detail = v.verdict, v.reason, v.detail
		}
	}
	d.Verdict = v.verdict
	return d
}

func (p *Planner) sites(ctx context.Context, name string) (sites []Site, err error) {
	_ = storerecord.BarrierWithin(ctx, barrierTime, p.Store) // the records are needed without a majority, too
	v := p.Store.View()
	defer v.Close()
	domains, err := chosenDomains(v, name)
	if err != nil {
		return nil, err
	}
	ports, err := p.planPorts(v)
	if err != nil {
		return nil, err
	}
	return p.sitesOf(v, domains, ports)
}

func (p *Planner) sitesOf(v *state.View, domains []*storepb.Domain, ports map[string]uint16) (sites []Site, err error) {
	routes, err := v.Routes()
	if err != nil {
		return nil, err
	}
	s := Site{ClientName: ascii(config.ClientName(p.Lookup)), Ports: ports, Balanced: len(p.Node.Listeners.ProxyFrom) > 0,
		Reports: config.ReportsAddresses.From(p.Lookup), Certified: p.Certified, Trusted: p.Trusted, HTTP: p.Node.Listeners.HTTP != "",
		Smarthost: slices.ContainsFunc(routes, func(r *storepb.DomainRoute) bool { return r.Domain == "*" && r.Kind == "smarthost" })}
	if s.Nodes, s.Unknown, err = p.nodes(v); err != nil {
		return nil, err
	}
	if len(s.Nodes) == 0 { // only on a witness or a replica
		return nil, store.Errorf(store.ErrUnavailable, "no store node has announced its hostname yet")
	}
	s.putBehind(p.Fronts())
	if s.Policy, err = p.policy(v, s); err != nil {
		return nil, err
	}
	for _, d := range domains {
		s.Domain = d.Name
		if s.DKIM, err = p.DKIM(v, d.Name); err != nil {
			return nil, err
		}
		sites = append(sites, s)
	}
	return sites, nil
}

func chosenDomains(v *state.View, name string) ([]*storepb.Domain, error) {
	if name == "" {
		return v.Domains()
	}
	canonical, err := smtp.ParseDomain(name)
	if err != nil {
		return nil, i18n.Errorf(store.ErrInvalid, "directory.invalid-domain", "cannot use domain %q: %w", name, err)
	}
	d, err := v.Domain(canonical)
	if errors.Is(err, store.ErrNotFound) {
		return nil, i18n.Errorf(err, "directory.no-domain", "domain %s does not exist (see: quorumail domain list)", canonical)
	}
	if err != nil {
		return nil, fmt.Errorf("read domain %s: %w", canonical, err)
	}
	return []*storepb.Domain{d}, nil
}
