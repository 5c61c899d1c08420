package route

import (
	"errors"
	"net/netip"
	"strings"
	"testing"
)

func TestIPVersionsOrderAndNarrowAPlan(t *testing.T) {
	four, six := []netip.Addr{netip.MustParseAddr("198.51.100.7")}, []netip.Addr{netip.MustParseAddr("2001:db8::7")}
	const both = "2001:db8::1 192.0.2.1, 2001:db8::2"
	for _, tt := range []struct {
		versions    IPVersions
		hosts, want string
	}{
		{IPVersions{}, both, "192.0.2.1 2001:db8::1, 2001:db8::2"},
		{IPVersions{PreferIPv6: true}, "192.0.2.1 2001:db8::1", "2001:db8::1 192.0.2.1"},
		{IPVersions{Only: true}, both, "192.0.2.1"},
		{IPVersions{Only: true}, "2001:db8::1", ""},
		{IPVersions{Only: true, Sources: six}, both, "192.0.2.1"},
		{IPVersions{PreferIPv6: true, Sources: four}, both, "192.0.2.1"},
		{IPVersions{Sources: six}, both, "2001:db8::1, 2001:db8::2"},
		{IPVersions{Sources: four}, "2001:db8::1", "2001:db8::1"},
	} {
		var p Plan
		for host := range strings.SplitSeq(tt.hosts, ",") {
			h := Host{Name: "mx.example"}
			for ip := range strings.FieldsSeq(host) {
				h.Addrs = append(h.Addrs, netip.AddrPortFrom(netip.MustParseAddr(ip), 25))
			}
			p.Hosts = append(p.Hosts, h)
		}
		if err := tt.versions.apply(&p); err != nil {
			if e, ok := errors.AsType[*Error](err); !ok || e.Permanent || tt.want != "" {
				t.Errorf("%+v: %v", tt, err)
			}
			continue
		}
		var got []string
		for _, h := range p.Hosts {
			var ips []string
			for _, a := range h.Addrs {
				ips = append(ips, a.Addr().String())
			}
			got = append(got, strings.Join(ips, " "))
		}
		if strings.Join(got, ", ") != tt.want {
			t.Errorf("%+v: %q", tt, got)
		}
	}
}
