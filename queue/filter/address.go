package filter

import (
	"net/netip"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/smtp"
)

// envelope is a Message with its addresses in the form in which rules compare them, made once for all rules.
type envelope struct {
	*Message
	client     netip.Addr
	from       canonical
	recipients []canonical
}

// canonical is an address as [smtp.Address.Canonical] has it: as a whole, and in parts without quotes.
type canonical struct {
	address             smtp.Address
	text, local, domain string
	primary             *canonical // the address for which it stands, if its domain is an alias domain
}

func canonicalOf(a smtp.Address) canonical {
	return canonical{address: a, text: a.Canonical(), local: smtp.FoldLocal(a.Local), domain: a.Domain}
}

// AliasDomains maps each alias domain of the site to its primary domain.
type AliasDomains map[string]string

func (d AliasDomains) canonicalOf(a smtp.Address) canonical {
	c := canonicalOf(a)
	if primary := d[a.Domain]; primary != "" {
		a.Domain = primary
		c.primary = new(canonicalOf(a))
	}
	return c
}

func envelopeOf(m *Message, aliases AliasDomains) *envelope {
	e := &envelope{Message: m, client: m.Client.Unmap().WithZone(""), from: aliases.canonicalOf(m.From)}
	for _, to := range m.Recipients {
		e.recipients = append(e.recipients, aliases.canonicalOf(to))
	}
	return e
}

// clientMatch compiles an address or a CIDR prefix. IPv4 addresses written as IPv6 are IPv4.
func clientMatch(pattern string) (func(*envelope) (string, bool), error) {
	prefix, err := parsePrefix(strings.TrimSpace(pattern))
	if err != nil {
		return nil, err
	}
	return func(e *envelope) (string, bool) {
		if !e.client.IsValid() || !prefix.Contains(e.client) {
			return "", false
		}
		return e.client.String(), true
	}, nil
}

func parsePrefix(s string) (netip.Prefix, error) {
	if ip, err := netip.ParseAddr(s); err == nil && ip.Zone() == "" {
		ip = ip.Unmap()
		return netip.PrefixFrom(ip, ip.BitLen()), nil
	}
	p, err := netip.ParsePrefix(s)
	switch {
	case err != nil:
		return netip.Prefix{}, i18n.Errorf(nil, "policyrule.client", "invalid client %q: use an IP address such as 192.0.2.1 or a network such as 2001:db8::/32", s)
	case p.Addr().Is4In6():
		return netip.Prefix{}, i18n.Errorf(nil, "policyrule.client-mapped", "invalid client %q: write an IPv4 network in IPv4 notation", s)
	case p != p.Masked():
		return netip.Prefix{}, i18n.Errorf(nil, "policyrule.client-host-bits", "client %q has host bits set: did you mean %s?", s, p.Masked())
	}
	return p, nil
}

// addressMatch compiles a rule about the envelope's addresses.
func addressMatch(field, pattern string) (func(*envelope) (string, bool), error) {
	p, err := parseAddressPattern(pattern)
	if err != nil {
		return nil, err
	}
	return func(e *envelope) (string, bool) {
		look := e.recipients
		if field == FieldSender {
			look = []canonical{e.from}
		}
		for _, a := range look {
			if p.matches(a) {
				return "<" + a.address.String() + ">", true
			}
		}
		return "", false
	}, nil
}

// addressPattern matches addresses in canonical form.
type addressPattern struct {
	null   bool   // the null address alone
	exact  string // a whole address without wildcards, canonical
	local  glob   // nil for any
	domain glob   // nil for any
}

func (p addressPattern) matches(a canonical) bool {
	switch {
	case a.address.IsNull() || p.null:
		return a.address.IsNull() && p.null
	case a.primary != nil && p.matches(*a.primary):
		return true
	case p.exact != "":
		return p.exact == a.text
	}
	return p.domain.matches(a.domain) && p.local.matches(a.local)
}

// parseAddressPattern reads the forms that the package comment lists.
func parseAddressPattern(s string) (addressPattern, error) {
	s = strings.TrimSpace(s)
	switch s {
	case "<>":
		return addressPattern{null: true}, nil
	case "*", "*@*":
		return addressPattern{}, nil
	}
	if a, err := smtp.ParseAddress(s); err == nil && !hasWildcard(s) {
		return addressPattern{exact: a.Canonical()}, nil
	}
	at := strings.LastIndexByte(s, '@')
	p := addressPattern{}
	if local := s[:max(at, 0)]; local != "" {
		g, err := parseGlob(smtp.FoldLocal(local))
		if err != nil {
			return p, err
		}
		p.local = g
	}
	domain, err := parseDomainPattern(s[at+1:])
	if err != nil {
		return p, i18n.Errorf(nil, "policyrule.address-pattern", "invalid address pattern %q: %w", s, err)
	}
	p.domain = domain
	return p, nil
}

// parseDomainPattern brings each label without wildcards into the form that smtp.Address has.
func parseDomainPattern(s string) (glob, error) {
	if s == "*" {
		return nil, nil
	}
	if !hasWildcard(s) {
		domain, err := smtp.ParseDomain(s)
		if err != nil {
			return nil, err
		}
		return literalGlob(domain), nil
	}
	labels := strings.Split(s, ".")
	for i, label := range labels {
		switch {
		case label == "":
			return nil, i18n.Errorf(nil, "policyrule.empty-label", "the domain has an empty label")
		case hasWildcard(label):
			labels[i] = smtp.FoldLocal(label)
		default:
			domain, err := smtp.ParseDomain(label)
			if err != nil {
				return nil, err
			}
			labels[i] = domain
		}
	}
	return parseGlob(strings.Join(labels, "."))
}

func hasWildcard(s string) bool { return strings.ContainsAny(s, "*?") }
