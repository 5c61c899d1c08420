package route

import (
	"cmp"
	"net/netip"
	"slices"

	"github.com/quorumail/quorumail/internal/i18n"
)

// IPVersions says which IP versions mail is sent over. The zero value allows both and prefers IPv4,
// because many sites have reverse DNS and SPF for their IPv4 address only.
type IPVersions struct {
	PreferIPv6 bool
	Only       bool // never use the version that is not preferred
	// Sources are the configured source addresses. If they are all of one version, the other is used
	// only for a destination that has no address of that version.
	Sources []netip.Addr
}

// Allows reports whether mail is ever sent over the version of an address.
func (v IPVersions) Allows(a netip.Addr) bool { return !v.Only || v.prefers(a) }

// Uses reports whether mail to a destination with both versions may use the version of an address.
func (v IPVersions) Uses(a netip.Addr) bool {
	sources := slices.DeleteFunc(slices.Clone(v.Sources), func(s netip.Addr) bool { return !v.Allows(s) })
	return v.Allows(a) && (len(sources) == 0 || slices.ContainsFunc(sources, func(s netip.Addr) bool { return is4(s) == is4(a) }))
}

func (v IPVersions) prefers(a netip.Addr) bool { return is4(a) != v.PreferIPv6 }

func is4(a netip.Addr) bool { return a.Unmap().Is4() }

// apply removes and orders the addresses of a plan. Its error is temporary, since the cause is our
// own configuration.
func (v IPVersions) apply(p *Plan) error {
	hosts := v.filter(p.Hosts, v.Uses)
	if len(hosts) == 0 {
		hosts = v.filter(p.Hosts, v.Allows)
	}
	if len(hosts) == 0 {
		return &Error{Code: 451, Enhanced: "4.4.4", Text: i18n.Stored("routing.ip-version",
			"%s has no address of the IP version that delivery.ip_version allows", p.Hosts[0].Name)}
	}
	p.Hosts = hosts
	return nil
}

func (v IPVersions) filter(hosts []Host, keep func(netip.Addr) bool) (left []Host) {
	rank := func(a netip.AddrPort) int {
		if v.prefers(a.Addr()) {
			return 0
		}
		return 1
	}
	for _, h := range hosts {
		h.Addrs = slices.DeleteFunc(slices.Clone(h.Addrs), func(a netip.AddrPort) bool { return !keep(a.Addr()) })
		slices.SortStableFunc(h.Addrs, func(a, b netip.AddrPort) int { return cmp.Compare(rank(a), rank(b)) })
		if len(h.Addrs) > 0 {
			left = append(left, h)
		}
	}
	return left
}
