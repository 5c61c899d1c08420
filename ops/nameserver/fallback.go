package nameserver

import (
	"net/netip"
	"slices"
	"strings"

	"github.com/miekg/dns"

	"github.com/quorumail/quorumail/ops/nameserver/zone"
)

// The code in this file keeps automatic changes from leaving a zone without a working MX or client name.

// backupPreference is the preference of the store nodes' MX records while they stand in for front ends.
const backupPreference = 20

// withLastAddresses gives each host that no longer knows its public address the one that the zone
// last published for it. A second network interface is enough to make a host stop guessing.
func withLastAddresses(hosts []Host, z *stored) []Host {
	hosts = slices.Clone(hosts)
	for i, h := range hosts {
		if len(h.Addrs) > 0 {
			continue
		}
		for _, g := range z.Generated {
			ofHost := slices.Contains(g.Hosts, h.ID) || strings.HasPrefix(g.Line, absolute(h.Hostname)+"\t")
			if a, ok := addressIn(g.Line); ok && ofHost && g.Until.IsZero() && !slices.Contains(hosts[i].Addrs, a) {
				hosts[i].Addrs = append(hosts[i].Addrs, a)
			}
		}
	}
	return hosts
}

// splitLine returns the name, type and value of a stored record.
func splitLine(line string) (name, kind, value string) {
	fields := append(strings.SplitN(line, "\t", 5), "", "", "", "")
	return fields[0], fields[3], fields[4]
}

func addressIn(line string) (netip.Addr, bool) {
	_, kind, value := splitLine(line)
	a, err := netip.ParseAddr(value)
	return a, err == nil && (kind == "A" || kind == "AAAA")
}

// leadsFrom reports whether a stored record gives a name an address or makes it an alias.
func leadsFrom(line, name string) bool {
	owner, kind, _ := splitLine(line)
	return owner == name && (kind == "A" || kind == "AAAA" || kind == "CNAME")
}

// hasManualAddress reports whether an administrator has added an address or an alias for a name.
func (z *stored) hasManualAddress(name string) bool {
	return slices.ContainsFunc(z.ByHand, func(line string) bool { return leadsFrom(line, name) })
}

// LacksAddress reports whether a host name is in one of the site's zones and has no address there.
// The address of a removed host of that name does not count.
func (s *Service) LacksAddress(host string) bool {
	name, sh := absolute(host), s.loaded.Load()
	if sh == nil || !s.Holds(host) {
		return false
	}
	z := sh.holder(name)
	return z != nil && !z.hasManualAddress(name) &&
		!slices.ContainsFunc(z.Generated, func(g generated) bool { return g.Until.IsZero() && leadsFrom(g.Line, name) })
}

// reachable reports whether everybody can connect to a host. Many senders and clients have no IPv6,
// so an IPv6 address is enough only on a site without IPv4.
func (f *facts) reachable(h Host) bool {
	hasIPv4 := func(h Host) bool { return slices.ContainsFunc(h.Addrs, netip.Addr.Is4) }
	return hasIPv4(h) || len(h.Addrs) > 0 && !slices.ContainsFunc(f.Hosts, hasIPv4)
}

// clientHosts returns the public hosts or, if none of them can serve clients, the store nodes that can.
func (g *generator) clientHosts() []Host {
	serves := func(h Host) bool {
		for listener, port := range h.Ports {
			if port != 0 && listener != "smtp" && g.reachable(h) {
				return true
			}
		}
		return false
	}
	public := slices.DeleteFunc(slices.Clone(g.Hosts), func(h Host) bool { return !h.Public })
	others := slices.DeleteFunc(slices.Clone(g.Hosts), func(h Host) bool { return h.Public || h.FrontEnd })
	if !slices.ContainsFunc(public, serves) && slices.ContainsFunc(others, serves) {
		return others
	}
	return public
}

// backupExchangers returns the store nodes that must accept mail because no front end is known to be reachable.
func (f *facts) backupExchangers(sh *shelf) []Host {
	receives := func(h Host) bool {
		name := absolute(h.Hostname)
		z := sh.holder(name)
		return h.Public && (f.reachable(h) || z != nil && z.hasManualAddress(name))
	}
	if slices.ContainsFunc(f.Hosts, receives) || !slices.ContainsFunc(f.Hosts, func(h Host) bool { return h.Public && h.FrontEnd }) {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(f.Hosts), func(h Host) bool { return h.FrontEnd || !f.reachable(h) })
}

func (g *generator) addBackupExchangers(domain string) {
	for _, h := range g.backupExchangers(g.shelf) {
		g.add(&dns.MX{Hdr: zone.Header(domain, dns.TypeMX, zone.DefaultTTL), Preference: backupPreference, Mx: absolute(h.Hostname)})
	}
}

// awaitsBalancer reports whether the client name is ours and the load balancer's address has not been added to it.
func (g *generator) awaitsBalancer() bool {
	name := absolute(g.ClientName)
	z := g.shelf.holder(name)
	return g.ClientName == "" || z != nil && !z.hasManualAddress(name)
}

// keepAddresses keeps the addresses that a client name had, unless their hosts were removed. It
// reports whether there were any.
func (g *generator) keepAddresses(name string) (kept bool) {
	exists := func(h Host, old generated) bool { return slices.Contains(old.Hosts, h.ID) }
	for _, old := range g.zone.Generated {
		if a, ok := addressIn(old.Line); ok && leadsFrom(old.Line, name) {
			for _, h := range g.Hosts {
				if exists(h, old) {
					g.add(zone.Address(name, a, g.zone.ClientTTL), h.ID)
					kept = true
				}
			}
		}
	}
	return kept
}

// resolves reports whether a name has an address, as far as the site's own zones can tell.
func (s *Service) resolves(name string) bool {
	for _, kind := range []uint16{dns.TypeA, dns.TypeAAAA} {
		for _, rr := range s.Answer(new(dns.Msg).SetQuestion(name, kind)).Answer {
			if alias, ok := rr.(*dns.CNAME); rr.Header().Rrtype == kind || ok && !s.Holds(alias.Target) {
				return true
			}
		}
	}
	return !s.Holds(name)
}

// lacksExchanger reports whether a domain has MX records in the site's zones, none of which leads to an address.
func (s *Service) lacksExchanger(domain string) (lacks bool) {
	for _, rr := range s.Answer(new(dns.Msg).SetQuestion(absolute(domain), dns.TypeMX)).Answer {
		if mx, ok := rr.(*dns.MX); ok {
			if s.resolves(mx.Mx) {
				return false
			}
			lacks = true
		}
	}
	return lacks
}
