package siteconfig

import (
	"cmp"

	"github.com/quorumail/quorumail/internal/resource"
	"github.com/quorumail/quorumail/ops/admin"
)

// holderKind returns what holds the address of a resource, or nil. A room is also a shared account,
// and a mailing list is also a group. References, loops and limits are checked on these holders.
func holderKind(k *kind) *kind {
	return map[string]*kind{"rooms": sharedMailboxes, "mailing_lists": groups}[k.section]
}

// linkHolder connects an object of the site with its holder.
func (r *reader) linkHolder(o *object) {
	holder := r.find(accounts, o.key)
	if holder == nil || holder.kind != holderKind(o.kind) {
		return
	}
	if holder.holds = o; holder.owner == listOwner { // otherwise, LDAP or SCIM decides the members
		o.with("members", holder.targets()...)
	}
}

// losesResource reports whether --prune removes the room or the list that an object holds.
func (p *planner) losesResource(holder *object) bool {
	return holder.holds != nil && p.Prune && p.file.find(holder.holds.kind, holder.key) == nil
}

// releaseGroups makes plain groups of the pruned lists. Thus the group is removed too only if the
// file manages groups and does not list it.
func (p *planner) releaseGroups() {
	for _, group := range p.site.of(groups) {
		if group.owner == listOwner && p.losesResource(group) {
			group.owner = ""
		}
	}
}

// addHolder adds the holder of an object of the file to p.final.
func (p *planner) addHolder(o *object) {
	k, old := holderKind(o.kind), p.site.find(accounts, o.key)
	switch other := p.final.find(accounts, o.key); {
	case k == nil:
	case other != nil || old != nil && (old.kind != k || k != groups && old.owner != calendarOwner):
		p.reject(o, "", "the address is in use by %s", cmp.Or(other, old))
		o.invalid = true
	case old != nil && old.owner != "" && old.owner != listOwner:
		if len(o.list("members")) > 0 {
			p.reject(o, "members", "its members are managed by %s", old.owner)
		}
	default:
		holder := &object{kind: k, key: o.key, line: o.line, valueLines: o.valueLines, invalid: o.invalid,
			values: map[string][]string{"members": o.list("members"), "description": old.list("description")}}
		p.adoptSpelling(holder)
		p.final.add(holder)
	}
}

// planList saves a list in the order of the groups, because they can be members of each other.
func (p *planner) planList(c *Change, o *object, method string, request resource.Values) {
	group, old := p.final.find(groups, o.key), p.site.find(groups, o.key)
	c.rank = p.aliasRanks[group]
	if p.cannotCreate(group) {
		p.skip(o, "not created, because it has no members")
		return
	}
	if old == nil {
		request["members"], old = group.targets(), group
	}
	if len(request) > 1 {
		p.call(c, saveAliases, method, request)
	}
	add, remove := without(group.targets(), old.targets()), without(old.targets(), group.targets())
	if len(remove) > 0 && len(group.targets()) == 0 {
		p.reject(o, "members", "it must have at least one member")
	} else if len(add)+len(remove) > 0 {
		p.call(c, saveAliases, "mailing-list.members", admin.MailingListMembersRequest{Address: o.key, Add: add, Remove: remove})
	}
}
