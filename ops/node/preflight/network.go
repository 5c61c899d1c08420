package preflight

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/dnsplan"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/queue/route"
	"github.com/quorumail/quorumail/queue/route/dns"
)

// probeTime is how long a machine without Internet waits for all probes together.
const probeTime = 8 * time.Second

// Network looks at the hostname in the DNS, both ways, and whether a mail server of probeDomain can be reached. It sends no mail.
func Network(ctx context.Context, cfg *config.Config, probeDomain string) []Check {
	host, _ := smtp.ASCIIDomain(cfg.Hostname) // the configuration was checked
	if cfg.DNS.Servers == "" && dnsplan.Reserved(host) {
		return NotProbed(host + " is a name reserved for testing")
	}
	// The world has not this machine's hosts file.
	resolver, err := dns.New(dns.Config{Servers: config.List(cfg.DNS.Servers), HostsFile: os.DevNull, Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		return NotProbed(err.Error())
	}
	ctx, cancel := context.WithTimeout(ctx, probeTime)
	defer cancel()
	p := prober{cfg, resolver, host}
	if cfg.FrontEnd() { // mail leaves from the store nodes
		name, _ := p.name(ctx)
		return []Check{name}
	}
	var outbound Check
	var wg sync.WaitGroup
	wg.Go(func() { outbound = p.outbound(ctx, probeDomain) })
	name, addrs := p.name(ctx)
	if len(addrs) > 0 { // otherwise the missing name is the first thing to fix
		addrs = dnsplan.SourceAddrs(cfg, route.IPVersions{Sources: cfg.Delivery.SourceAddrs()}, addrs)
	}
	reverse := p.reverse(ctx, addrs)
	wg.Wait()
	return []Check{name, reverse, outbound}
}

// NotProbed stands for the checks of Network.
func NotProbed(why string) []Check {
	return []Check{Skipped.of("name", "%s", why), Skipped.of("reverse DNS", "%s", why), Skipped.of("port 25", "%s", why)}
}

type prober struct {
	cfg      *config.Config
	resolver *dns.Client
	host     string
}

func absent(err error) bool {
	return errors.Is(err, dns.ErrNoDomain) || errors.Is(err, dns.ErrNoRecords)
}

// name also returns the addresses by which the world knows this machine.
func (p prober) name(ctx context.Context) (Check, []netip.Addr) {
	public := p.cfg.DNS.PublicAddrs()
	a, err := p.resolver.LookupAddrs(ctx, p.host, dns.Any)
	switch {
	case absent(err):
		return Warning.of("name", "%s is not in the DNS", p.host).mend("Remote servers cannot deliver mail here until it is: \"quorumail dns\" prints the records."), public
	case err != nil:
		return Warning.of("name", "no name server answers for %s", p.host).mend("Local mail works without DNS. For remote mail, check /etc/resolv.conf, or dns.servers in the configuration."), public
	}
	for _, own := range public {
		if !slices.Contains(a.Records, own) {
			return Warning.of("name", "%s resolves to %v, not to %v", p.host, a.Records, own).mend("Correct its A or AAAA record."), public
		}
	}
	return OK.of("name", "%s resolves to %v", p.host, a.Records), a.Records
}

func (p prober) reverse(ctx context.Context, addrs []netip.Addr) Check {
	if len(addrs) == 0 {
		return Skipped.of("reverse DNS", "this machine's public address is not known")
	}
	for _, addr := range addrs {
		a, err := p.resolver.LookupPTR(ctx, addr)
		if err != nil && !absent(err) {
			return Skipped.of("reverse DNS", "no name server answers for %v", addr)
		}
		if !slices.ContainsFunc(a.Records, func(name string) bool { return strings.EqualFold(strings.TrimSuffix(name, "."), p.host) }) {
			return Warning.of("reverse DNS", "%v does not resolve back to %s", addr, p.host).
				mend("Many servers reject mail from such an address. Ask the provider of the address to set a PTR record, or send from another address (delivery.source).")
		}
	}
	return OK.of("reverse DNS", "%v resolves back to %s", addrs, p.host)
}

func (p prober) outbound(ctx context.Context, domain string) Check {
	var server dns.Answer[netip.Addr]
	mx, err := p.resolver.LookupMX(ctx, domain)
	if err == nil {
		server, err = p.resolver.LookupAddrs(ctx, mx.Records[0].Host, dns.IPv4)
	}
	if err != nil {
		return Skipped.of("port 25", "%s has no mail server in the DNS to test with", domain)
	}
	var d net.Dialer
	for _, source := range p.cfg.Delivery.SourceAddrs() {
		if source.Is4() {
			d.LocalAddr = &net.TCPAddr{IP: source.AsSlice()}
		}
	}
	c, err := d.DialContext(ctx, "tcp", netip.AddrPortFrom(server.Records[0], uint16(p.cfg.Delivery.Port)).String())
	if err != nil {
		return Warning.of("port 25", "a mail server of %s cannot be reached: %v", domain, err).
			mend("Ask your provider to open outbound port 25, or send through a relay host: quorumail route --help")
	}
	_ = c.Close() // nothing was said
	return OK.of("port 25", "a mail server of %s can be reached", domain)
}
