package dnsplan

import (
	"net"
	"net/netip"
	"slices"
	"strings"
	"testing"

	miekg "github.com/miekg/dns"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/queue/route/routetest"
)

func office() Site {
	ip := netip.MustParseAddr
	return Site{Domain: "o.test", ClientName: "mail.o.test", Ports: map[string]uint16{"imaps": 993, "https": 443}, Certified: func(string) bool { return true },
		Nodes: []Node{{Hostname: "a.o.test", Addrs: []netip.Addr{ip("192.0.2.1")}}, {Hostname: "b.o.test", Addrs: []netip.Addr{ip("192.0.2.2"), ip("2001:db8::2")}}},
		DKIM:  []admin.DKIMKeys{{State: admin.DKIMSigns, Records: []admin.DKIMRecord{{Name: "k._domainkey.o.test", Value: "v=DKIM1; k=rsa; p=AAAABBBB"}}}}}
}

// pasted is a DNS with a site's plan, but for the records of one name and type.
func pasted(t *testing.T, s Site, but string) *routetest.Zone {
	zone := routetest.New()
	for _, r := range s.Plan().Records {
		parser := miekg.NewZoneParser(strings.NewReader("$TTL 60\n"+r.Zone), "", "")
		for rr, ok := parser.Next(); ok && r.Name+". "+r.Type != but; rr, ok = parser.Next() {
			zone.Add(rr.String())
		}
		if err := parser.Err(); err != nil {
			t.Fatal(err)
		}
	}
	return zone
}

func behindRouter(s *Site) { s.Nodes[0].Addrs, s.Nodes[1].Addrs = nil, s.Nodes[1].Addrs[1:] }

func TestPastedPlanIsRightAndSilenceIsNotWrong(t *testing.T) {
	s := office()
	s.Domain, s.Reports = "thư.test", []string{"reports@o.test"}
	zone := pasted(t, s, "")
	behindRouter(&s)
	for _, want := range []string{admin.DNSRight, admin.DNSUnknown} {
		got := s.Check(t.Context(), routetest.Resolver(t, zone))
		if got.Verdict != want || !strings.HasPrefix(got.Records[0].Name, "xn--") {
			t.Errorf("%s is %s, want %s", got.Records[0].Name, got.Verdict, want)
		}
		for _, r := range got.Records {
			if r.Verdict != want {
				t.Errorf("want %s: %+v", want, r)
			}
		}
		zone.Fail(routetest.All, routetest.ServFail)
	}
}

