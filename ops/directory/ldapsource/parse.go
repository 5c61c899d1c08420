package ldapsource

import (
	"cmp"
	"crypto/x509"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/go-ldap/ldap/v3"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/lazy"
	"github.com/quorumail/quorumail/internal/tlspin"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/directory/ldapclient"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store"
)

const (
	maxServers      = 8
	maxDomains      = 200
	maxAttributes   = 8
	maxSettingBytes = 64 << 10
)

// options are a directory's settings, read and checked.
type options struct {
	ldap               ldapclient.Config // without the password
	domains            []string
	remember, interval time.Duration
	maxDropPercent     int
}

// parse reads a directory's own settings. store.ErrInvalid.
func parse(own map[string]string) (options, error) {
	p := &parser{values: effective(own)}
	p.oneOf("preset", activeDirectory, samba, openLDAP, server389, freeIPA)
	p.oneOf("offer-scram", "true", "false")
	o := options{
		domains:        parseList(p, "domain", 1, maxDomains, smtp.ParseDomain),
		remember:       p.duration("remember", 0, 365*24*time.Hour),
		interval:       p.duration("interval", time.Second, 24*time.Hour),
		maxDropPercent: p.number("max-drop", 0, 100),
		ldap: ldapclient.Config{
			URLs:    parseList(p, "url", 1, maxServers, ldapclient.ParseURL),
			Plain:   p.oneOf("tls", "starttls", none) == none,
			Roots:   p.roots("ca"),
			Pins:    p.pins("fingerprint"),
			BindDN:  p.values["bind-dn"], // Active Directory takes user@domain, too
			Timeout: p.duration("timeout", 100*time.Millisecond, time.Minute),
			Schema:  p.schema(),
		},
	}
	if len(o.ldap.Pins) > 0 && o.ldap.Plain && !slices.ContainsFunc(o.ldap.URLs, func(u *url.URL) bool { return u.Scheme == "ldaps" }) {
		p.fail("fingerprint", i18n.Errorf(nil, "ldap.pin-without-tls", "a fingerprint has no effect without TLS: use ldaps://, or set tls to starttls"))
	}
	return o, p.err
}

// parser keeps the first error.
type parser struct {
	values map[string]string
	err    error
}

func (p *parser) fail(name string, err error) {
	p.err = cmp.Or(p.err, store.Errorf(store.ErrInvalid, "%s: %w", name, err))
}

func (p *parser) schema() ldapclient.Schema {
	attributes := func(name string, least int) []string {
		return parseList(p, name+"-attribute", least, maxAttributes, parseAttribute)
	}
	p.values["group-base-dn"] = cmp.Or(p.values["group-base-dn"], p.values["base-dn"])
	s := ldapclient.Schema{BaseDN: p.dn("base-dn"), GroupBaseDN: p.dn("group-base-dn"), UserFilter: p.filter("user-filter"), PageSize: uint32(p.number("page-size", 1, 10_000)),
		ID: attributes("id", 1), Login: attributes("login", 0), Mail: attributes("mail", 1), Aliases: attributes("alias", 0), Name: attributes("name", 0),
		Quota: attributes("quota", 0), Disabled: attributes("disabled", 0), PasswordChanged: attributes("password-changed", 0), Members: attributes("member", 1)}
	if p.values["group-filter"] != none {
		s.GroupFilter = p.filter("group-filter")
	}
	if p.values["contact-filter"] != none {
		s.ContactFilter = p.filter("contact-filter")
	}
	s.RecipientType, s.Target = attributes("recipient-type", 0), attributes("target", 0)
	s.ActiveDirectory = p.values["preset"] == activeDirectory || p.values["preset"] == samba
	return s
}

func splitList(value string) []string {
	if value == none {
		return nil
	}
	return strings.Fields(strings.NewReplacer(",", " ", ";", " ").Replace(value))
}

func parseList[T any](p *parser, name string, least, most int, one func(string) (T, error)) (list []T) {
	for _, text := range splitList(p.values[name]) {
		value, err := one(text)
		if err != nil {
			p.fail(name, err)
		}
		list = append(list, value)
	}
	if len(list) < least || len(list) > most {
		p.fail(name, i18n.Errorf(nil, "ldap.value-count", "give at least %d and at most %d values", least, most))
	}
	return list
}

var attributeName = lazy.Regexp(`^[A-Za-z][A-Za-z0-9_-]{0,99}$`)

func parseAttribute(text string) (string, error) {
	if !attributeName().MatchString(text) {
		return "", i18n.Errorf(nil, "ldap.invalid-attribute", "%q is not a valid attribute name", text)
	}
	return text, nil
}

func (p *parser) oneOf(name string, allowed ...string) string {
	value := strings.ToLower(p.values[name])
	if !slices.Contains(allowed, value) {
		p.fail(name, i18n.Errorf(nil, "ldap.invalid-choice", "%q is not one of %s", value, strings.Join(allowed, ", ")))
	}
	return value
}

func (p *parser) duration(name string, least, most time.Duration) time.Duration {
	d, err := config.ParseDuration(p.values[name])
	if err != nil {
		p.fail(name, err)
	} else if d < least || d > most {
		p.fail(name, i18n.Errorf(nil, "ldap.out-of-range", "%s is not between %v and %v", p.values[name], least, most))
	}
	return d
}

func (p *parser) number(name string, least, most int) int {
	n, err := strconv.Atoi(strings.TrimSuffix(p.values[name], "%"))
	if err != nil || n < least || n > most {
		p.fail(name, i18n.Errorf(nil, "ldap.invalid-number", "%q is not a number from %d to %d", p.values[name], least, most))
	}
	return n
}

func (p *parser) dn(name string) string {
	if _, err := ldap.ParseDN(p.values[name]); err != nil || p.values[name] == "" {
		p.fail(name, i18n.Errorf(nil, "ldap.invalid-dn", "%q is not a valid DN, such as dc=example,dc=org", p.values[name]))
	}
	return p.values[name]
}

func (p *parser) filter(name string) string {
	filter := p.values[name]
	if !strings.HasPrefix(filter, "(") {
		filter = "(" + filter + ")"
	}
	if _, err := ldap.CompileFilter(filter); err != nil || strings.Count(filter, "(") != strings.Count(filter, ")") {
		p.fail(name, i18n.Errorf(nil, "ldap.invalid-filter",
			"%q is not a valid LDAP filter, such as (&(objectClass=person)(mail=*))", p.values[name]))
	}
	if strings.Contains(filter, "=%") { // as other mail servers' filters have it
		p.fail(name, i18n.Errorf(nil, "ldap.filter-placeholder",
			"the filter selects all entries at once and cannot contain a placeholder such as %%s or %%u"))
	}
	return filter
}

func (p *parser) pins(name string) []tlspin.Fingerprint {
	pins, err := tlspin.ParseList(p.values[name])
	if err == nil && len(pins) == 0 && p.values[name] != "" {
		_, err = tlspin.Parse(p.values[name])
	}
	if err != nil {
		p.fail(name, err)
	}
	return pins
}

func (p *parser) roots(name string) *x509.CertPool {
	if p.values[name] == "" {
		return nil
	}
	pool := x509.NewCertPool()
	if strings.Contains(p.values[name], "PRIVATE KEY") {
		p.fail(name, i18n.Errorf(nil, "ldap.ca-private-key", "the value contains a private key: give only the certificate"))
	} else if !pool.AppendCertsFromPEM([]byte(p.values[name])) {
		p.fail(name, i18n.Errorf(nil, "ldap.ca-missing", "no certificate found: a certificate begins with -----BEGIN CERTIFICATE-----"))
	}
	return pool
}
