package nameserver

import (
	"cmp"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/miekg/dns"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/nameserver/zone"
)

// TTLs, in seconds.
const (
	defaultClientTTL = 5 // less than cluster.drain_notice
	serverTTL        = 3600
	// tlsaTTL is short: a sender that remembers a record from before a key came puts mail off.
	tlsaTTL = 60
)

// formerLasts is how long the name of a host that has gone keeps its addresses. It outlasts the MX records that resolvers remember: a sender that finds no
// address for these returns mail at once, and one that cannot connect tries again.
const formerLasts = 3 * zone.DefaultTTL * time.Second

// generator collects the records that follow for one zone from what the cluster knows.
type generator struct {
	*facts
	announced []Host // Hosts, without the addresses that they no longer announce
	shelf     *shelf
	zone      *stored
	out       []generated
	at        map[string]int // in out, by line
}

// generate also returns the names of the hosts that lie in the zone. The same facts give the same lists.
func generate(sh *shelf, f *facts, z *stored) (records []generated, exchangers []string) {
	known := *f
	known.Hosts = withLastAddresses(f.Hosts, z)
	g := &generator{facts: &known, announced: f.Hosts, shelf: sh.with(z), zone: z, at: map[string]int{}}
	for _, server := range f.nameServers(z) {
		g.add(&dns.NS{Hdr: zone.Header(z.Origin, dns.TypeNS, serverTTL), Ns: server})
	}
	for _, h := range g.Hosts {
		g.host(h)
		if name := absolute(h.Hostname); g.has(name) {
			exchangers = append(exchangers, name)
		}
	}
	for _, name := range g.clientNames() {
		g.forClients(name)
	}
	for _, plan := range f.Plans {
		for _, r := range plan.Records {
			if strings.HasSuffix(r.Name, plain(z.Origin)) { // spares a site with many zones most of the work
				g.planned(r)
			}
		}
	}
	for origin, child := range sh.Zones {
		if origin != z.Origin && g.has(zone.Parent(origin)) {
			g.delegate(child)
		}
	}
	g.formerHosts()
	slices.SortFunc(g.out, func(a, b generated) int { return strings.Compare(a.Line, b.Line) })
	slices.Sort(exchangers)
	return g.out, slices.Compact(exchangers)
}

// has tells whether a name is this zone's, and not that of another of ours below it.
func (g *generator) has(name string) bool {
	if !zone.Within(name, g.zone.Origin) {
		return false
	}
	holder := g.shelf.holder(name)
	return holder == nil || len(holder.Origin) <= len(g.zone.Origin) // this zone is not on the shelf while it is added
}

func (g *generator) add(rr dns.RR, hosts ...string) {
	if g.has(rr.Header().Name) {
		g.addAnyway(rr, hosts...)
	}
}

func (g *generator) addAnyway(rr dns.RR, hosts ...string) {
	line := rr.String()
	i, known := g.at[line]
	if !known {
		i, g.at[line], g.out = len(g.out), len(g.out), append(g.out, generated{Line: line})
	}
	all := append(g.out[i].Hosts, hosts...)
	slices.Sort(all)
	g.out[i].Hosts = slices.Compact(all)
}

