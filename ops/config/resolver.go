package config

import (
	"net/netip"

	"github.com/quorumail/quorumail/internal/i18n"
)

// The settings of the resolver for the office.
var (
	ResolverNetworks = newSetting("resolver.networks", "networks", nil, noRange,
		"Comma-separated networks that may use the nodes as a recursive DNS resolver. It requires listeners.dns. Empty disables the resolver.",
		parseNetworks, checkOfficeNetworks, formatNetworks)
	ResolverRate = intSetting("resolver.rate", 200, 1, 100_000,
		"Rate limit: DNS queries per second from one IP address to each node. Bursts may be ten times as large.")
	ResolverLog = boolSetting("resolver.log", false,
		"Whether to log every DNS query with the client's address. This log reveals which websites users visit.")
)

// checkOfficeNetworks keeps the nodes from becoming an open resolver, by which strangers flood others (RFC 5358).
func checkOfficeNetworks(list []netip.Prefix) error {
	for _, p := range list {
		wide := p.Bits() < 8
		if p.Addr().Is6() && !p.Addr().IsPrivate() && !p.Addr().IsLinkLocalUnicast() {
			wide = p.Bits() < 32
		}
		if wide && p != netip.MustParsePrefix("fc00::/7") {
			return i18n.Errorf(nil, "config.open-resolver", "%s would make the nodes an open resolver, which can be abused for reflection attacks: list only your own networks, such as 192.168.1.0/24", p)
		}
	}
	return atMost[netip.Prefix](maxNetworks)(list)
}
