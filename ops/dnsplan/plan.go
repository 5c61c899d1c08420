package dnsplan

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	miekg "github.com/miekg/dns"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/protocol/autoconfig"
	"github.com/quorumail/quorumail/protocol/dkim"
	"github.com/quorumail/quorumail/protocol/dmarc"
	"github.com/quorumail/quorumail/protocol/smtp"
)

// Site is what the cluster knows of one domain and of itself. Names of hosts are in ASCII.
type Site struct {
	Domain     string
	Nodes      []Node            // that the world reaches; at least one
	Senders    []Node            // the store nodes, where Nodes are front ends; else nil
	Unknown    []string          // members that have not said their hostname
	ClientName string            // leads to all nodes; "": there is none
	Ports      map[string]uint16 // for mail programs, by listener; 0: off
	Balanced   bool              // a load balancer has the address of ClientName
	Smarthost  bool              // mail leaves through another's servers
	Reports    []string          // the addresses that take reports; none: the postmaster
	DKIM       []admin.DKIMKeys
	Zones      []admin.Zone           // of the site's own name server
	Certified  func(host string) bool // the certificate for clients has the name
	Trusted    func(host string) bool // and is not of the cluster's own CA
	Policy     Policy
	HTTP       bool // programs are answered without TLS, too
}

// Node is a member as the world sees it.
type Node struct {
	Hostname string       `json:"hostname"`
	Addrs    []netip.Addr `json:"addresses"` // none: it is behind a router and was not told
	// Sources are the addresses that its mail comes from; nil: it has not announced them.
	Sources []netip.Addr `json:"sources,omitzero"`

	Ports      map[string]uint16 `json:"ports,omitempty"`       // of its listeners for mail programs
	NameServer bool              `json:"name_server,omitempty"` // it answers the DNS
	Loopback   netip.Addr        `json:"loopback,omitzero"`     // see Reachable
}

// Plan is the records that the domain should have.
func (s Site) Plan() admin.DNSDomain {
	return admin.DNSDomain{Domain: s.Domain, Notes: s.notes(), Records: slices.Concat(s.forReceiving(), s.forSending(), s.forPolicy(), s.forClients(), s.reverse())}
}

func (s Site) forReceiving() []admin.DNSRecord {
	var exchangers []string
	var hosts []admin.DNSRecord
	for _, n := range s.Nodes {
		exchangers = append(exchangers, "10 "+n.Hostname+".")
		hosts = append(hosts, addressRecords("node", n.Hostname, n.Addrs)...)
	}
	for _, n := range s.Senders {
		if !s.isNode(n.Hostname) {
			hosts = append(hosts, addressRecords("node", n.Hostname, n.Addrs)...)
		}
	}
	return slices.Insert(hosts, 0, record("mx", admin.DNSRequired, ascii(s.Domain), "MX", exchangers...))
}

func (s Site) forSending() []admin.DNSRecord {
	domain, spf := ascii(s.Domain), "v=spf1 "+s.senderMechanisms()+" -all"
	if s.Smarthost {
		spf = "v=spf1 " + s.senderMechanisms() + " ?all" // pasted as it is, it must not have the smarthost's mail refused
	}
	out := []admin.DNSRecord{record("spf", admin.DNSRequired, domain, "TXT", spf)}
	for _, keys := range s.DKIM {
		need := admin.DNSOptional
		if keys.State == admin.DKIMSigns {
			need = admin.DNSRequired
		}
		for _, r := range keys.Records {
			out = append(out, record("dkim", need, r.Name, "TXT", r.Value))
		}
	}
	local, receiver := s.reportAddress()
	rua := "rua=mailto:" + local + "@" + receiver
	out = append(out, record("dmarc", admin.DNSRecommended, "_dmarc."+domain, "TXT", "v=DMARC1; p=none; "+rua))
	if !dmarc.Within(domain, receiver) && !dmarc.Within(receiver, domain) { // RFC 7489 §7.1: another domain has to agree
		out = append(out, record("dmarc", admin.DNSOptional, domain+consentLabels+receiver, "TXT", "v=DMARC1"))
	}
	return append(out, record("tlsrpt", admin.DNSOptional, "_smtp._tls."+domain, "TXT", "v=TLSRPTv1; "+rua))
}