func TestRecordsAreJudgedByMeaning(t *testing.T) {
	const mx, spf, key, policy, srv, ptr = "o.test. MX", "o.test. TXT", "k._domainkey.o.test. TXT", "_dmarc.o.test. TXT", "_imaps._tcp.o.test. SRV", "1.2.0.192.in-addr.arpa. PTR"
	for _, c := range []struct {
		record, values, want string // "|" stands between values
		site                 func(*Site)
	}{
		{record: mx, want: "missing absent"},
		{record: mx, values: "5 A.O.test.|20 b.o.test.|30 old.test.", want: "ok"},
		{record: mx, values: "0 mail.o.test.", want: "ok", site: behindRouter},
		{record: mx, values: "10 a.o.test.", want: "partly lacks-nodes"},
		{record: mx, values: "10 mail.o.test.|10 old.test.", want: "partly also-elsewhere"},
		{record: mx, values: "10 mail.o.test.|10 old.test.", want: "ok", site: func(s *Site) { s.Unknown = []string{"node3"} }},
		{record: mx, values: "10 old.test.", want: "wrong elsewhere"},
		{record: mx, values: "0 .", want: "wrong elsewhere"},
		{record: mx, values: "10 down.test.", want: "unknown no-answer"},
		{record: "a.o.test. A", values: "192.0.2.9", want: "wrong elsewhere"},
		{record: "mail.o.test. A", values: "192.0.2.1", want: "partly lacks-nodes"},
		{record: "mail.o.test. A", values: "192.0.2.9", want: "ok", site: func(s *Site) { s.Balanced = true }},
		{record: spf, values: `"verification=1"|"v=spf1 ip4:192.0.2.0/24 " "a:b.o.test ~all"`, want: "ok"},
		{record: spf, values: `"verification=1"`, want: "missing absent"},
		{record: spf, values: `"v=spf1 ip4:192.0.2.0/24 -all"`, want: "wrong lacks-nodes"},
		{record: spf, values: `"v=spf1 a:old.test -all"`, want: "ok", site: func(s *Site) { s.Smarthost = true }},
		{record: spf, values: `"v=spf1 mx -all"|"v=spf1 a -all"`, want: "wrong several"},
		{record: spf, values: `"v=spf1 +all"`, want: "wrong allows-all"},
		{record: spf, values: `"v=spf1 mxx -all"`, want: "wrong invalid"},
		{record: spf, values: `"v=spf1 include:down.test -all"`, want: "unknown no-answer"},
		{record: key, values: `"p=AAAA " "BBBB;t=s"`, want: "ok"},
		{record: key, values: `"v=DKIM1; k=rsa; p=AAAA"`, want: "wrong other-key"},
		{record: policy, values: `"v=DMARC1;p=reject"`, want: "ok"},
		{record: policy, want: "missing absent"},
		{record: "_dmarc.sub.o.test. TXT", want: "ok", site: func(s *Site) { s.Domain = "sub.o.test" }},
		{record: "_smtp._tls.o.test. TXT", values: `"v=TLSRPTv1;"`, want: "wrong no-reports"},
		{record: "autoconfig.o.test. CNAME", values: "b.o.test.", want: "ok"},
		{record: "autoconfig.o.test. CNAME", values: "old.test.", want: "wrong elsewhere"},
		{record: srv, values: "5 5 993 a.o.test.|5 5 993 b.o.test.", want: "ok"},
		{record: srv, values: "0 1 143 mail.o.test.", want: "wrong elsewhere"},
		{record: "_caldavs._tcp.o.test. SRV", want: "missing absent"},
		{record: "_caldavs._tcp.o.test. TXT", values: `"txtvers=1"|"path=/dav"`, want: "ok"},
		{record: "_carddavs._tcp.o.test. TXT", values: `"path=/SOGo/dav/"`, want: "wrong elsewhere"},
		{record: ptr, values: "mail.o.test.", want: "partly elsewhere"},
		{record: ptr, values: "old.test.", want: "wrong elsewhere", site: behindRouter},
	} {
		s := office()
		zone := pasted(t, s, c.record)
		zone.Add("old.test. A 198.51.100.1")
		zone.Fail("down.test", routetest.ServFail)
		for value := range strings.FieldsFuncSeq(c.values, func(r rune) bool { return r == '|' }) {
			zone.Add(c.record + " " + value)
		}
		if c.site != nil {
			c.site(&s)
		}
		got := s.Check(t.Context(), routetest.Resolver(t, zone))
		r := got.Records[slices.IndexFunc(got.Records, func(r admin.DNSRecord) bool { return r.Name+". "+r.Type == c.record })]
		if strings.TrimSpace(r.Verdict+" "+r.Reason) != c.want {
			t.Errorf("%s %s: want %s: %+v", c.record, c.values, c.want, r)
		}
		if c.want != "ok" && (got.Verdict == admin.DNSRight) != (r.Need == admin.DNSOptional) {
			t.Errorf("%s %s: the domain is %s", c.record, c.values, got.Verdict)
		}
	}
}

func TestNoteNamesWhatTheCertificateLacks(t *testing.T) {
	s := office()
	s.Certified = func(host string) bool { return host == s.ClientName }
	if notes := s.Plan().Notes; len(notes) != 1 || !strings.HasSuffix(notes[0].Text, ": autoconfig.o.test, autodiscover.o.test") {
		t.Errorf("without plain HTTP: %v", notes)
	}
	if s.HTTP = true; len(s.Plan().Notes) > 0 {
		t.Errorf("with plain HTTP: %v", s.Plan().Notes)
	}
}

func TestAddressesAreGuessedOnlyWhereThereIsNoChoice(t *testing.T) {
	for _, c := range []struct{ machine, listener, told, want string }{
		{machine: "127.0.0.1 10.0.0.1 100.64.0.1 fe80::1"},
		{machine: "10.0.0.1 192.0.2.1 2001:db8::1 2001:db8::2", listener: ":25", want: "192.0.2.1"},
		{machine: "192.0.2.1 192.0.2.2", listener: "192.0.2.2:25", want: "192.0.2.2"},
		{machine: "192.0.2.1", told: "198.51.100.1", want: "198.51.100.1"},
	} {
		var links []net.Addr
		for ip := range strings.FieldsSeq(c.machine) {
			links = append(links, &net.IPNet{IP: net.ParseIP(ip), Mask: net.CIDRMask(120, 128)})
		}
		got := publicAddrs(&config.Config{Listeners: config.Listeners{SMTP: c.listener}, DNS: config.DNS{Public: c.told}}, links)
		if strings.Join(texts(got), " ") != c.want {
			t.Errorf("%+v: %v", c, got)
		}
	}
}
