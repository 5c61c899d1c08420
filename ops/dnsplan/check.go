package dnsplan

import (
	"context"
	"errors"
	"net/netip"
	"slices"
	"sync"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/queue/route/dns"
)

// maxFound bounds how many records of one answer are followed and shown.
const maxFound = 20

// Check is the plan with a verdict on each record. Where the cluster does not know a node's address, it believes the DNS.
func (s Site) Check(ctx context.Context, resolver *dns.Client) admin.DNSDomain {
	c := &checker{Site: s, resolver: resolver}
	c.Nodes, c.Senders = c.learnAddresses(ctx, c.Nodes), c.learnAddresses(ctx, c.Senders)
	out := c.Plan()
	var wg sync.WaitGroup
	for i := range out.Records {
		wg.Go(func() {
			r := &out.Records[i]
			v := c.judge(ctx, r)
			r.Verdict, r.Reason, r.Detail, r.Found = v.verdict, v.reason, v.detail, first(r.Found)
		})
	}
	wg.Wait()
	out.Verdict = worst(out.Records)
	return out
}

type checker struct {
	Site
	resolver *dns.Client
	unsure   error // why a node may have addresses that are not known
}

func (c *checker) learnAddresses(ctx context.Context, nodes []Node) []Node {
	nodes = slices.Clone(nodes)
	errs := make([]error, len(nodes))
	var wg sync.WaitGroup
	for i, n := range nodes {
		if len(ofType("A", n.Addrs)) > 0 {
			continue
		}
		wg.Go(func() { // behind a router, a machine may know its address of IPv6 and not that of IPv4
			family := dns.Any
			if len(n.Addrs) > 0 {
				family = dns.IPv4
			}
			answer, err := c.resolver.LookupAddrs(ctx, n.Hostname, family)
			nodes[i].Addrs = unique(slices.Concat(n.Addrs, first(answer.Records)))
			if errors.Is(err, dns.ErrTemporary) {
				errs[i] = err
			}
		})
	}
	wg.Wait()
	c.unsure = errors.Join(append(errs, c.unsure)...)
	return nodes
}

// judge also fills in r.Found.
func (c *checker) judge(ctx context.Context, r *admin.DNSRecord) judgement {
	switch r.Type {
	case "MX":
		return c.exchangers(ctx, r)
	case "A", "AAAA":
		return c.addresses(ctx, r)
	case "CNAME":
		return c.alias(ctx, r)
	case "SRV":
		return c.service(ctx, r)
	case "PTR":
		return c.pointer(ctx, r)
	}
	return c.text(ctx, r)
}

type judgement struct{ verdict, reason, detail string }

func right() judgement                       { return judgement{verdict: admin.DNSRight} }
func wrong(reason, detail string) judgement  { return judgement{admin.DNSWrong, reason, detail} }
func partly(reason, detail string) judgement { return judgement{admin.DNSPartly, reason, detail} }
func missing() judgement                     { return judgement{admin.DNSMissing, "absent", "the record does not exist"} }
func unknown(why string) judgement           { return judgement{admin.DNSUnknown, "no-answer", why} }

// failed is what an error of the resolver says.
func failed(err error) judgement {
	if errors.Is(err, dns.ErrTemporary) {
		return unknown(err.Error())
	}
	return missing()
}

func worst(records []admin.DNSRecord) string {
	order := []string{admin.DNSRight, admin.DNSUnknown, admin.DNSPartly, admin.DNSMissing, admin.DNSWrong}
	at := 0
	for _, r := range records {
		if r.Need != admin.DNSOptional {
			at = max(at, slices.Index(order, r.Verdict))
		}
	}
	return order[at]
}

func first[T any](list []T) []T { return list[:min(len(list), maxFound)] }

func without[T comparable](list, others []T) []T {
	return slices.DeleteFunc(slices.Clone(list), func(v T) bool { return slices.Contains(others, v) })
}

func overlap(a, b []netip.Addr) bool { return len(without(a, b)) < len(a) }
