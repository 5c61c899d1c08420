package ratelimit

import (
	"net"
	"net/netip"
)

// Network returns the key by which a client is limited: its IPv4 address, or its IPv6 /64, because
// one subscriber usually has a whole /64. The zero address yields the zero prefix, so all clients
// without an IP address share one key.
func Network(a netip.Addr) netip.Prefix {
	a = a.Unmap()
	p, _ := a.Prefix(min(a.BitLen(), 64)) // the length is valid for every address
	return p
}

// AddrPort returns the IP address and port of a, without an IPv6 zone and with an IPv4-mapped
// address converted to IPv4. It returns the zero value if a is not an IP address and port.
func AddrPort(a net.Addr) netip.AddrPort {
	ap, _ := netip.ParseAddrPort(a.String())
	return netip.AddrPortFrom(ap.Addr().Unmap().WithZone(""), ap.Port())
}
