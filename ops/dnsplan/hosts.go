package dnsplan

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/protocol/dmarc"
	"github.com/quorumail/quorumail/queue/filter/origin"
	"github.com/quorumail/quorumail/queue/route/dns"
)

// reached is the hostnames of the nodes that a name leads to. An error says that this cannot be told now.
func (c *checker) reached(ctx context.Context, host string) (nodes []string, err error) {
	if c.isNode(host) {
		return []string{host}, nil
	}
	answer, err := c.resolver.LookupAddrs(ctx, host, dns.Any)
	if errors.Is(err, dns.ErrTemporary) {
		return nil, err
	}
	balancer := false
	if c.Balanced {
		front, err := c.resolver.LookupAddrs(ctx, c.target(), dns.Any)
		if errors.Is(err, dns.ErrTemporary) {
			return nil, err
		}
		balancer = overlap(answer.Records, front.Records)
	}
	for _, n := range c.Nodes {
		if balancer || overlap(answer.Records, n.Addrs) {
			nodes = append(nodes, n.Hostname)
		}
	}
	return nodes, c.unsure
}

// exchangers lets others' servers be as long as they are tried after all of ours.
func (c *checker) exchangers(ctx context.Context, r *admin.DNSRecord) judgement {
	answer, err := c.resolver.LookupMX(ctx, r.Name)
	if err != nil {
		return failed(err)
	}
	var all, reached, before []string
	var others []dns.MX
	var last uint16
	for _, mx := range first(answer.Records) {
		r.Found = append(r.Found, fmt.Sprintf("%d %s.", mx.Preference, mx.Host))
		nodes, err := c.reached(ctx, mx.Host)
		switch {
		case err != nil:
			return failed(err)
		case len(nodes) == 0:
			others = append(others, mx)
		default:
			reached, last = append(reached, nodes...), max(last, mx.Preference)
		}
	}
	for _, mx := range others {
		if mx.Preference <= last {
			before = append(before, mx.Host)
		}
	}
	for _, n := range c.Nodes {
		all = append(all, n.Hostname)
	}
	return c.coverage(all, reached, before)
}

// coverage judges records that should lead to all of want, and to no strangers.
func (c *checker) coverage(want, found, strangers []string) judgement {
	lacking := without(want, found)
	switch {
	case len(lacking) == len(want):
		return wrong("elsewhere", "the record does not point to "+strings.Join(want, ", "))
	case len(strangers) > 0 && len(c.Unknown) == 0:
		return partly("also-elsewhere", "the record also points to "+strings.Join(strangers, ", "))
	case len(lacking) > 0:
		return partly("lacks-nodes", "the record omits "+strings.Join(lacking, ", "))
	}
	return right()
}

func (c *checker) addresses(ctx context.Context, r *admin.DNSRecord) judgement {
	family := dns.IPv4
	if r.Type == "AAAA" {
		family = dns.IPv6
	}
	answer, err := c.resolver.LookupAddrs(ctx, r.Name, family)
	r.Found = texts(unique(answer.Records))
	switch {
	case err != nil:
		return failed(err)
	case r.Purpose == "clients" && c.unsure != nil:
		return failed(c.unsure)
	case len(r.Values) == 0:
		return right()
	case r.Purpose == "clients" && c.served(r.Name): // it leads only to the nodes that are ready
		if len(without(r.Found, r.Values)) == 0 {
			return right()
		}
	}
	return c.coverage(r.Values, r.Found, without(r.Found, slices.Concat(r.Values, texts(c.otherSources()))))
}

// alias takes addresses for as good as a CNAME.
func (c *checker) alias(ctx context.Context, r *admin.DNSRecord) judgement {
	answer, err := c.resolver.LookupAddrs(ctx, r.Name, dns.Any)
	if err != nil {
		return failed(err)
	}
	if r.Found = texts(answer.Records); answer.Aliased {
		r.Found = []string{answer.Name + "."}
	}
	return c.leadsHere(ctx, answer.Name)
}

func (c *checker) leadsHere(ctx context.Context, host string) judgement {
	if host == c.target() || c.servesClients(host) {
		return right()
	}
	nodes, err := c.reached(ctx, host)
	switch {
	case len(nodes) > 0:
		return right()
	case err != nil:
		return failed(err)
	}
	return wrong("elsewhere", "the record does not point to any node")
}

func (c *checker) service(ctx context.Context, r *admin.DNSRecord) judgement {
	answer, err := c.resolver.LookupSRV(ctx, r.Name)
	if err != nil {
		return failed(err)
	}
	port, v := strings.Fields(r.Values[0])[2], right()
	for _, srv := range first(answer.Records) {
		r.Found = append(r.Found, fmt.Sprintf("%d %d %d %s.", srv.Priority, srv.Weight, srv.Port, srv.Host))
		if strconv.Itoa(int(srv.Port)) != port && !c.listens(srv.Host, srv.Port) {
			v = wrong("elsewhere", fmt.Sprintf("the record has port %d instead of %s", srv.Port, port))
		} else if v == right() {
			v = c.leadsHere(ctx, srv.Host)
		}
	}
	return v
}

// served tells whether a name lies in a zone of the site's own.
func (c *checker) served(name string) bool {
	return slices.ContainsFunc(c.Zones, func(z admin.Zone) bool { return dmarc.Within(name, z.Zone) })
}

// listens tells whether a node has a port of its own, which the site's zones name.
func (c *checker) listens(host string, port uint16) bool {
	return c.served(ascii(c.Domain)) && slices.ContainsFunc(c.servingClients(), func(n Node) bool {
		return n.Hostname == host && slices.Contains(slices.Collect(maps.Values(n.Ports)), port)
	})
}

// pointer asks as receivers do: for a name that leads back to the address (RFC 8601 §3).
func (c *checker) pointer(ctx context.Context, r *admin.DNSRecord) judgement {
	all := addrsOf(c.sending())
	addr := all[slices.IndexFunc(all, func(a netip.Addr) bool { return reverseName(a) == r.Name })]
	answer, err := c.resolver.LookupPTR(ctx, addr)
	if err != nil {
		return failed(err)
	}
	r.Found = answer.Records
	named := slices.ContainsFunc(c.sending(), func(n Node) bool { return slices.Contains(n.Addrs, addr) && slices.Contains(r.Found, n.Hostname) })
	if named && !slices.Contains(c.otherSources(), addr) { // the node's address record is checked by itself
		return right()
	}
	switch name, err := origin.ReverseName(ctx, c.resolver, addr); {
	case err != nil:
		return failed(err)
	case name == "":
		return wrong("elsewhere", "the name does not resolve back to "+addr.String())
	case named:
		return right()
	}
	return partly("elsewhere", "the name differs from the node's EHLO hostname")
}