const consentLabels = "._report._dmarc."

// reportAddress prefers an address of the domain itself.
func (s Site) reportAddress() (local, domain string) {
	address := "postmaster@" + s.Domain
	if len(s.Reports) > 0 {
		address = s.Reports[max(0, slices.IndexFunc(s.Reports, func(a string) bool { return strings.HasSuffix(a, "@"+s.Domain) }))]
	}
	at := strings.LastIndexByte(address, '@')
	return address[:at], ascii(address[at+1:])
}

// target is the name that mail programs are sent to.
func (s Site) target() string { return cmp.Or(s.ClientName, s.servingClients()[0].Hostname) }

func (s Site) isNode(host string) bool {
	return slices.ContainsFunc(s.Nodes, func(n Node) bool { return n.Hostname == host })
}

func addrsOf(nodes []Node) (all []netip.Addr) {
	for _, n := range nodes {
		all = append(all, n.Addrs...)
	}
	return unique(all)
}

func (s Site) forClients() (out []admin.DNSRecord) {
	domain, target := ascii(s.Domain), s.target()
	switch {
	case s.isNode(target) || s.servesClients(target):
	case s.Balanced:
		out = addressRecords("clients", target, nil)
	default:
		out = addressRecords("clients", target, addrsOf(s.servingClients()))
	}
	if s.Ports["https"] != 0 {
		for _, label := range []string{"autoconfig.", "autodiscover."} {
			out = append(out, record("autoconfig", admin.DNSOptional, label+domain, "CNAME", target+"."))
		}
	}
	// RFC 6186 §3.4, RFC 8314 §5.1: the priorities put IMAP before POP3, and TLS from the start before STARTTLS.
	for _, v := range []struct {
		service, listener string
		priority          int
	}{{"imaps", "imaps", 0}, {"imap", "imap", 10}, {"submissions", "submissions", 0}, {"submission", "submission", 10}, {"pop3s", "pop3s", 20},
		{"sieve", "managesieve", 0}, {"jmap", "https", 0}, {"autodiscover", "https", 0}, {"caldavs", "https", 0}, {"carddavs", "https", 0}} {
		if port := s.Ports[v.listener]; port != 0 {
			out = append(out, record("srv", admin.DNSOptional, "_"+v.service+"._tcp."+domain, "SRV", fmt.Sprintf("%d 1 %d %s.", v.priority, port, target)))
		}
	}
	if s.Ports["https"] != 0 {
		for _, service := range []string{"_caldavs", "_carddavs"} { // RFC 6764 §4
			out = append(out, record("srv", admin.DNSOptional, service+"._tcp."+domain, "TXT", "path="+autoconfig.DAVPath))
		}
	}
	return out
}

// reverse has one record for nodes that share an address.
func (s Site) reverse() (out []admin.DNSRecord) {
	if s.Smarthost {
		return nil
	}
	for _, a := range addrsOf(s.sending()) {
		first := slices.IndexFunc(s.sending(), func(n Node) bool { return slices.Contains(n.Addrs, a) })
		out = append(out, record("ptr", admin.DNSRecommended, reverseName(a), "PTR", s.sending()[first].Hostname+"."))
	}
	return out
}

