package zone

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/miekg/dns"
)

// rfc4592 is the zone of RFC 4592 §2.2.1, with some aliases.
const rfc4592 = `@ 60 SOA ns.example.com. host 7 1 1 1 60
@ NS ns.example.com.
* TXT "wild"
* MX 10 host1
sub.* TXT "not wild"
host1 A 192.0.2.1
_ssh._tcp.host1 SRV 0 0 22 host1
_ssh._tcp.host2 SRV 0 0 22 host2
subdel NS ns.subdel
ns.subdel A 192.0.2.9
www CNAME host1
out CNAME example.net.
gone CNAME x.host1
loop1 CNAME loop2
loop2 CNAME loop1
three A 192.0.2.1
three 10 A 192.0.2.2
three A 192.0.2.3
`

func build(t testing.TB, text string) *Zone {
	t.Helper()
	records, err := ParseFile("example.", text)
	if err != nil {
		t.Fatal(err)
	}
	z, err := Build("example.", records, func(set []dns.RR) ([]dns.RR, error) {
		return []dns.RR{&dns.RRSIG{Hdr: Header(set[0].Header().Name, dns.TypeRRSIG, 1), TypeCovered: set[0].Header().Rrtype}}, nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return z
}

// outline is the owners and types of an answer, without signatures.
func outline(m *dns.Msg) string {
	parts := []string{dns.RcodeToString[m.Rcode]}
	for _, section := range [][]dns.RR{m.Answer, m.Ns, m.Extra} {
		var records []string
		for _, rr := range section {
			if h := rr.Header(); h.Rrtype != dns.TypeRRSIG {
				records = append(records, strings.TrimSuffix(h.Name, "example.")+dns.Type(h.Rrtype).String())
			}
		}
		parts = append(parts, strings.Join(records, " "))
	}
	return strings.TrimRight(strings.Join(parts, "|"), "|")
}

func TestAnswers(t *testing.T) {
	z := build(t, rfc4592)
	for _, c := range []struct {
		question, want string
		leadsOut       bool
	}{
		{question: "host3 MX", want: "NOERROR|host3.MX|_ssh._tcp.host2.NSEC"},
		{question: "host3 A", want: "NOERROR||SOA _ssh._tcp.host2.NSEC *.NSEC"},
		{question: "foo.bar TXT", want: "NOERROR|foo.bar.TXT|sub.*.NSEC"},
		{question: "host1 MX", want: "NOERROR||SOA host1.NSEC"},
		{question: "sub.* MX", want: "NOERROR||SOA sub.*.NSEC"},
		{question: "_telnet._tcp.host1 SRV", want: "NXDOMAIN||SOA _ssh._tcp.host1.NSEC host1.NSEC"},
		{question: "ghost.* MX", want: "NXDOMAIN||SOA *.NSEC"},
		{question: "host2 MX", want: "NOERROR||SOA _ssh._tcp.host1.NSEC"},
		{question: "host.subdel A", want: "NOERROR||subdel.NS subdel.NSEC|ns.subdel.A", leadsOut: true},
		{question: "ns.subdel A", want: "NOERROR||subdel.NS subdel.NSEC|ns.subdel.A", leadsOut: true},
		{question: "subdel DS", want: "NOERROR||SOA subdel.NSEC"},
		{question: "www A", want: "NOERROR|www.CNAME host1.A"},
		{question: "www CNAME", want: "NOERROR|www.CNAME"},
		{question: "out A", want: "NOERROR|out.CNAME", leadsOut: true},
		{question: "gone A", want: "NXDOMAIN|gone.CNAME|SOA _ssh._tcp.host1.NSEC host1.NSEC"},
		{question: "loop1 A", want: "NOERROR|loop1.CNAME loop2.CNAME"},
		{question: "* ANY", want: "NOERROR|*.MX"},
	} {
		name, kind, _ := strings.Cut(c.question, " ")
		m := new(dns.Msg)
		whole := z.Answer(m, name+".example.", dns.StringToType[kind], true)
		if got := outline(m); got != c.want || whole == c.leadsOut || m.Authoritative == strings.Contains(c.want, ".NS ") {
			t.Errorf("%s: %s (whole %v, AA %v), want %s", c.question, got, whole, m.Authoritative, c.want)
		}
		plain := new(dns.Msg)
		if z.Answer(plain, name+".example.", dns.StringToType[kind], false); strings.Contains(plain.String(), "NSEC") || strings.Contains(plain.String(), "RRSIG") {
			t.Errorf("%s without DO:\n%s", c.question, plain)
		}
	}
}

func TestAddressesTakeTurnsAndShareOneTTL(t *testing.T) {
	z, first := build(t, rfc4592), map[string]int{}
	for range 30 {
		m := new(dns.Msg)
		z.Answer(m, "three.example.", dns.TypeA, false)
		first[fmt.Sprint(len(m.Answer), m.Answer[0].Header().Ttl, " ", Value(m.Answer[0]))]++
	}
	if got := fmt.Sprint(first); got != "map[3 10 192.0.2.1:10 3 10 192.0.2.2:10 3 10 192.0.2.3:10]" {
		t.Error(got)
	}
}

// RFC 4034 §6.1.
func TestCanonicalOrder(t *testing.T) {
	want := []string{"example.", "a.example.", "yljkjljk.a.example.", "z.a.example.", "zabc.a.example.", `a\000.example.`, "z.example.", `\001.z.example.`, "*.z.example.", `\200.z.example.`}
	if !slices.IsSortedFunc(want, CompareNames) {
		t.Error(slices.SortedFunc(slices.Values(want), CompareNames))
	}
}

func TestDifferencesLeadFromEachEditionToTheNewest(t *testing.T) {
	var s *Served
	for serial := 1; serial <= 50; serial++ {
		next := build(t, strings.Replace(rfc4592, " 7 ", fmt.Sprintf(" %d ", serial), 1)+fmt.Sprintf("count TXT %d\n", serial))
		s = &Served{Edition: next, History: s.HistoryTo(next)}
	}
	if got := outline(&dns.Msg{Answer: s.Since(48)}); got != "NOERROR|SOA SOA count.TXT SOA count.TXT SOA count.TXT SOA count.TXT SOA" {
		t.Error(got)
	}
	if len(s.Since(50)) != 1 || len(s.Since(51)) != 1 || len(s.Since(1)) != len(s.Whole()) {
		t.Errorf("up to date: %d, ahead: %d, long ago: %d", len(s.Since(50)), len(s.Since(51)), len(s.Since(1)))
	}
}

func TestRecordsAsPeopleTypeThem(t *testing.T) {
	for typed, want := range map[string]string{
		"WWW.Example a 192.0.2.1":                   "www.example. A 192.0.2.1",
		"thư.example. CNAME Thư.Example.net":        "xn--th-e0a.example. CNAME xn--th-e0a.example.net.",
		`x.example TXT v=DMARC1; p="no" \ (é)`:      `x.example. TXT "v=DMARC1; p=\"no\" \\ (\195\169)"`,
		`x.example TXT "a" "b"`:                     `x.example. TXT "a" "b"`,
		"x.example TXT " + strings.Repeat("k", 256): `x.example. TXT "` + strings.Repeat("k", 255) + `" "k"`,
		"x.example MX 0 .":                          "x.example. MX 0 .",
		"x.example CAA 0 issue ca.example":          `x.example. CAA 0 issue "ca.example"`,
		`x.example TYPE999 \# 1 ff`:                 `x.example. TYPE999 \# 1 ff`,
		"x.example A 192.0.2":                       "example: 192.0.2.1",
		"x.example A 2001:db8::1":                   "not a valid A record value",
		"x.example A ":                              "value",
		"x.example TXT ":                            "value",
		"x.example MX mail.example":                 "example: 10 mail",
		"x.example MX 10 192.0.2.1":                 "not an IP address",
		"x.example TLSA 3 1 1 xyz":                  "TLSA",
		"x.example A 192.0.2.1\ny A 192.0.2.2":      "single line",
		"x..example A 192.0.2.1":                    "not a valid DNS name",
		"x.example AA 1":                            "unknown record type",
		"x.example.net A 192.0.2.1":                 "not in the zone",
		"a*.example A 192.0.2.1":                    "entire first label",
		"@.example A 192.0.2.1":                     "cannot contain @",
		"example CNAME example.net":                 "cannot be a CNAME",
		"example NS ns.example.net":                 "--name-servers",
		"x.example DNAME example.net":               "not supported",
		"x.example DS 1 13 2 00":                    "requires NS records",
		"x.example NS ns.x.example":                 "needs a glue record",
		"x.example CNAME x.example":                 "points to itself",
		"taken.example CNAME example.net":           "only record of its name",
	} {
		got, err := func() (string, error) {
			fields := strings.SplitN(typed, " ", 3)
			name, err := ParseName(fields[0])
			if err != nil {
				return "", err
			}
			kind, err := ParseType(fields[1])
			if err != nil {
				return "", err
			}
			rr, err := ParseRecord(name, kind, fields[2], 1)
			if err != nil {
				return "", err
			}
			taken, _ := ParseRecord("taken.example.", dns.TypeTXT, "x", 1)
			return fmt.Sprint(name, " ", dns.Type(kind), " ", Value(rr)), Check("example.", []dns.RR{taken, rr})
		}()
		if err == nil && got != want || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %s, %v; want %s", typed, got, err, want)
		}
	}
}

func TestOrigins(t *testing.T) {
	for text, want := range map[string]string{"Example.ORG.": "example.org.", "192.0.2.0/24": "2.0.192.in-addr.arpa.", "2001:db8::/32": "8.b.d.0.1.0.0.2.ip6.arpa.",
		"0/25.2.0.192.in-addr.arpa": "0/25.2.0.192.in-addr.arpa.", "192.0.2.0/25": "", "192.0.2.1": "", ".": "", "": "", "*.example.org": "", "a b.org": "", "http://example.org": ""} {
		if got, err := ParseOrigin(text); got != want || (err == nil) != (want != "") {
			t.Errorf("%q: %q, %v", text, got, err)
		}
	}
}

func TestFilesStayWithinBounds(t *testing.T) {
	for text, want := range map[string]string{"$INCLUDE other.zone": "$INCLUDE", "$GENERATE 1-60000 h$ A 192.0.2.1": "more than 20000", "a A 192.0.2.1\nb A nonsense": "line: 2"} {
		if _, err := ParseFile("example.", text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", text, err)
		}
	}
}

// FuzzFile: what is taken can be stored as text, built and sent.
func FuzzFile(f *testing.F) {
	f.Add(rfc4592[strings.Index(rfc4592, "* TXT"):])
	f.Add("a\\.b HTTPS 1 . alpn=h2\n$ORIGIN x.example.\n@ 1h IN TXT ( \"a\\000\" b ) ; c\n")
	f.Fuzz(func(t *testing.T, text string) {
		records, err := ParseFile("example.", text)
		if err != nil || len(records) > 200 || Check("example.", records) != nil {
			return
		}
		stored := "@ SOA a b 1 1 1 1 1\n"
		for _, rr := range records {
			stored += rr.String() + "\n"
		}
		z := build(t, stored)
		for _, rr := range records {
			m := new(dns.Msg)
			z.Answer(m, rr.Header().Name, rr.Header().Rrtype, true)
			if _, err := m.Pack(); err != nil || len(m.Answer) == 0 && !z.Delegated(rr.Header().Name) {
				t.Errorf("%s: %v\n%s", rr, err, m)
			}
		}
	})
}
