package dnsplan

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/config"
)

func TestFrontEndsReceiveAndStoreNodesSend(t *testing.T) {
	at := func(a string) []netip.Addr { return []netip.Addr{netip.MustParseAddr(a)} }
	s := Site{Domain: "example.org", ClientName: "mail.example.org", Certified: func(string) bool { return true },
		Nodes: []Node{{Hostname: "n1.example.org", Addrs: at("192.0.2.1")}, {Hostname: "n2.example.org"}}}
	s.putBehind([]admin.FrontEnd{{Hostname: "mx.example.org", Face: admin.Face{Addresses: at("192.0.2.80"), Ports: map[string]uint16{"smtp": 25, "imaps": 1993}}}})
	zone := ""
	for _, r := range s.Plan().Records {
		zone += r.Zone
	}
	for line, want := range map[string]bool{
		"MX 10 mx.example.org.": true, "MX 10 n1": false,
		`"v=spf1 a:n2.example.org ip4:192.0.2.1 -all"`: true,
		"mail.example.org. IN A 192.0.2.80\n":          true, "mail.example.org. IN A 192.0.2.1\n": false,
		"PTR n1.example.org.": true, "PTR mx.example.org.": false,
		"1993 mail.example.org.": true,
	} {
		if strings.Contains(zone, line) != want {
			t.Errorf("%q should be there: %v\n%s", line, want, zone)
		}
	}
}

func TestAGatewayForSMTPAloneIsOnlyAnMX(t *testing.T) {
	front := func(host, addr string, ports map[string]uint16) admin.FrontEnd {
		return admin.FrontEnd{Hostname: host, Face: admin.Face{Addresses: []netip.Addr{netip.MustParseAddr(addr)}, Ports: ports}}
	}
	p := Planner{Lookup: func(name string) (string, bool) { return "imaps=993", name == "clients.ports" }, FrontEnds: func() []admin.FrontEnd {
		return []admin.FrontEnd{front("a.example.org", "192.0.2.79", map[string]uint16{"smtp": 25}), front("b.example.org", "192.0.2.80", map[string]uint16{"smtp": 25, "imaps": 1993})}
	}}
	s := Site{Domain: "example.org", ClientName: "mail.example.org", Certified: func(string) bool { return true }, Nodes: []Node{{Hostname: "n1.example.org"}}}
	s.putBehind(p.Fronts())
	zone := ""
	for _, r := range s.Plan().Records {
		zone += r.Zone
	}
	for line, want := range map[string]bool{"MX 10 a.example.org.": true, " 993 mail.example.org.": true,
		"mail.example.org. IN A 192.0.2.80": true, "mail.example.org. IN A 192.0.2.79": false} {
		if strings.Contains(zone, line) != want {
			t.Errorf("%q should be there: %v\n%s", line, want, zone)
		}
	}
}

func TestClientsStayWithStoreNodesBehindAnSMTPGateway(t *testing.T) {
	at := func(a string) []netip.Addr { return []netip.Addr{netip.MustParseAddr(a)} }
	s := Site{Domain: "example.org", ClientName: "mail.example.org", Certified: func(string) bool { return true }, Ports: map[string]uint16{"imaps": 993},
		Nodes: []Node{{Hostname: "n1.example.org", Addrs: at("192.0.2.1")}}}
	s.putBehind([]admin.FrontEnd{{Hostname: "mx.example.org", Face: admin.Face{Addresses: at("192.0.2.80"), Ports: map[string]uint16{"smtp": 25}}}})
	zone := ""
	for _, r := range s.Plan().Records {
		zone += r.Zone
	}
	for _, line := range []string{"MX 10 mx.example.org.", "mail.example.org. IN A 192.0.2.1\n", " 993 mail.example.org."} {
		if !strings.Contains(zone, line) {
			t.Errorf("%q is missing:\n%s", line, zone)
		}
	}
}

func TestFrontEndWhoseNameWouldNotResolveIsNotUsed(t *testing.T) {
	for name, c := range map[string]struct {
		host string
		face admin.Face
		used bool
	}{
		"private":         {"mx.example.org", admin.Face{}, false},
		"loopback":        {"mx.example.org", admin.Face{Loopback: netip.MustParseAddr("127.0.0.1")}, false},
		"public":          {"mx.example.org", admin.Face{Addresses: []netip.Addr{netip.MustParseAddr("192.0.2.80")}}, true},
		"in another zone": {"mx.example.net", admin.Face{}, true},
	} {
		c.face.Ports = map[string]uint16{"smtp": 25}
		p := Planner{Node: &config.Config{}, Lookup: func(string) (string, bool) { return "", false },
			FrontEnds:    func() []admin.FrontEnd { return []admin.FrontEnd{{Hostname: c.host, Face: c.face}} },
			LacksAddress: func(host string) bool { return host == "mx.example.org" }}
		if used := len(p.Fronts()) == 1; used != c.used {
			t.Errorf("%s: used is %v", name, used)
		}
	}
}
