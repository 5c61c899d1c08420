package route

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/lazy"
	"github.com/quorumail/quorumail/protocol/smtp"
)

// Table says which domains' mail goes another way than the DNS tells. It never changes; the zero value sends all mail where the DNS says.
type Table struct {
	rules map[string]Rule // by pattern, normal
}

// Kind is what happens with the mail for a domain.
type Kind string

const (
	ByMX      Kind = "mx"        // it goes where the DNS says (RFC 5321 §5.1)
	Smarthost Kind = "smarthost" // it goes to hosts that pass it on
	Discard   Kind = "discard"   // it counts as delivered, and is gone
	Reject    Kind = "reject"    // it goes back
)

// TLS is how far a connection must be protected.
type TLS string

const (
	TLSNone     TLS = "none"     // never
	TLSMay      TLS = "may"      // when it is offered, whoever offers it
	TLSEncrypt  TLS = "encrypt"  // always, whoever is there
	TLSVerify   TLS = "verify"   // always, and the certificate must be good for the host
	TLSImplicit TLS = "implicit" // as TLSVerify, from the first byte (RFC 8314)
)

// Rule is the way of the mail for some domains.
type Rule struct {
	Domain string // "example.org"; "*.example.org", all domains below it, but not itself; "*", all; "[192.0.2.1]"
	Kind   Kind   // default ByMX
	TLS    TLS    // default TLSMay, and TLSVerify with a Username

	// For Smarthost.
	Host     string // names or addresses, separated by commas, to be tried in this order
	Port     uint16 // default 25; 587 with a Username; 465 with TLSImplicit
	Username string // "": no authentication
	Password Secret
	// Split means that the domain is local, and the host is the old server that still has some of its mailboxes.
	Split bool

	Text string // for Reject: the reply, "550 5.7.1 Not here" or without the codes
}

// Secret is a string that shows itself only to who converts it.
type Secret string

const hidden = "[hidden]"

// Format implements fmt.Formatter, for every verb.
func (s Secret) Format(f fmt.State, _ rune) {
	if s != "" {
		_, _ = f.Write([]byte(hidden)) // an error of the output is its own affair
	}
}

// MarshalText implements encoding.TextMarshaler, for logs in JSON.
func (s Secret) MarshalText() ([]byte, error) { return fmt.Append(nil, s), nil }

// NewTable makes a table. Errors name the rule.
func NewTable(rules []Rule) (Table, error) {
	t := Table{rules: map[string]Rule{}}
	for _, r := range rules {
		normal, err := r.normal()
		if err != nil {
			return Table{}, i18n.Errorf(nil, "routing.invalid-route", "route for %q: %w", r.Domain, err)
		}
		if _, ok := t.rules[normal.Domain]; ok {
			return Table{}, i18n.Errorf(nil, "routing.duplicate", "there is more than one route for %q", r.Domain)
		}
		t.rules[normal.Domain] = normal
	}
	return t, nil
}

// Decide finds the rule with the longest pattern that fits a domain. A domain that is none gets the rule for all.
func (t Table) Decide(domain string) Rule {
	domain, err := smtp.ParseASCIIDomain(domain)
	if rule, ok := t.rules[domain]; err == nil && ok {
		return rule
	}
	for err == nil && !isLiteral(domain) {
		_, above, more := strings.Cut(domain, ".")
		if !more {
			break
		}
		if rule, ok := t.rules["*."+above]; ok {
			return rule
		}
		domain = above
	}
	if rule, ok := t.rules["*"]; ok {
		return rule
	}
	return Rule{Domain: "*", Kind: ByMX, TLS: TLSMay}
}

// SplitDomains lists the domains that have a rule with Split, as A-labels.
func (t Table) SplitDomains() (domains []string) {
	for domain, rule := range t.rules {
		if rule.Split {
			domains = append(domains, domain)
		}
	}
	return domains
}

