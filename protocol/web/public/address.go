package public

import (
	"net/netip"
	"slices"
)

// special are the networks of the special-purpose registries (RFC 6890) where no public web server is.
var special = prefixes(
	"0.0.0.0/8", "127.0.0.0/8", "169.254.0.0/16", // this host, this link
	"10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "100.64.0.0/10", // RFC 1918, RFC 6598
	"192.0.0.0/24", "192.88.99.0/24", "198.18.0.0/15", // protocols, 6to4 relays, benchmarks
	"192.0.2.0/24", "198.51.100.0/24", "203.0.113.0/24", "2001:db8::/32", "3fff::/20", // documentation
	"224.0.0.0/3",            // multicast, reserved, broadcast
	"168.63.129.16/32",       // Azure's host, which looks public
	"2001::/23", "2002::/16", // Teredo and 6to4, which lead to any IPv4 address
)

var (
	globalUnicast = netip.MustParsePrefix("2000::/3")
	nat64         = netip.MustParsePrefix("64:ff9b::/96") // RFC 6052 §2.1
)

func prefixes(texts ...string) (list []netip.Prefix) {
	for _, text := range texts {
		list = append(list, netip.MustParsePrefix(text))
	}
	return list
}

// isPublic tells whether an address is a stranger's on the internet. An IPv4 address inside an IPv6 one counts as itself.
func isPublic(a netip.Addr, own []netip.Prefix) bool {
	a = a.Unmap()
	if nat64.Contains(a) {
		a = netip.AddrFrom4([4]byte(a.AsSlice()[12:]))
	}
	contains := func(p netip.Prefix) bool { return p.Contains(a) }
	return (a.Is4() || globalUnicast.Contains(a)) && !slices.ContainsFunc(special, contains) && !slices.ContainsFunc(own, contains)
}