// nameServers are those of a zone's NS records. A zone must have some even while no node answers the DNS.
func (f *facts) nameServers(z *stored) (names []string) {
	if len(z.NameServers) > 0 {
		return z.NameServers
	}
	some := slices.ContainsFunc(f.Hosts, func(h Host) bool { return h.NameServer })
	for _, h := range f.Hosts {
		if h.NameServer || !some && !h.FrontEnd {
			names = append(names, absolute(h.Hostname))
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

func (f *facts) isHost(name string) bool {
	return slices.ContainsFunc(f.Hosts, func(h Host) bool { return absolute(h.Hostname) == name })
}

// host makes the records of a host's own name, which stay while it is down: other sites try the next MX by themselves.
func (g *generator) host(h Host) {
	name := absolute(h.Hostname)
	for _, a := range h.Addrs {
		g.add(zone.Address(name, a, zone.DefaultTTL))
		first := slices.IndexFunc(g.Hosts, func(o Host) bool { return slices.Contains(o.Addrs, a) })
		if reverse, err := dns.ReverseAddr(a.String()); err == nil && g.Hosts[first].ID == h.ID {
			g.add(&dns.PTR{Hdr: zone.Header(reverse, dns.TypePTR, zone.DefaultTTL), Ptr: name})
		}
	}
	for _, hash := range g.daneKeys(h) {
		// RFC 7672 §3.1.1: DANE-EE, SPKI, SHA2-256.
		g.add(&dns.TLSA{Hdr: zone.Header(tlsaLabels+name, dns.TypeTLSA, tlsaTTL), Usage: 3, Selector: 1, MatchingType: 1, Certificate: hash})
	}
}

// formerHosts keeps the addresses of the hosts' names that have none now.
func (g *generator) formerHosts() {
	present := g.out
	for _, old := range g.zone.Generated {
		name, _, _ := strings.Cut(old.Line, "\t")
		leads := func(r generated) bool { return leadsFrom(r.Line, name) }
		if old.Until.IsZero() && slices.Contains(g.zone.Exchangers, name) {
			old.Until = g.now.Add(formerLasts)
		}
		if left := old.Until.Sub(g.now); left > 0 && left < 2*formerLasts && leads(old) && g.has(name) && !slices.ContainsFunc(present, leads) {
			g.out = append(g.out, old)
		}
	}
}

// clientNames are the site's own, and the usual ones below the zone and below each domain. A zone such as mail.example.org is one itself.
func (g *generator) clientNames() (names []string) {
	usual, bases := []string{"imap", "pop3", "smtp", "mail", "webmail"}, []string{g.zone.Origin}
	if zone.IsReverse(g.zone.Origin) {
		return nil
	}
	if first, _, _ := strings.Cut(g.zone.Origin, "."); slices.Contains(usual, first) && dns.CountLabel(g.zone.Origin) > 2 {
		names = append(names, g.zone.Origin)
	}
	for _, name := range g.ClientNames {
		names = append(names, absolute(name))
	}
	for _, plan := range g.Plans {
		if base := absolute(plan.Domain); zone.Within(base, g.zone.Origin) || base == zone.Parent(g.zone.Origin) {
			bases = append(bases, base)
		}
	}
	for _, base := range bases {
		for _, label := range usual {
			names = append(names, label+"."+base)
		}
	}
	return slices.DeleteFunc(names, func(name string) bool { return !g.has(name) || g.isHost(name) })
}

// forClients leads a name to the hosts that are ready. The address of a load balancer is not known here: it is added by hand, once.
func (g *generator) forClients(name string) {
	if !g.Balanced {
		for _, h := range g.listening(name) {
			for _, a := range h.Addrs {
				g.add(zone.Address(name, a, g.zone.ClientTTL), h.ID)
			}
		}
		return
	}
	if g.awaitsBalancer() && g.keepAddresses(name) {
		return
	}
	if target := absolute(g.ClientName); g.ClientName != "" && name != target && name != g.zone.Origin {
		g.add(&dns.CNAME{Hdr: zone.Header(name, dns.TypeCNAME, zone.DefaultTTL), Target: target})
	}
}

// listening are the hosts that have a listener for what a name promises, or else for any client: some machines only vote, or only take mail from other sites.
func (g *generator) listening(name string) (hosts []Host) {
	label, _, _ := strings.Cut(name, ".")
	imap, pop3, submission, web := []string{"imap", "imaps"}, []string{"pop3", "pop3s"}, []string{"submission", "submissions"}, []string{"https"}
	promised := map[string][]string{"imap": imap, "pop3": pop3, "smtp": submission, "webmail": web, "autoconfig": web, "autodiscover": web, "mta-sts": web}[label]
	candidates := g.clientHosts()
	for _, listeners := range [][]string{promised, slices.Concat(imap, pop3, submission, web)} {
		for _, h := range candidates {
			if len(h.Addrs) > 0 && slices.ContainsFunc(listeners, func(l string) bool { return h.Ports[l] != 0 }) {
				hosts = append(hosts, h)
			}
		}
		if len(hosts) > 0 {
			return hosts
		}
	}
	return candidates
}

// withSenders names the nodes in an SPF record that counts on the MX records to do so, where those are by hand.
func (g *generator) withSenders(name, text string) string {
	rest, byMX := strings.CutPrefix(text, "v=spf1 mx ")
	if !byMX || !slices.ContainsFunc(g.zone.ByHand, func(line string) bool { return strings.HasPrefix(line, name+"\t") && strings.Contains(line, "\tMX\t") }) {
		return text
	}
	var terms []string
	for _, h := range g.announced {
		if !slices.ContainsFunc(h.Addrs, netip.Addr.Is4) {
			terms = append(terms, "a:"+h.Hostname)
		}
		for _, a := range h.Addrs {
			terms = append(terms, map[bool]string{true: "ip4:", false: "ip6:"}[a.Is4()]+a.String())
		}
	}
	slices.Sort(terms)
	return "v=spf1 " + strings.Join(slices.Compact(terms), " ") + " mx " + rest
}

// planned takes a record of a domain's plan, and makes it follow the hosts that are ready where the plan names only one.
func (g *generator) planned(r admin.DNSRecord) {
	name, kind := absolute(r.Name), dns.StringToType[r.Type]
	if !g.has(name) || kind == dns.TypeA || kind == dns.TypeAAAA || kind == dns.TypePTR {
		return // the hosts have made theirs
	}
	if kind == dns.TypeMX {
		g.addBackupExchangers(name)
	}
	for _, value := range r.Values {
		rr, err := zone.ParseRecord(name, kind, g.withSenders(name, value), zone.DefaultTTL)
		if err != nil {
			continue // only a name that has become too long
		}
		alias, isAlias := rr.(*dns.CNAME)
		switch service, isService := rr.(*dns.SRV); {
		case isService && !g.Balanced:
			g.service(*service)
		case isAlias && !g.Balanced && (g.isHost(alias.Target) || name == g.zone.Origin):
			g.forClients(name)
		case !isAlias || name != g.zone.Origin:
			g.add(rr)
		}
	}
}

// service names each host with its own port.
func (g *generator) service(rr dns.SRV) {
	label, _, _ := strings.Cut(rr.Hdr.Name, ".")
	listener := cmp.Or(map[string]string{"_sieve": "managesieve", "_jmap": "https", "_autodiscover": "https",
		"_caldavs": "https", "_carddavs": "https"}[label], strings.TrimPrefix(label, "_"))
	rr.Hdr.Ttl = g.zone.ClientTTL
	for _, h := range g.clientHosts() {
		if rr.Port, rr.Target = h.Ports[listener], absolute(h.Hostname); rr.Port != 0 {
			g.add(&rr, h.ID)
		}
	}
}

// delegate is for a zone of ours right below this one.
func (g *generator) delegate(child *stored) {
	records, _ := child.records() // that zone's own finding tells of it
	for _, rr := range child.forParent(records) {
		g.addAnyway(rr)
	}
}

// forParent are the records that the zone above needs: NS, glue and DS.
func (z *stored) forParent(records []record) (out []dns.RR) {
	var servers []string
	for _, r := range records {
		if ns, ok := r.RR.(*dns.NS); ok && ns.Hdr.Name == z.Origin {
			out, servers = append(out, ns), append(servers, ns.Ns)
		}
	}
	for _, r := range records {
		if h := r.Header(); (h.Rrtype == dns.TypeA || h.Rrtype == dns.TypeAAAA) && r.absent == "" && slices.Contains(servers, h.Name) {
			out = append(out, r.RR)
		}
	}
	if ds := z.Ring.DS(z.Origin); ds != nil {
		out = append(out, ds)
	}
	return out
}