// normal checks a rule and fills in what it leaves to the defaults.
func (r Rule) normal() (Rule, error) {
	var err error
	if r.Domain, err = normalPattern(r.Domain); err != nil {
		return Rule{}, err
	}
	r.Kind = cmp.Or(r.Kind, ByMX)
	switch r.Kind {
	case ByMX, Discard:
	case Reject:
		_, err = r.reply()
	case Smarthost:
		r, err = r.normalSmarthost()
	default:
		err = i18n.Errorf(nil, "routing.invalid-kind", "unknown kind of route %q", string(r.Kind))
	}
	r.TLS = cmp.Or(r.TLS, TLSMay)
	switch {
	case err != nil:
		return Rule{}, err
	case !slices.Contains([]TLS{TLSNone, TLSMay, TLSEncrypt, TLSVerify, TLSImplicit}, r.TLS):
		return Rule{}, i18n.Errorf(nil, "routing.invalid-tls", "unknown TLS mode %q", string(r.TLS))
	case r.Split && (r.Kind != Smarthost || strings.HasPrefix(r.Domain, "*")):
		return Rule{}, i18n.Errorf(nil, "routing.split-needs-relay", "split delivery requires a single domain, and the old server as its relay host (smarthost)")
	case r.Kind != Smarthost && (r.Host != "" || r.Port != 0 || r.Username != "" || r.TLS == TLSImplicit):
		return Rule{}, i18n.Errorf(nil, "routing.relay-only", "host, port, login and implicit TLS apply only to a relay host (smarthost)")
	}
	return r, nil
}

func (r Rule) normalSmarthost() (Rule, error) {
	hosts, err := r.hosts()
	if err != nil {
		return Rule{}, err
	}
	var names []string
	for _, h := range hosts {
		names = append(names, h.name)
	}
	r.Host = strings.Join(names, ",")
	if r.Username != "" {
		r.TLS = cmp.Or(r.TLS, TLSVerify)
	}
	switch {
	case r.TLS == TLSImplicit:
		r.Port = cmp.Or(r.Port, 465)
	case r.Username != "":
		r.Port = cmp.Or(r.Port, 587)
	}
	r.Port = cmp.Or(r.Port, 25)
	if r.Username != "" && (r.TLS == TLSNone || r.TLS == TLSMay) {
		return Rule{}, i18n.Errorf(nil, "routing.password-needs-tls", "the password could be sent unencrypted: choose a TLS mode that requires encryption") // RFC 4954 §9
	}
	return r, nil
}

// hosts reads the list of a smarthost.
func (r Rule) hosts() ([]candidate, error) {
	var list []candidate
	for i, s := range strings.Split(r.Host, ",") {
		s = strings.TrimSpace(s)
		addr, err := netip.ParseAddr(strings.TrimSuffix(strings.TrimPrefix(s, "["), "]"))
		if err == nil {
			list = append(list, candidate{name: addr.String(), addr: addr.Unmap(), preference: uint16(i)}) // maxSmarthosts is less than 2¹⁶
		} else if s, err = smtp.ParseASCIIDomain(s); err == nil && !isLiteral(s) {
			list = append(list, candidate{name: s, preference: uint16(i)})
		} else {
			return nil, i18n.Errorf(nil, "routing.invalid-host", "invalid host %q in %q", s, r.Host)
		}
	}
	if len(list) > maxSmarthosts {
		return nil, i18n.Errorf(nil, "routing.too-many-hosts", "too many hosts: %d, the limit is %d", len(list), maxSmarthosts)
	}
	return list, nil
}

// maxSmarthosts bounds a rule's list.
const maxSmarthosts = 16

var replyPattern = lazy.Regexp(`^(?:([45])([0-9]{2}) ([45])(\.[0-9]{1,3}\.[0-9]{1,3}) )?([ -~]*)$`)

// reply is the answer of a Reject rule. RFC 3463 §3.8, X.7.1: delivery not authorized.
func (r Rule) reply() (*Error, error) {
	m := replyPattern().FindStringSubmatch(r.Text)
	if m == nil || len(r.Text) > 400 || m[1] != m[3] {
		return nil, i18n.Errorf(nil, "routing.invalid-reply", "invalid reply %q: use one line of ASCII text, optionally after matching codes such as 550 5.7.1", r.Text)
	}
	text := m[5]
	text = cmp.Or(text, i18n.Stored("routing.rejected", "Mail for this domain is not accepted"))
	if m[1] == "" {
		return permanent(550, "5.7.1", text), nil
	}
	code, err := strconv.Atoi(m[1] + m[2])
	return &Error{Code: code, Enhanced: m[3] + m[4], Text: text, Permanent: m[1] == "5"}, err
}

func normalPattern(s string) (string, error) {
	if s == "*" {
		return s, nil
	}
	domain, wild := strings.CutPrefix(s, "*.")
	domain, err := smtp.ParseASCIIDomain(domain)
	switch {
	case err != nil:
		return "", err
	case !wild:
		return domain, nil
	case isLiteral(domain):
		return "", i18n.Errorf(nil, "routing.wildcard-literal", "a wildcard cannot be combined with an address literal")
	}
	return "*." + domain, nil
}

func isLiteral(domain string) bool { return strings.HasPrefix(domain, "[") }
