package mailflow

import (
	"bytes"
	"fmt"
	"io"
	"net/netip"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/ops/bench"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/protocol/dkim"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/queue/filter"
	"github.com/quorumail/quorumail/queue/filter/bayes"
	"github.com/quorumail/quorumail/queue/filter/origin"
	"github.com/quorumail/quorumail/queue/filter/score"
	"github.com/quorumail/quorumail/queue/route/dns"
	"github.com/quorumail/quorumail/queue/route/routetest"
)

// memorySite is a score.Site without a store.
type memorySite struct {
	bayes.Model
	people *score.People
}

func (s *memorySite) People() *score.People                      { return s.people }
func (*memorySite) HasWritten([]smtp.Address, smtp.Address) bool { return false }
func (*memorySite) Wrote(uint64, smtp.Address)                   {}

type memoryReader struct{ *bytes.Reader }

func (memoryReader) Close() error { return nil }

func externalMessage(from string, raw []byte) *filter.Message {
	sender, _ := smtp.ParseAddress(from)
	return &filter.Message{
		Client: netip.MustParseAddr("203.0.113.7"), Helo: "out.sender.test", From: sender, Direction: filter.In,
		Open: func() (io.ReadCloser, error) { return memoryReader{bytes.NewReader(raw)}, nil },
	}
}

// signedMix returns messages of the realistic mix, and a zone in which their senders are proven.
func signedMix(tb testing.TB, count int) (mix []*filter.Message, zone *routetest.Zone) {
	key, err := dkim.GenerateRSA("sender.test", "s")
	if err != nil {
		tb.Fatal(err)
	}
	zone = routetest.New("7.113.0.203.in-addr.arpa. PTR out.sender.test.", "out.sender.test. A 203.0.113.7",
		`spf.sender.test. TXT "v=spf1 ip4:192.0.2.0/24 ip4:203.0.113.7 -all"`)
	for i := range bench.MixDomains {
		key.Domain = bench.MixDomain(i)
		record, _ := key.Record()
		zone.Add(record.Zone(), key.Domain+`. TXT "v=spf1 include:spf.sender.test -all"`, "_dmarc."+key.Domain+`. TXT "v=DMARC1; p=reject"`)
	}
	for n := range count {
		m := bench.Mix(1, n, "an@example.test")
		key.Domain = smtp.DomainOf(m.From)
		field, err := dkim.Sign(tb.Context(), []dkim.Key{key}, externalMessage(m.From, m.Data).Open)
		if err != nil {
			tb.Fatal(err)
		}
		mix = append(mix, externalMessage(m.From, append(field, m.Data...)))
	}
	return mix, zone
}

// defaultFilters returns the attachment check, which is off by default, sender authentication,
// and the chain of all filters that are on by default.
func defaultFilters(tb testing.TB, zone *routetest.Zone) (attachments, senders, all filter.Checker) {
	resolver, err := dns.New(dns.Config{Servers: []string{fmt.Sprint(routetest.Serve(tb, zone))}})
	if err != nil {
		tb.Fatal(err)
	}
	endings := config.ChecksAttachments.From(func(string) (string, bool) { return "executables", true })
	names := func() []string { return []string{"example.test", "mail.example.test"} }
	attachments = &filter.Attachments{
		Endings: func() []string { return endings },
		Macros:  func() bool { return false },
		Found:   func() filter.Action { return filter.Reject },
	}
	senders = origin.New(origin.Config{Resolver: resolver, Hostname: "mail.example.test", Names: names})
	site := &memorySite{people: score.NewPeople(names(), []string{"Nguyễn Văn An"})}
	scorer := &score.Scorer{Checks: filter.Beside{senders}, Site: site, Junk: score.DefaultJunk}
	return attachments, senders, filter.Chain{origin.Scrubber{Names: names}, scorer}
}

// BenchmarkFilters measures the default filters on the realistic mix, with a warm DNS cache.
func BenchmarkFilters(b *testing.B) {
	mix, zone := signedMix(b, 466)
	attachments, senders, all := defaultFilters(b, zone)
	for _, m := range mix {
		if v, err := all.Check(b.Context(), m); err != nil || !strings.Contains(v.Notes[0], "spf pass, dkim pass, dmarc pass") {
			b.Fatalf("the message was not checked: %+v, %v", v, err)
		}
	}
	spam := &score.Scorer{Checks: filter.Chain{}, Site: &memorySite{people: score.NewPeople(nil, nil)}}
	for _, c := range []struct {
		name string
		filter.Checker
	}{{"attachments", attachments}, {"senders", senders}, {"spam", spam}, {"default", all}} {
		b.Run(c.name, func(b *testing.B) {
			b.ReportAllocs()
			for n := 0; b.Loop(); n++ {
				if _, err := c.Check(b.Context(), mix[n%len(mix)]); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
