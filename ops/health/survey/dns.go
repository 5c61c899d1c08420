package survey

import (
	"context"
	"encoding/hex"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/health"
)

// How long a look at a domain's records counts. Somebody may be mending those that do not fit.
const (
	dnsKeepFitting = time.Hour
	dnsKeepOthers  = 5 * time.Minute
)

// dnsCache keeps reports from waiting for the DNS. It asks only while somebody wants reports.
type dnsCache struct {
	check  func(context.Context, admin.DNSRequest) (admin.DNSDomain, error)
	wanted chan []string // holds one: the domains, for Run to look for those that are due

	mu    sync.Mutex
	known map[string]health.DomainDNS // guarded by mu
}

// Run looks at the DNS for the reports that follow, until ctx ends.
func (s *Surveyor) Run(ctx context.Context) error {
	for {
		select {
		case <-ctx.Done():
			return nil
		case domains := <-s.dns.wanted:
			s.dns.refresh(ctx, slices.DeleteFunc(domains, s.dns.fresh))
		}
	}
}

// of is what is known of the site's domains; others are forgotten.
func (c *dnsCache) of(domains []string) (out []health.DomainDNS) {
	c.mu.Lock()
	defer c.mu.Unlock()
	known := map[string]health.DomainDNS{}
	for _, name := range domains {
		d := c.known[name]
		d.Domain = name
		known[name], out = d, append(out, d)
	}
	c.known = known
	select {
	case c.wanted <- slices.Clone(domains):
	default:
	}
	return out
}

func (c *dnsCache) fresh(domain string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	d, keep := c.known[domain], dnsKeepFitting
	if slices.ContainsFunc(d.Records, func(r health.DNSRecord) bool { return r.State != health.DNSFits }) {
		keep = dnsKeepOthers
	}
	return time.Since(d.Checked) < keep
}

func (c *dnsCache) refresh(ctx context.Context, domains []string) {
	for _, name := range domains {
		checked, err := c.check(ctx, admin.DNSRequest{Domain: name})
		if err != nil || ctx.Err() != nil {
			continue // no majority, or the domain is gone: what is known stays
		}
		c.mu.Lock()
		c.known[name] = health.DomainDNS{Domain: name, Checked: time.Now(), Records: byKind(checked)}
		c.mu.Unlock()
	}
}

// byKind keeps the worst record of each kind that mail depends on.
func byKind(d admin.DNSDomain) (out []health.DNSRecord) {
	order := []string{health.DNSFits, health.DNSUnknown, health.DNSMissing, health.DNSWrong}
	for _, kind := range []string{"MX", "SPF", "DKIM", "DMARC", "PTR", "MTA-STS"} {
		var worst health.DNSRecord
		for _, r := range d.Records {
			ofKind := strings.EqualFold(r.Purpose, kind) || kind == "MX" && r.Purpose == "node" // an MX without an address is none
			if one := judged(kind, r); ofKind && r.Need != admin.DNSOptional && slices.Index(order, one.State) > slices.Index(order, worst.State) {
				worst = one
			}
		}
		if kind == "DKIM" && slices.ContainsFunc(d.Notes, func(n admin.DNSNote) bool { return n.Reason == "no-dkim" }) {
			worst = health.DNSRecord{Kind: kind, State: health.DNSNoKey}
		}
		if worst.State != "" {
			out = append(out, worst)
		}
	}
	return out
}

func judged(kind string, r admin.DNSRecord) health.DNSRecord {
	out := health.DNSRecord{Kind: kind, State: health.DNSFits}
	if address := addressOf(r.Name); address.IsValid() {
		r.Name += " (" + address.String() + ")"
	}
	switch {
	case r.Verdict == admin.DNSUnknown:
		out.State = health.DNSUnknown
	case r.Verdict == admin.DNSMissing:
		out.State = health.DNSMissing
		out.Problem = health.NewText(i18n.New("health.dns-missing", "the %s record at %s is missing", r.Type, r.Name))
	case r.Verdict == admin.DNSWrong, r.Reason == "lacks-nodes": // with a node left out, it is not true that any may fail
		detail := i18n.Recognize(r.Detail)
		if detail.Code == "" { // translations say what was found instead
			detail = i18n.New("health.dns-found", "found %.200q", strings.Join(r.Found, ", "))
			detail.Text = r.Detail
		}
		out.State = health.DNSWrong
		out.Problem = health.NewText(i18n.New("health.dns-wrong", "the %s record at %s is incorrect (%s)", r.Type, r.Name, detail))
	}
	return out
}

// addressOf returns the IP address of a name in a reverse zone, or the zero address.
func addressOf(name string) netip.Addr {
	labels := strings.Split(name, ".")
	slices.Reverse(labels)
	var a netip.Addr
	switch {
	case strings.HasSuffix(name, ".in-addr.arpa"):
		a, _ = netip.ParseAddr(strings.Join(labels[2:], "."))
	case strings.HasSuffix(name, ".ip6.arpa"):
		raw, _ := hex.DecodeString(strings.Join(labels[2:], ""))
		a, _ = netip.AddrFromSlice(raw)
	}
	return a
}
