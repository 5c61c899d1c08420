package dnsplan

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	miekg "github.com/miekg/dns"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/protocol/dmarc"
	"github.com/quorumail/quorumail/queue/route/dns"
)

const (
	parentTime    = 2 * time.Second // for one server of the parent
	parentServers = 3               // that are tried
)

// AskServer puts a question to one name server.
type AskServer func(ctx context.Context, server netip.Addr, query *miekg.Msg) (*miekg.Msg, error)

func askServer(ctx context.Context, server netip.Addr, query *miekg.Msg) (*miekg.Msg, error) {
	c, at := &miekg.Client{Timeout: parentTime}, netip.AddrPortFrom(server, 53).String()
	m, _, err := c.ExchangeContext(ctx, query, at)
	if err == nil && m.Truncated {
		c.Net = "tcp"
		m, _, err = c.ExchangeContext(ctx, query, at)
	}
	return m, err
}

// withZones marks the records that the site's own name server gives out, and returns the zones that have to do with the domain.
func withZones(d *admin.DNSDomain, all []admin.Zone) (zones []admin.Zone) {
	for _, z := range all {
		concerned := dmarc.Within(z.Zone, ascii(d.Domain))
		for i, r := range d.Records {
			if dmarc.Within(r.Name, z.Zone) {
				d.Records[i].Served, concerned = true, true
				d.Records[i].Replaced = r.Replaced || slices.ContainsFunc(z.Replaced, func(set admin.ZoneSet) bool {
					return set.Name == r.Name && (set.Type == r.Type || r.Type == "CNAME") // the zone may have addresses where the plan has an alias
				})
			}
		}
		if concerned {
			zones = append(zones, z)
		}
	}
	return zones
}

// CheckDelegation judges what the zone above says of one of ours. That is asked at its own servers: a resolver would tell what our zone says of itself.
func CheckDelegation(ctx context.Context, z admin.Zone, resolver *dns.Client, ask AskServer) []admin.DNSRecord {
	referral, err := referralTo(ctx, z.Zone, resolver, ask)
	records := slices.Clone(z.Parent)
	if z.DNSSEC != "on" {
		records = append(records, admin.DNSRecord{Purpose: "ds", Need: admin.DNSOptional, Name: z.Zone, Type: "DS", Values: []string{}, Zone: "; " + z.Zone + ". must have no DS record\n"})
	}
	for i := range records {
		r, v := &records[i], judgement{}
		switch {
		case r.Type == "DS":
			v = vouching(ctx, r, z, resolver)
		case err != nil:
			v = unknown(err.Error())
		default:
			v = delegated(r, referral, z.Zone)
		}
		r.Verdict, r.Reason, r.Detail, r.Found = v.verdict, v.reason, v.detail, first(r.Found)
	}
	return records
}

// referralTo is what a server of the closest zone above answers to a question for a zone's name servers.
func referralTo(ctx context.Context, zone string, resolver *dns.Client, ask AskServer) (*miekg.Msg, error) {
	servers, err := serversAbove(ctx, zone, resolver)
	if err != nil {
		return nil, err
	}
	query := new(miekg.Msg).SetQuestion(zone+".", miekg.TypeNS).SetEdns0(1232, false)
	query.RecursionDesired = false
	for _, server := range servers[:min(len(servers), parentServers)] {
		var addrs dns.Answer[netip.Addr]
		if addrs, err = resolver.LookupAddrs(ctx, server, dns.Any); err != nil {
			continue
		}
		var m *miekg.Msg
		if m, err = ask(ctx, addrs.Records[0], query); err == nil && (m.Rcode == miekg.RcodeSuccess || m.Rcode == miekg.RcodeNameError) {
			return m, nil
		} else if err == nil {
			err = fmt.Errorf("%s returned %s", server, miekg.RcodeToString[m.Rcode])
		}
	}
	return nil, fmt.Errorf("query the parent zone's name servers: %w", err)
}

func serversAbove(ctx context.Context, zone string, resolver *dns.Client) ([]string, error) {
	for _, above, ok := strings.Cut(zone, "."); ok; _, above, ok = strings.Cut(above, ".") {
		switch answer, err := resolver.LookupNS(ctx, above); {
		case errors.Is(err, dns.ErrTemporary):
			return nil, err
		case err == nil && !answer.Aliased:
			return answer.Records, nil
		}
	}
	return nil, errors.New("no parent zone was found")
}

// delegated judges the NS records of a referral, or its glue.
func delegated(r *admin.DNSRecord, referral *miekg.Msg, zone string) judgement {
	for _, rr := range slices.Concat(referral.Answer, referral.Ns, referral.Extra) {
		if h := rr.Header(); strings.EqualFold(h.Name, r.Name+".") && miekg.TypeToString[h.Rrtype] == r.Type {
			r.Found = append(r.Found, strings.ToLower(miekg.Field(rr, 1)))
		}
	}
	slices.Sort(r.Found)
	if r.Found = slices.Compact(r.Found); len(r.Found) == 0 {
		return judgement{admin.DNSMissing, "absent", "the parent zone of " + zone + " has no such record"}
	}
	return new(checker).coverage(r.Values, r.Found, without(r.Found, r.Values))
}

// vouching judges the DS records. None is needed, but one that names no key of the zone makes its names vanish.
func vouching(ctx context.Context, r *admin.DNSRecord, z admin.Zone, resolver *dns.Client) judgement {
	answer, err := resolver.LookupDS(ctx, z.Zone)
	switch {
	case err != nil && (errors.Is(err, dns.ErrTemporary) || z.DNSSEC == "on"):
		return failed(err)
	case err != nil:
		return right()
	}
	var named []string // the states of the keys
	for _, ds := range answer.Records {
		r.Found = append(r.Found, fmt.Sprintf("%d %d %d %s", ds.KeyTag, ds.Algorithm, ds.DigestType, strings.ToUpper(ds.Digest)))
		for _, k := range z.Keys {
			if k.Role == "ksk" && names(ds, z.Zone, k) {
				named = append(named, k.State)
			}
		}
	}
	switch {
	case len(named) == 0:
		r.Need = admin.DNSRequired
		return wrong("other-key", "the DS record matches no key of the zone, so validating resolvers reject all of the zone's answers")
	case z.DNSSEC != "on":
		return partly("other-key", "the zone stays signed until the DS record is removed")
	case !slices.Contains(named, "active"):
		return partly("other-key", "the DS record does not match the active key")
	}
	return right()
}

func names(ds *miekg.DS, zone string, k admin.ZoneKey) bool {
	rr, _ := miekg.NewRR(zone + ". DNSKEY " + k.DNSKEY) // one that cannot be read is named by none
	key, ok := rr.(*miekg.DNSKEY)
	if !ok {
		return false
	}
	own := key.ToDS(ds.DigestType)
	return own != nil && own.KeyTag == ds.KeyTag && own.Algorithm == ds.Algorithm && strings.EqualFold(own.Digest, ds.Digest)
}

// ParentDS asks the world for the DS records of a zone. None and no error: it has none.
func (p *Planner) ParentDS(ctx context.Context, zone string) ([]*miekg.DS, error) {
	if zone = ascii(zone); !p.asks(zone) {
		return nil, errors.New(reservedText)
	}
	resolver, err := p.resolver()
	if err != nil {
		return nil, err
	}
	answer, err := resolver.LookupDS(ctx, zone)
	if errors.Is(err, dns.ErrTemporary) {
		return nil, err
	}
	return answer.Records, nil
}
