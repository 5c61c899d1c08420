package siteconfig

import (
	"cmp"
	"context"
	"slices"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
)

// API calls the admin API. *admin.Client implements it.
type API interface {
	Call(ctx context.Context, method string, req, res any) error
}

// A Site is the current configuration, as far as the caller may see it.
type Site struct {
	collection
	caller   admin.Identity
	defaults map[string]string // of all settings; the collection has only those with another value
}

// Read reads what is needed to plan a file. If f is nil, it reads everything that the caller
// administers.
func Read(ctx context.Context, api API, f *File) (*Site, error) {
	r := &reader{Site: &Site{collection: newCollection(), defaults: map[string]string{}}, api: api}
	r.caller = fetch[admin.Identity](ctx, r, "whoami")
	needs := func(list ...*kind) bool { return f == nil || slices.ContainsFunc(list, f.has) }
	addresses := needs(domains) || needs(addressKinds...) || needs(resourceKinds...)
	if addresses || needs(routes) {
		r.readDomains(ctx)
	}
	if addresses {
		r.readAccounts(ctx)
		r.readAliases(ctx, aliases, "targets")
		r.readAliases(ctx, groups, "members")
		r.readOwners(ctx)
	}
	if needs(sharedMailboxes) {
		r.readMembers(ctx)
	}
	r.readResources(ctx, f)
	// Settings and split delivery decide which addresses and passwords are valid.
	if needs(settings) && r.caller.Site || addresses && r.may("settings") {
		r.readSettings(ctx)
	}
	if !r.caller.Site {
		return r.Site, r.err
	}
	if needs(rules) {
		r.readRules(ctx)
	}
	if needs(routes) || addresses && r.may("route.list") {
		r.readRoutes(ctx)
	}
	return r.Site, r.err
}

func (s *Site) may(method string) bool { return slices.Contains(s.caller.Methods, method) }

func (s *Site) newObject(k *kind, key string) *object {
	o := &object{kind: k, key: key, values: map[string][]string{}}
	s.add(o)
	return o
}

// A reader fills a Site. After the first error, it makes no further calls.
type reader struct {
	*Site
	api API
	err error
}

func fetch[T any](ctx context.Context, r *reader, method string) (result T) {
	if r.err == nil {
		r.err = r.api.Call(ctx, method, admin.Empty{}, &result)
	}
	return result
}

// fetchIfSupported is fetch for a feature that an older node does not have.
func fetchIfSupported[T any](ctx context.Context, r *reader, method string) (result T) {
	if r.err == nil {
		result = fetch[T](ctx, r, method)
		r.err = store.IgnoreNotFound(r.err)
	}
	return result
}

// readOwners marks the objects that the file must not change or remove.
func (r *reader) readOwners(ctx context.Context) {
	for _, l := range fetchIfSupported[[]admin.MailingList](ctx, r, "mailing-list.list") {
		if o := r.find(groups, l.Address); o != nil {
			o.owner = cmp.Or(o.owner, listOwner)
		}
	}
	for _, resource := range fetchIfSupported[[]admin.SCIMResource](ctx, r, "scim.list") {
		if o := r.find(accounts, resource.Address); o != nil {
			o.owner = "SCIM"
		}
	}
	if !r.may("role.list") {
		return
	}
	for _, role := range fetch[[]admin.Role](ctx, r, "role.list") {
		if o := r.find(accounts, role.Address); o != nil {
			o.keep = "it has an admin role"
		}
	}
}

const (
	listOwner     = `"quorumail mailing-list"`
	calendarOwner = `"quorumail room" or "quorumail calendar"`
)

func ldapOwner(name string) string {
	if name == "" {
		return ""
	}
	return "LDAP directory " + name
}
