package siteconfig

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/resource"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
)

func (p *planner) planResource(c *Change, o, old *object) {
	r := o.kind.resource
	p.checkNames(o, old)
	if old != nil && len(c.Fields) == 0 {
		return
	}
	if group := p.final.find(groups, o.subject()); holderKind(o.kind) == nil && group != nil && p.cannotCreate(group) {
		p.skip(o, "not created, because its group has no members")
		return
	}
	if r.Check != nil {
		if err := r.Check(o.request(allFields)); err != nil {
			p.reject(o, "", "%s", store.ErrorText(err))
		}
	}
	method := r.Set.Method
	if old == nil && r.Add.Method != "" {
		method = r.Add.Method
	}
	request := o.request(func(f resource.Field) bool { return !f.AddOnly && (old == nil || !f.Kept || c.touches(f.Name)) })
	if old == nil {
		p.addSecrets(c, o, request)
	}
	switch c.rank, c.resource = o.rank(), r; holderKind(o.kind) {
	case groups:
		p.planList(c, o, method, request)
	case sharedMailboxes:
		p.call(c, saveRooms, method, request)
	default:
		p.call(c, saveResources, method, request)
	}
}

func (p *planner) planResourceRemoval(c *Change, o *object) {
	r := o.kind.resource
	if holderKind(o.kind) == groups && p.isRemoved(groups, o.key) {
		c.Note = "also removes its group, and " + policiesEnd
		p.call(c, removeAliases, "group.remove", admin.AliasRequest{Address: o.key})
		return
	}
	when := removeResources
	if holderKind(o.kind) == sharedMailboxes {
		when = removeAccounts
	}
	c.rank, c.Note = -o.rank(), r.Removal.Text
	p.call(c, when, r.Remove.Method, o.request(func(resource.Field) bool { return false }))
}

func (o *object) rank() int {
	if rank := o.kind.resource.Rank; rank != nil {
		return rank(o.request(allFields))
	}
	return 0
}

// addSecrets reads the secrets of a new object from their files.
func (p *planner) addSecrets(c *Change, o *object, request resource.Values) {
	for _, f := range o.kind.fields {
		if f.writeOnly && o.text(f.name) != "" {
			f.described.Put(request, p.readSecret(c, o, f.described.Name, func(secret string) error {
				_, err := f.described.Clean(secret)
				return err
			}))
		} else if f.writeOnly && f.described.Required {
			p.reject(o, "", "creating it needs its %s, which is a secret: add %s", f.described.Label, f.name)
		}
	}
}

// checkNames verifies that the domains and addresses that an object names will exist.
func (p *planner) checkNames(o, old *object) {
	p.checkName(o, o.kind.key.described, o.subject(), old == nil)
	for _, f := range o.kind.fields {
		for _, name := range o.list(f.name) {
			p.checkName(o, f.described, name, !slices.Contains(old.list(f.name), name))
		}
	}
}

func (p *planner) checkName(o *object, f resource.Field, name string, isNew bool) {
	if f.Format == "" || f.Format == resource.Lines || f.Format == resource.NewAddress || f.AddOnly || f.Offers(name) {
		return
	}
	k, key := domains, name
	if strings.Contains(name, "@") {
		k, key = accounts, p.primary(name)
	}
	found, primary := p.final.find(k, key), p.final.find(domains, admin.DomainOf(name)).text("alias_of")
	switch {
	case p.isRemoved(k, key):
		p.reject(o, name, "it names %s, which --prune would remove", name)
	case !isNew || found == nil && p.createsArchive(key) || f.Format == resource.AnyAddress && !p.mustExist(name):
	case found == nil || found.kind == aliases && f.Format != resource.AnyAddress:
		p.reject(o, name, "%s is not a domain, account or group in the file or on the site", name)
	case f.Key && primary != "" && f.Format != resource.AnyDomain:
		p.reject(o, name, "%s is an alias domain: use %s", admin.DomainOf(name), primary)
	}
}

// createsArchive reports whether an address is that of the archive of a list in the file.
func (p *planner) createsArchive(address string) bool {
	return slices.ContainsFunc(p.file.of(kinds...), func(o *object) bool {
		return holderKind(o.kind) == groups && o.text("archive") == "true" && strings.Replace(o.key, "@", "-archive@", 1) == address
	})
}

// Preview adds the resources' warnings to the changes, such as how much mail a retention rule deletes.
func (p *Plan) Preview(ctx context.Context, api API) error {
	for _, s := range p.steps {
		if r := s.change.resource; r != nil && r.Preview != nil {
			warning, err := r.Preview(ctx, api, resource.As[resource.Values](s.request))
			if err != nil {
				return fmt.Errorf("line %d: %s: %w", s.change.Line, s.change, err)
			}
			s.change.Note = strings.Trim(s.change.Note+"; "+warning, "; ")
		}
	}
	return nil
}
