package dnsplan

import (
	"net"
	"net/netip"
	"slices"

	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/queue/route"
)

// IPVersions returns the IP versions that a node sends mail over.
func IPVersions(cfg *config.Config, lookup config.Lookup) route.IPVersions {
	setting := config.DeliveryIPVersion.From(lookup)
	return route.IPVersions{
		PreferIPv6: setting == config.PreferIPv6 || setting == config.OnlyIPv6,
		Only:       setting == config.OnlyIPv4 || setting == config.OnlyIPv6,
		Sources:    cfg.Delivery.SourceAddrs(),
	}
}

// SourceAddrs returns the addresses that remote servers see this node's mail come from. public are
// the addresses by which the node is known; they stand in for a source behind NAT.
func SourceAddrs(cfg *config.Config, versions route.IPVersions, public []netip.Addr) []netip.Addr {
	if loopback(cfg).IsValid() { // a local test cluster does not depend on the machine's network
		return sourceAddrs(versions, nil, nil, public)
	}
	links, _ := net.InterfaceAddrs() // without them the public addresses are trusted
	return sourceAddrs(versions, defaultSources(), linkAddrs(links), public)
}

// sourceAddrs never returns nil, which in a Node means "not announced".
func sourceAddrs(versions route.IPVersions, defaults, own, public []netip.Addr) []netip.Addr {
	out := []netip.Addr{}
	for _, kind := range []string{"A", "AAAA"} {
		local, known := ofType(kind, unmapped(versions.Sources)), ofType(kind, public)
		translated := slices.ContainsFunc(known, func(a netip.Addr) bool { return !slices.Contains(own, a) })
		if len(local) == 0 && !translated {
			local = ofType(kind, defaults)
		}
		if len(local) > 0 && isPublic(local[0]) {
			known = local[:1]
		}
		out = append(out, known...)
	}
	return slices.DeleteFunc(out, func(a netip.Addr) bool { return !versions.Uses(a) })
}

// defaultSources asks the kernel which addresses it would use on the default routes. Connecting a UDP
// socket sends no packet, and the destinations are reserved for documentation.
func defaultSources() (list []netip.Addr) {
	for _, to := range []string{"203.0.113.254:25", "[2001:db8:ffff::1]:25"} {
		if conn, err := net.DialUDP("udp", nil, net.UDPAddrFromAddrPort(netip.MustParseAddrPort(to))); err == nil {
			list = append(list, conn.LocalAddr().(*net.UDPAddr).AddrPort().Addr())
			_ = conn.Close() // nothing was written
		}
	}
	return unmapped(list)
}

func unmapped(addrs []netip.Addr) (out []netip.Addr) {
	for _, a := range addrs {
		out = append(out, a.Unmap().WithZone(""))
	}
	return out
}

func linkAddrs(links []net.Addr) (own []netip.Addr) {
	for _, link := range links {
		if p, err := netip.ParsePrefix(link.String()); err == nil {
			own = append(own, p.Addr().Unmap())
		}
	}
	return own
}

func isPublic(a netip.Addr) bool {
	shared := netip.MustParsePrefix("100.64.0.0/10") // RFC 6598
	return a.IsGlobalUnicast() && !a.IsPrivate() && !shared.Contains(a)
}

// sourcesOrAddrs returns the addresses that a node's mail comes from. A node of an older release
// announces none.
func (n Node) sourcesOrAddrs() []netip.Addr {
	if n.Sources != nil {
		return n.Sources
	}
	return n.Addrs
}

// otherSources returns the source addresses that the nodes' hostnames do not lead to.
func (s Site) otherSources() []netip.Addr {
	known := addrsOf(slices.Concat(s.Nodes, s.Senders))
	return slices.DeleteFunc(addrsOf(s.sending()), func(a netip.Addr) bool { return slices.Contains(known, a) })
}
