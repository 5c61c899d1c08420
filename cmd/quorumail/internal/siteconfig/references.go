package siteconfig

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/protocol/smtp"
)

// primary returns an address in canonical form, and in the primary domain if it is at an alias domain.
func (p *planner) primary(target string) string {
	a, err := smtp.ParseAddress(target)
	if err != nil {
		return target
	}
	a.Domain = cmp.Or(p.final.find(domains, a.Domain).text("alias_of"), a.Domain)
	return a.Canonical()
}

// withoutDetail removes the "+detail" of an address.
func (p *planner) withoutDetail(target string) string {
	a, err := smtp.ParseAddress(target)
	if err != nil {
		return target
	}
	base, _, _ := a.SplitDetail(config.DeliveryPlusSeparator.From(p.finalSetting))
	return base.Canonical()
}

// resolve returns the object in c that receives a target's mail, or nil.
func (p *planner) resolve(c collection, target string) *object {
	target = p.primary(target)
	if o := c.find(accounts, p.withoutDetail(target)); o != nil && o.isMailbox() {
		return o
	}
	return c.find(aliases, target)
}

func (o *object) isMailbox() bool { return o.kind == accounts || o.kind == sharedMailboxes }

// adoptSpelling replaces values by the equivalent ones that the site has. It covers the fields
// whose stored form is not unique, or depends on the alias domains.
func (p *planner) adoptSpelling(o *object) {
	for _, f := range o.kind.fields {
		meaning := strings.ToLower
		if f.reference {
			meaning = p.primary
		} else if !f.caseless {
			continue
		}
		spellings := map[string][]string{}
		for _, v := range p.site.find(o.kind, o.key).list(f.name) {
			spellings[meaning(v)] = append(spellings[meaning(v)], v)
		}
		var values []string
		for _, v := range o.list(f.name) {
			if spellings[meaning(v)] == nil {
				spellings[meaning(v)] = []string{v}
			}
			values = append(values, spellings[meaning(v)]...)
		}
		o.put(f, values)
	}
}

// checkReferences verifies that everything that an object names will exist.
func (p *planner) checkReferences() {
	occupied := map[string]bool{}
	for _, o := range p.final.of(addressKinds...) {
		name := smtp.DomainOf(o.key)
		switch d := p.final.find(domains, name); {
		case p.isRemoved(domains, name):
			if !occupied[name] {
				p.problems.add(o.line, "domain %s is not in the file, but cannot be removed while it has %s", name, o)
			}
			occupied[name] = true
		case p.site.find(o.kind, o.key) != nil:
		case d == nil:
			p.reject(o, "", "domain %s does not exist: add it under domains", name)
		case d.text("alias_of") != "":
			p.reject(o, "", "%s is an alias domain: use an address in %s", name, d.text("alias_of"))
		case p.withoutDetail(o.key) != o.key:
			p.reject(o, "", "the address cannot contain the recipient delimiter")
		}
		if o.line > 0 {
			p.checkNotRemoved(o, o.list(maySendAs.name))
		}
	}
	for _, o := range p.final.of(domains, aliases, groups) {
		p.checkTargets(o)
	}
}

func (p *planner) checkTargets(o *object) {
	old := p.site.find(o.kind, o.key)
	changed := old == nil || !slices.Equal(o.targets(), old.targets()) || o.text("description") != old.text("description")
	missing := slices.DeleteFunc(slices.Clone(o.targets()), func(t string) bool { return p.resolve(p.final, t) != nil })
	for _, target := range missing {
		switch gone := p.resolve(p.site.collection, target); {
		case gone != nil && gone.isMailbox() && o.line == 0:
			p.Notes = append(p.Notes, fmt.Sprintf("removing %s also removes it from %s", gone, o))
		case gone != nil:
			p.reject(o, target, "it delivers to %s, which --prune would remove", gone)
		case changed && p.isRemoved(domains, smtp.DomainOf(target)): // it is still local when o is saved
			p.reject(o, target, "%s becomes an external address only after its domain is removed: apply that removal first", target)
		case !p.site.may("route.list") && old != nil && slices.Contains(old.targets(), target):
			// It may be valid through split delivery, which this caller cannot see.
		case changed && p.mustExist(target):
			p.reject(o, target, "%s is not an account, alias or group in the file or on the site", target)
		}
	}
}

// mustExist reports whether an address is in a local domain without split delivery.
func (p *planner) mustExist(target string) bool {
	name := smtp.DomainOf(p.primary(target))
	return p.final.find(domains, name) != nil && !p.final.find(routes, name).is("split_delivery")
}

// checkNotRemoved rejects addresses of accounts that are about to be removed. The removal would
// delete them from the list, and the next run would add them again.
func (p *planner) checkNotRemoved(o *object, addresses []string) {
	for _, a := range addresses {
		if gone := p.resolve(p.site.collection, a); gone != nil && p.isRemoved(gone.kind, gone.key) {
			p.reject(o, a, "it names %s, which --prune would remove", gone)
		}
	}
}
