package site

import (
	"context"
	"slices"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/certificate"
	"github.com/quorumail/quorumail/ops/certificate/renewal"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/health"
)

// NamesToCertify returns the names for the ACME certificate, the required ones first.
func (s *Site) NamesToCertify() (names []renewal.Name, err error) {
	needed, others, err := s.Planner.ServedNames()
	if err != nil {
		return nil, err
	}
	usual, err := s.Zones.UsualNames()
	seen := map[string]bool{}
	for _, host := range certificate.Names("localhost", config.TLSACMESkip.From(s.Lookup)) {
		seen[host] = true
	}
	for i, host := range slices.Concat(needed, others, usual) {
		if !seen[host] {
			seen[host], names = true, append(names, renewal.Name{Host: host, Needed: i < len(needed)})
		}
	}
	return names, err
}

// KeyNotice returns how long a new key must be published before it is used. It outlasts the TTL of
// the TLSA records in the site's own zones.
func (s *Site) KeyNotice() time.Duration {
	if !s.HasZones() {
		return 0
	}
	return 75 * time.Second
}

// StrictTransport reports whether to send HSTS for a host. Names that have only a certificate from
// the cluster's CA are exempt, because browsers would no longer let users accept the warning.
func (s *Site) StrictTransport(host string) bool {
	return s.Node.TLS.Cert != "" || s.Certificate.Trusted(host)
}

// CertificateFindings returns the problems with the certificate that clients see.
func (s *Site) CertificateFindings() []health.Finding {
	out := s.Renewal.Findings()
	if warning := s.Certificate.Warning(); warning != "" {
		ends := health.CertificateEnds(s.Node.Name, warning, s.Certificate.Until(), s.Roster.Now())
		switch s.Certificate.Origin() {
		case certificate.FromACME:
			ends.Remedy = health.RenewedByACME()
		case certificate.FromUpload:
			ends.Remedy = health.RenewedByUpload()
		}
		out = append(out, ends)
	}
	if config.MTASTSMode.From(s.Lookup) == "enforce" {
		out = append(out, s.unmetMTASTS()...)
	}
	return out
}

// unmetMTASTS reports the front ends, or this node if there are none, that lack the certificate
// which an enforced MTA-STS policy promises.
func (s *Site) unmetMTASTS() (out []health.Finding) {
	fronts := s.Planner.Fronts()
	for _, f := range fronts {
		if !s.frontEndTrusted(f, f.Hostname) {
			out = append(out, health.PolicyUnmet(f.Name, f.Hostname))
		}
	}
	hostname, opened := certificate.Names(s.Node.Hostname, nil)[0], !s.Certificate.Until().IsZero()
	if len(fronts) == 0 && opened && s.Node.Listeners.SMTP != "" && !s.Certificate.Trusted(hostname) {
		out = append(out, health.PolicyUnmet(s.Node.Name, hostname))
	}
	return out
}

// PubliclyTrusted reports whether external clients get a certificate for host that is not from the
// cluster's own CA.
func (s *Site) PubliclyTrusted(host string) bool {
	if _, ok := s.Planner.ClientFront(); !ok { // front ends that only accept mail get no clients
		return s.Certificate.Trusted(host)
	}
	return !slices.ContainsFunc(s.Planner.Fronts(), func(f admin.FrontEnd) bool { return !s.frontEndTrusted(f, host) })
}

// frontEndTrusted assumes that a front end's certificate files are valid, because it does not
// report the names in them.
func (s *Site) frontEndTrusted(f admin.FrontEnd, host string) bool {
	shared := s.Shared.Certificate()
	return f.Files || shared != nil && shared.Leaf.VerifyHostname(host) == nil
}

// Holds implements the zone of renewal.Config.
func (s *Site) Holds(name string) bool { return s.Zones.Holds(name) }

// Publish implements the zone of renewal.Config.
func (s *Site) Publish(ctx context.Context, name, txt string) error {
	return s.Zones.Publish(ctx, name, txt)
}

// Withdraw implements the zone of renewal.Config.
func (s *Site) Withdraw(ctx context.Context, name, txt string) error {
	return s.Zones.Withdraw(ctx, name, txt)
}
