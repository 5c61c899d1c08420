package state

import (
	"cmp"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// An alias domain is a domain whose addresses stand for the same addresses of its primary domain.
//
// Invariant: an alias domain has no addresses, catch-all or quota, and its primary domain exists and
// is not an alias. Chains and loops cannot arise, because a domain is an alias from its creation on.

// PrimaryDomain returns the domain of which name is an alias, or else name.
func (v *View) PrimaryDomain(name string) (string, error) {
	d := &storepb.Domain{}
	_, err := load(v, key(tabDomain, name), d)
	return cmp.Or(d.AliasOf, name), err
}

// PrimaryAddress returns the address for which a canonical address at an alias domain stands, or
// else the address itself.
func (v *View) PrimaryAddress(address string) (string, error) {
	primary, err := v.PrimaryDomain(domainOf(address))
	return atDomain(address, primary), err
}

// AliasDomains maps each alias domain to its primary domain.
func (v *View) AliasDomains() (map[string]string, error) {
	domains, err := v.Domains()
	aliases := map[string]string{}
	for _, d := range domains {
		if d.AliasOf != "" {
			aliases[d.Name] = d.AliasOf
		}
	}
	return aliases, err
}

// IsDomainSuspended reports whether a domain, or its primary domain, is suspended. It returns
// store.ErrNotFound if the domain is not hosted here.
func (v *View) IsDomainSuspended(name string) (bool, error) {
	d, err := v.Domain(name)
	if err == nil && !d.Suspended && d.AliasOf != "" {
		d, err = v.Domain(d.AliasOf)
	}
	return d.GetSuspended(), err
}

func atDomain(address, domain string) string {
	return address[:strings.LastIndexByte(address, '@')+1] + domain
}

// checkAliasDomain refuses a domain record that would break the invariant.
func (b *batch) checkAliasDomain(d *storepb.Domain) (*storepb.Result, error) {
	if d.AliasOf == "" {
		return nil, nil
	}
	if !validDomain(d.AliasOf) {
		return refuse(store.ErrInvalid, "invalid domain"), nil
	}
	primary := &storepb.Domain{}
	if found, err := load(b, key(tabDomain, d.AliasOf), primary); err != nil || !found {
		return refuse(store.ErrNotFound, "%s", i18n.Stored("state.no-domain", "domain %s does not exist", d.AliasOf)), err
	}
	switch {
	case primary.AliasOf != "":
		return refuseInAliasDomain(primary), nil
	case d.CatchAll != "":
		return refuseInAliasDomain(d), nil
	}
	return nil, nil
}

func refuseInAliasDomain(d *storepb.Domain) *storepb.Result {
	return refuse(store.ErrInvalid, "%s", i18n.Stored("state.alias-domain", "%s is an alias domain; make this change in its primary domain %s", d.Name, d.AliasOf))
}

// checkNoAliasDomains refuses the removal of a primary domain.
func (b *batch) checkNoAliasDomains(name string) (refusal *storepb.Result, err error) {
	err = each(b, key(tabDomain), func(_, raw []byte) (bool, error) {
		d := &storepb.Domain{}
		err := unmarshal(raw, d)
		if d.AliasOf == name {
			refusal = refuse(store.ErrConflict, "%s", i18n.Stored("state.has-alias-domain", "domain %s has the alias domain %s; remove that first", name, d.Name))
		}
		return refusal == nil, err
	})
	return refusal, err
}