func (s Site) notes() []admin.DNSNote {
	notes := []admin.DNSNote{}
	add := func(when bool, reason, text string) {
		if when {
			notes = append(notes, admin.DNSNote{Reason: reason, Text: text})
		}
	}
	add(len(s.DKIM) == 0, "no-dkim", "the domain has no DKIM keys; create them with: quorumail dkim create "+s.Domain)
	add(s.ClientName == "" && len(s.Nodes) > 1, "no-client-name", "mail clients are directed to a single node; for failover, run: quorumail set clients.hostname mail."+s.Domain)
	add(len(s.Unknown) > 0, "unknown-node", "these nodes are omitted until they have run this version: "+strings.Join(s.Unknown, ", "))
	add(s.Smarthost, "smarthost", `outgoing mail uses a relay host: add the provider's "include:" to the SPF record, then end the record with "-all"`)
	add(!s.Smarthost && len(s.otherSources()) > 0, "source-address", i18n.Stored("routing.other-source",
		"mail is sent from %s, but no node's hostname resolves to it: add an address record for the name in its PTR record, or set delivery.source or delivery.ip_version",
		strings.Join(texts(s.otherSources()), ", ")))
	lacking := s.uncertified()
	add(len(lacking) > 0, "certificate", i18n.Stored("certificate.uncovered-names",
		"the certificate does not cover names that mail clients try (see quorumail certificate, tls.client_names and listeners.http): %s", strings.Join(lacking, ", ")))
	add(s.policyUnreadable(), "mta-sts", "senders cannot fetch the MTA-STS policy without a public certificate for mta-sts."+ascii(s.Domain)+": quorumail certificate")
	return notes
}

func (s Site) uncertified() (names []string) {
	if s.ClientName != "" {
		names = append(names, s.ClientName)
	}
	if s.Ports["https"] != 0 && !s.HTTP {
		names = append(names, "autoconfig."+ascii(s.Domain), "autodiscover."+ascii(s.Domain))
	}
	return slices.DeleteFunc(names, s.Certified)
}

func addressRecords(purpose, name string, addrs []netip.Addr) (out []admin.DNSRecord) {
	four, six := texts(ofType("A", addrs)), texts(ofType("AAAA", addrs))
	need := admin.DNSRequired
	if len(four) > 0 || len(six) == 0 {
		out, need = append(out, record(purpose, need, name, "A", four...)), admin.DNSOptional
	}
	if len(six) > 0 {
		out = append(out, record(purpose, need, name, "AAAA", six...))
	}
	return out
}

func record(purpose, need, name, kind string, values ...string) admin.DNSRecord {
	r := admin.DNSRecord{Purpose: purpose, Need: need, Name: name, Type: kind, Values: append([]string{}, values...)}
	if len(values) == 0 {
		r.Zone = fmt.Sprintf("; %s. IN %s (its public address)\n", name, kind)
	}
	for _, v := range values {
		switch {
		case purpose == "dkim":
			r.Zone += dkim.Record{Name: name, Value: v}.Zone()
		case kind == "TXT":
			r.Zone += fmt.Sprintf("%s. IN TXT %q\n", name, v)
		default:
			r.Zone += fmt.Sprintf("%s. IN %s %s\n", name, kind, v)
		}
	}
	return r
}

// ascii is for names that were checked when they were stored.
func ascii(name string) string {
	if a, err := smtp.ASCIIDomain(name); err == nil {
		name = a
	}
	return strings.ToLower(strings.TrimSuffix(name, "."))
}

func reverseName(a netip.Addr) string {
	name, _ := miekg.ReverseAddr(a.String()) // fails for no address without a zone
	return strings.TrimSuffix(name, ".")
}

func ofType(kind string, addrs []netip.Addr) []netip.Addr {
	return slices.DeleteFunc(slices.Clone(addrs), func(a netip.Addr) bool { return a.Is4() != (kind == "A") })
}

func unique(addrs []netip.Addr) []netip.Addr {
	slices.SortFunc(addrs, netip.Addr.Compare)
	return slices.Compact(addrs)
}

func texts(addrs []netip.Addr) (out []string) {
	for _, a := range addrs {
		out = append(out, a.String())
	}
	return out
}
