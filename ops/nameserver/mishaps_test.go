package nameserver

import (
	"errors"
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
)

func TestWrongClockLeavesSignaturesValid(t *testing.T) {
	for _, c := range []struct {
		name   string
		wrong  time.Duration
		cutOff bool
	}{{"a leader that is ahead", 40 * day, false}, {"a leader that is behind", -3000 * day, false}, {"a node alone that is ahead", 40 * day, true}} {
		r := newRig(t)
		r.then(func() { r.later, r.cutOff = c.wrong, c.cutOff })
		sig := r.Answer(new(dns.Msg).SetQuestion("example.test.", dns.TypeSOA).SetEdns0(1232, true)).Answer[1].(*dns.RRSIG)
		if !sig.ValidityPeriod(time.Now()) || !sig.ValidityPeriod(r.cfg.Now()) {
			t.Errorf("%s: %s", c.name, sig)
		}
	}
}

func TestNodesPassSPFWhenMXIsByHand(t *testing.T) {
	r := newRig(t)
	r.add("@ MX 10 filter.example.net")
	r.expect("@ TXT", `"v=spf1 ip4:192.0.2.1 ip4:192.0.2.2 ip6:2001:db8::2 mx -all"`)
	r.then(func() { r.site.Hosts[0].Addrs = nil })
	r.expect("@ TXT", `"v=spf1 a:a.example.test ip4:192.0.2.2 ip6:2001:db8::2 mx -all"`)
	must(r.removeRecord(t.Context(), request("@ MX")))(t)
	r.expect("@ TXT", `"v=spf1 mx -all"`)
}

// Senders return mail at once when no name of the MX records that they remember has an address.
func TestHostsNameOutlastsTheMXRecordsThatHadIt(t *testing.T) {
	r := newRig(t)
	r.then(func() { r.site.Hosts = r.site.Hosts[:1] })
	r.expect("b A", "192.0.2.2", "b AAAA", "2001:db8::2", "imap A", "192.0.2.1")
	serial := r.serial()
	if r.then(func() { r.later = 6 * time.Minute }); r.serial() != serial {
		t.Error("the zone is written again and again")
	}
	r.expect("b A", "192.0.2.2")
	r.then(func() { r.later = time.Hour })
	r.expect("b A", "NXDOMAIN")
	r.then(func() { r.site.Hosts[0].Addrs = []netip.Addr{netip.MustParseAddr("192.0.2.9")} })
	r.expect("a A", "192.0.2.9")
}

func TestClientsAreLedOnlyToWhoListens(t *testing.T) {
	r := newRig(t)
	r.then(func() {
		r.site.Hosts[0].Ports["https"] = 443
		r.site.Hosts = append(r.site.Hosts, Host{ID: "c", Hostname: "c.example.test", Addrs: []netip.Addr{netip.MustParseAddr("192.0.2.3")}, Public: true,
			Ports: map[string]uint16{"smtp": 25, "imaps": 0}})
	})
	r.expect("imap A", both, "mail A", both, "webmail A", "192.0.2.1", "autoconfig A", "192.0.2.1", "c A", "192.0.2.3")
}

func TestSecondaryWithAHigherSerialIsNotUpToDate(t *testing.T) {
	r, former := newRig(t), newRig(t)
	must(former.importFile(t.Context(), admin.ZoneImportRequest{Zone: "example.test", Text: fmt.Sprintf("@ SOA ns x %d 1 1 1 1", r.serial()+200_000_000)}))(t)
	at := serve(t, former.Service).String()
	r.set(admin.ZoneRequest{Secondaries: &[]string{at}})
	has, err := r.tell(t.Context(), secondary{"example.test.", netip.MustParseAddrPort(at)}, r.Zones()["example.test."])
	if err == nil || !strings.Contains(err.Error(), fmt.Sprint("--serial-above ", former.serial())) {
		t.Fatalf("it has %d, and we have %d: %v", has, r.serial(), err)
	}
	if z := r.set(admin.ZoneRequest{SerialAbove: &has}); z.Serial <= has {
		t.Errorf("the serial %d is not above %d", z.Serial, has)
	}
}

func TestSlipsOfThePenAreNotServed(t *testing.T) {
	r := newRig(t)
	for _, bad := range []string{"@ MX 10 mail", "www CNAME http://www.example.net/", "@ TXT “v=spf1 mx -all”", `k2._domainkey TXT "v=DKIM1"; p=AAAA`} {
		if _, err := r.addRecord(t.Context(), request(bad)); !errors.Is(err, store.ErrInvalid) {
			t.Errorf("%s: %v", bad, err)
		}
	}
	r.add(`k3._domainkey TXT ( "v=DKIM1; " "p=AAAA" )`, "none MX 0 .")
	r.expect("k3._domainkey TXT", `"v=DKIM1; " "p=AAAA"`)

	take := func(text string) (admin.ZoneChange, error) {
		return r.importFile(t.Context(), admin.ZoneImportRequest{Zone: "example.test", Text: text})
	}
	for _, bad := range []string{"shop.example.test 300 IN A 192.0.2.80", "@ MX 10 a.example.test"} {
		if _, err := take(bad); err == nil || !strings.Contains(err.Error(), "trailing dot") {
			t.Errorf("%s: %v", bad, err)
		}
	}
	if change := must(take("shop CNAME shops.example.net\nblog CNAME imap"))(t); len(change.Notes) != 1 || !strings.Contains(change.Notes[0], "shops.example.net.example.test") {
		t.Errorf("an alias that leads nowhere: %+v", change)
	}
	// Some providers write the SOA record's name without its dot; a page that is copied has spaces that do not break.
	former := r.serial() + 200_000_000
	must(take(fmt.Sprintf("example.test 3600 IN SOA ns.example.net. x.example.net. %d 1 1 1 1\nftp\u00a0A\u00a0192.0.2.21", former)))(t)
	if r.expect("ftp A", "192.0.2.21"); r.serial() <= former {
		t.Errorf("the serial %d is not above %d", r.serial(), former)
	}
}

func TestZoneTellsWhatHasGivenWay(t *testing.T) {
	r := newRig(t)
	r.add("@ MX 10 filter.example.net")
	if z := r.set(admin.ZoneRequest{}); fmt.Sprint(z.Replaced) != "[{example.test MX}]" {
		t.Error(z.Replaced)
	}
}

func TestSiteWithoutZonesIsNotLookedAt(t *testing.T) {
	r := newRig(t)
	must(r.removeZone(t.Context(), admin.ZoneName{Zone: "example.test"}))(t)
	r.cfg.Site = func(*state.View, func(string) bool) (Site, error) {
		t.Error("the records of all domains were made")
		return Site{}, nil
	}
	r.then(func() {})
	if zones := must(r.List(t.Context(), admin.Empty{}))(t); len(zones)+len(r.Findings()) > 0 {
		t.Error(zones)
	}
}

// RFC 4035 §3.1.4.1: only a server that does not recurse says that it has no DS record of its own zone.
func TestDSOfTheZoneIsLeftToTheResolver(t *testing.T) {
	zones, m := newRig(t).Zones(), new(dns.Msg)
	if zones.Answer(m, "example.test.", dns.TypeDS, true) || m.Rcode != dns.RcodeSuccess || len(m.Ns) == 0 {
		t.Error(m)
	}
	if !zones.Answer(new(dns.Msg), "a.example.test.", dns.TypeDS, true) {
		t.Error("that of a name in the zone is left to it, too")
	}
}
