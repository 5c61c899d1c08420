package nameserver

import (
	"net/netip"
	"testing"
)

// addFrontEnd changes the site as the planner does when a front end takes over.
func (r *rig) addFrontEnd(hostname string, ports map[string]uint16, addrs ...netip.Addr) {
	r.then(func() {
		r.site.Hosts[0].Public, r.site.Hosts[1].Public = false, false
		r.site.Hosts = append(r.site.Hosts[:2], Host{ID: "f", Hostname: hostname, Addrs: addrs, Ports: ports, Public: true, FrontEnd: true})
		r.site.Plans[0].Records[0].Values = []string{"10 " + hostname + "."}
	})
}

func (r *rig) expectCodes(want string) {
	r.t.Helper()
	if got := r.codes(); got != want {
		r.t.Errorf("findings %s, want %s", got, want)
	}
}

func TestStoreNodesStandInForFrontEndsThatCannotBeReached(t *testing.T) {
	const backups = ", 20 a.example.test., 20 b.example.test."
	r, all := newRig(t), map[string]uint16{"smtp": 25, "imaps": 2993}
	r.addFrontEnd("mx.example.net", all)
	r.expect("@ MX", "10 mx.example.net."+backups, "imap A", both, "_imaps._tcp SRV", "0 1 1993 b.example.test., 0 1 993 a.example.test.")
	r.expectCodes("[zone.backup-mx zone.no-address]")

	r.addFrontEnd("mx.example.test", all, netip.MustParseAddr("2001:db8::80"))
	r.expect("@ MX", "10 mx.example.test."+backups, "imap A", both)
	r.expectCodes("[zone.backup-mx]")

	r.addFrontEnd("mx.example.test", map[string]uint16{"smtp": 25}, netip.MustParseAddr("192.0.2.80"))
	r.expect("@ MX", "10 mx.example.test.", "imap A", both)

	r.addFrontEnd("mx.example.test", all, netip.MustParseAddr("192.0.2.80"))
	r.expect("@ MX", "10 mx.example.test.", "imap A", "192.0.2.80", "_imaps._tcp SRV", "0 1 2993 mx.example.test.")
	r.expectCodes("[]")
}

func TestHostsThatForgetTheirAddressKeepIt(t *testing.T) {
	r := newRig(t)
	r.then(func() { r.site.Hosts[0].Addrs, r.site.Hosts[1].Addrs = nil, nil })
	serial := r.serial()
	r.then(func() { r.later = day })
	r.expect("a A", "192.0.2.1", "b AAAA", "2001:db8::2", "imap A", both)
	r.expectCodes("[zone.no-address zone.no-address]")
	if r.serial() != serial {
		t.Error("the zone keeps changing")
	}
	r.then(func() { r.site.Hosts = r.site.Hosts[1:] })
	if r.expect("imap A", "192.0.2.2"); !r.LacksAddress("a.example.test") || r.LacksAddress("b.example.test") || r.LacksAddress("a.example.net") {
		t.Error("LacksAddress is wrong after a host was removed")
	}
}

func TestClientNamesWaitForTheLoadBalancer(t *testing.T) {
	r := newRig(t)
	r.then(func() { r.site.Balanced, r.site.ClientName = true, "mail.example.test" })
	r.expect("mail A", both, "imap A", both)
	r.expectCodes("[zone.no-balancer]")
	r.add("mail A 192.0.2.99")
	r.expect("mail A", "192.0.2.99", "imap A", "192.0.2.99, mail.example.test.")
	r.expectCodes("[]")
}

func TestZoneWithoutAnyAddressIsCritical(t *testing.T) {
	r := newRig(t)
	r.then(func() {
		r.site.ClientName, r.site.Hosts = "mail.example.test", []Host{{ID: "c", Hostname: "c.example.test", Public: true, NameServer: true}}
		r.site.Plans[0].Records[0].Values = []string{"10 c.example.test."}
	})
	r.expectCodes("[zone.no-mx zone.no-client-name zone.no-address]")
	r.add("c A 192.0.2.3", "mail CNAME example.net")
	r.expectCodes("[zone.no-address]")
}
