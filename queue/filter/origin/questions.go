package origin

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"

	spflib "blitiri.com.ar/go/spf"

	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/queue/filter"
	"github.com/quorumail/quorumail/queue/route/dns"
)

// spf asks whether the client may send for the envelope's domain, or for its own name where a notice has no sender (RFC 7208 §2.4).
func (c *Checker) spf(ctx context.Context, m *filter.Message) (r Result, domain, because string) {
	local, domain := m.From.Local, canonical(m.From.Domain)
	if m.From.Domain == "" {
		local, domain = "postmaster", canonical(m.Helo)
	}
	if !strings.Contains(domain, ".") { // RFC 7208 §4.3
		return Result{Value: "none"}, "", ""
	}
	defer func() { // nobody else would catch it in this goroutine, and a stranger wrote the records
		if p := recover(); p != nil {
			r, because = Result{Value: "permerror", Domain: domain}, fmt.Sprint("panic during the SPF check: ", p)
		}
	}()
	// The library takes what follows the first "@" for the domain, and a quoted local part may have one.
	sender := strings.ReplaceAll(local, "@", "%40") + "@" + domain
	value, err := spflib.CheckHostWithSender(net.IP(m.Client.Unmap().AsSlice()), m.Helo, sender,
		spflib.WithContext(ctx), spflib.WithResolver(netResolver{c.cfg.Resolver, m.Client.Unmap(), c.cfg.Time / 2}))
	if err != nil {
		because = err.Error()
	}
	return Result{Value: string(value), Domain: domain}, domain, because
}

// SPF is what a receiver would say of mail of a domain from an address, in the words of RFC 7208 §2.6.
func SPF(ctx context.Context, r dns.Resolver, client netip.Addr, helo, domain string) (value, because string) {
	c := &Checker{cfg: Config{Resolver: r, Time: 10 * time.Second}}
	res, _, because := c.spf(ctx, &filter.Message{Client: client, Helo: helo, From: smtp.Address{Local: "postmaster", Domain: domain}})
	return res.Value, because
}

// ipRev finds the client's name (RFC 8601 §3).
func (c *Checker) ipRev(ctx context.Context, client netip.Addr) Result {
	name, err := ReverseName(ctx, c.cfg.Resolver, client)
	switch {
	case err != nil:
		return Result{Value: "temperror"}
	case name == "":
		return Result{Value: "fail"}
	}
	return Result{Value: "pass", Domain: name}
}

// maxNames bounds how many names of an address are tried.
const maxNames = 5

// ReverseName is the name of an address that leads back to it; "": it has none. An error is one that may pass.
func ReverseName(ctx context.Context, r dns.Resolver, a netip.Addr) (string, error) {
	a = a.Unmap()
	names, err := r.LookupPTR(ctx, a)
	if err != nil {
		return "", unlessAbsent(err)
	}
	var failed error
	for _, name := range names.Records[:min(len(names.Records), maxNames)] {
		back, err := r.LookupAddrs(ctx, name, familyOf(a))
		if err != nil {
			failed = errors.Join(failed, unlessAbsent(err))
			continue
		}
		if slices.Contains(back.Records, a) {
			return strings.TrimSuffix(strings.ToLower(name), "."), nil
		}
	}
	return "", failed
}

// unlessAbsent is nil for the answer that there is nothing.
func unlessAbsent(err error) error {
	if errors.Is(err, dns.ErrNoDomain) || errors.Is(err, dns.ErrNoRecords) {
		return nil
	}
	return err
}

// Texts makes a resolver one for the packages dkim and dmarc.
type Texts struct{ dns.Resolver }

// Texts implements dmarc.Resolver.
func (t Texts) Texts(ctx context.Context, name string) ([]string, error) {
	a, err := t.LookupTXT(ctx, name)
	return a.Records, unlessAbsent(err)
}

// Exists implements dmarc.Resolver.
func (t Texts) Exists(ctx context.Context, name string) (bool, error) {
	_, err := t.LookupMX(ctx, name)
	return !errors.Is(err, dns.ErrNoDomain), unlessAbsent(err)
}

// familyOf is the only kind of addresses that can be equal to this one.
func familyOf(a netip.Addr) dns.Family {
	if a.Unmap().Is4() {
		return dns.IPv4
	}
	return dns.IPv6
}

// netResolver answers as net.Resolver does, which the library for SPF knows.
type netResolver struct {
	dns.Resolver
	client  netip.Addr
	ptrTime time.Duration // for all questions about the client's names
}

// maxSPFBytes bounds a record: the library's time grows with the square of a macro's length. RFC 7208 §3.4 advises 450.
const maxSPFBytes = 8 << 10

// maxPTRNames: RFC 7208 §4.6.4.
const maxPTRNames = 10

// netError is one of package net.
func netError(name string, err error) error {
	if err == nil {
		return nil
	}
	return &net.DNSError{Err: err.Error(), Name: name, IsNotFound: unlessAbsent(err) == nil, IsTemporary: unlessAbsent(err) != nil}
}

// LookupTXT implements spf.DNSResolver.
func (n netResolver) LookupTXT(ctx context.Context, name string) ([]string, error) {
	a, err := n.Resolver.LookupTXT(ctx, strings.TrimSuffix(name, "."))
	for _, text := range a.Records {
		if len(text) > maxSPFBytes && strings.EqualFold(text[:len("v=spf1")], "v=spf1") {
			return nil, errors.New("the record is too long")
		}
	}
	return a.Records, netError(name, err)
}

// LookupMX implements spf.DNSResolver.
func (n netResolver) LookupMX(ctx context.Context, name string) (out []*net.MX, err error) {
	a, err := n.Resolver.LookupMX(ctx, strings.TrimSuffix(name, "."))
	for _, mx := range a.Records {
		if mx.Host != "" {
			out = append(out, &net.MX{Host: mx.Host, Pref: mx.Preference})
		}
	}
	return out, netError(name, err)
}

// LookupIPAddr implements spf.DNSResolver. An answer for the other family must not hide that there is none for the client's. It is still needed: the
// mechanism "exists" always asks for IPv4, and a name that has only the other family is not to count as void.
func (n netResolver) LookupIPAddr(ctx context.Context, name string) (out []net.IPAddr, err error) {
	name = strings.TrimSuffix(name, ".")
	a, err := n.LookupAddrs(ctx, name, familyOf(n.client))
	if unlessAbsent(err) == nil && (err != nil || n.client.Is6()) {
		a, err = n.LookupAddrs(ctx, name, dns.Any)
	}
	for _, ip := range a.Records {
		out = append(out, net.IPAddr{IP: ip.AsSlice()})
	}
	return out, netError(name, err)
}

// LookupAddr implements spf.DNSResolver; it is asked only about the client. Those name servers are the client's own, so they get a part of the time, and names
// for which they are silent are left out. Else a forger could turn "fail" into "temperror" for any domain whose record has "ptr".
func (n netResolver) LookupAddr(ctx context.Context, address string) (names []string, err error) {
	ctx, cancel := context.WithTimeout(ctx, n.ptrTime)
	defer cancel()
	a, err := n.LookupPTR(ctx, n.client)
	for _, name := range a.Records[:min(len(a.Records), maxPTRNames)] {
		if _, err := n.LookupIPAddr(ctx, name); err == nil && ctx.Err() == nil {
			names = append(names, name)
		}
	}
	return names, netError(address, err)
}
