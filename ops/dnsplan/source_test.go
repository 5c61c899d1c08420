package dnsplan

import (
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/queue/route"
	"github.com/quorumail/quorumail/queue/route/routetest"
)

func parseAddrs(list string) (out []netip.Addr) {
	for ip := range strings.FieldsSeq(list) {
		out = append(out, netip.MustParseAddr(ip))
	}
	return out
}

func TestSourceAddresses(t *testing.T) {
	for name, c := range map[string]struct {
		configured, defaults, own, public, want string
		onlyIPv4                                bool
	}{
		"behind NAT":            {defaults: "10.0.0.1", own: "10.0.0.1", public: "198.51.100.1", want: "198.51.100.1"},
		"a forgotten IPv6":      {defaults: "10.0.0.1 2001:db8::9", public: "198.51.100.1", want: "198.51.100.1 2001:db8::9"},
		"IPv6 is off":           {defaults: "10.0.0.1 2001:db8::9", public: "198.51.100.1", onlyIPv4: true, want: "198.51.100.1"},
		"a second address":      {defaults: "192.0.2.1", own: "192.0.2.1 192.0.2.2", public: "192.0.2.2", want: "192.0.2.1"},
		"NAT of a public range": {defaults: "192.0.2.1", own: "192.0.2.1", public: "198.51.100.1", want: "198.51.100.1"},
		"delivery.source":       {configured: "192.0.2.7", defaults: "192.0.2.1 2001:db8::9", public: "192.0.2.1 2001:db8::9", want: "192.0.2.7"},
		"a private source":      {configured: "10.0.0.2", defaults: "192.0.2.1", public: "198.51.100.1", want: "198.51.100.1"},
	} {
		got := sourceAddrs(route.IPVersions{Only: c.onlyIPv4, Sources: parseAddrs(c.configured)}, parseAddrs(c.defaults), parseAddrs(c.own), parseAddrs(c.public))
		if strings.Join(texts(got), " ") != c.want {
			t.Errorf("%s: %v, want %s", name, got, c.want)
		}
	}
}

func TestSPFAndPTRAreCheckedForTheSourceAddress(t *testing.T) {
	s := office()
	zone := pasted(t, s, "")
	s.Nodes[0].Sources = parseAddrs("192.0.2.7")
	notRight := func(zone *routetest.Zone) (list []string) {
		for _, r := range s.Check(t.Context(), routetest.Resolver(t, zone)).Records {
			if r.Verdict != admin.DNSRight {
				list = append(list, r.Purpose+" "+r.Name)
			}
		}
		return list
	}
	const ptr = "ptr 7.2.0.192.in-addr.arpa"
	if got := notRight(zone); !slices.Equal(got, []string{"spf o.test", ptr}) {
		t.Errorf("with the records of the hostname's address: %v", got)
	}
	zone = pasted(t, s, "")
	if got := notRight(zone); !slices.Equal(got, []string{ptr}) {
		t.Errorf("while the PTR name does not resolve to the source: %v", got)
	}
	zone.Add("a.o.test. A 192.0.2.7")
	if got := notRight(zone); len(got) > 0 {
		t.Errorf("with all records: %v", got)
	}
}
