package authority

import (
	"slices"
	"strings"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store/state"
)

// withAliasDomains returns a stored scope as it applies to a request: an alias domain belongs to the
// administrators of its primary domain, and to nobody else. A role can name an alias domain if that
// was an ordinary domain when the role was granted.
func (a *Authority) withAliasDomains(s admin.Scope) (admin.Scope, error) {
	if s.Site {
		return s, nil
	}
	v := a.cfg.Store.View()
	defer v.Close()
	domains, err := withoutAliasDomains(v, s.Domains)
	if err != nil {
		return s, err
	}
	all, err := v.Domains()
	for _, d := range all {
		if d.AliasOf != "" && slices.Contains(domains, d.AliasOf) {
			domains = append(domains, d.Name)
		}
	}
	s.Domains = domains
	return s, err
}

// withoutAliasDomains returns the form in which a scope's domains are stored.
func withoutAliasDomains(v *state.View, names []string) (domains []string, err error) {
	for _, name := range names {
		primary, err := v.PrimaryDomain(name)
		if err != nil {
			return nil, err
		}
		if primary == name {
			domains = append(domains, name)
		}
	}
	return domains, nil
}

// splitName splits an address after its "@". A domain has no first part.
func splitName(name string) (localAndAt, domain string) {
	at := strings.LastIndexByte(name, '@') + 1
	return name[:at], name[at:]
}

// inPrimaryDomain returns the address or domain for which one at an alias domain stands.
func (m *trustMap) inPrimaryDomain(name string) string {
	if local, domain := splitName(name); m.primaryOf[domain] != "" {
		return local + m.primaryOf[domain]
	}
	return name
}

// matches reports whether a pattern matches an address or a domain, also at an alias domain.
func (m *trustMap) matches(p addressPattern, name string) bool {
	name = m.inPrimaryDomain(name)
	local, domain := splitName(name)
	return p.matches(name) || slices.ContainsFunc(m.aliasDomains[domain], func(alias string) bool { return p.matches(local + alias) })
}
