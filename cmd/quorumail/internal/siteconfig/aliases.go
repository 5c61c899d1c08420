package siteconfig

import (
	"context"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/directory"
)

func (r *reader) readAliases(ctx context.Context, k *kind, targetsField string) {
	for _, a := range fetch[[]admin.Alias](ctx, r, k.noun+".list") {
		o := r.newObject(k, a.Address).with("description", a.Description).with(targetsField, a.Targets...)
		o.owner = ldapOwner(a.Directory)
	}
}

func (p *planner) planAlias(c *Change, o, old *object) {
	c.rank = p.aliasRanks[o]
	request := admin.AliasRequest{Address: o.key, Targets: o.targets(), Description: ifTouched(c, "description", o.text)}
	switch count := len(o.targets()); {
	case old != nil && len(c.Fields) == 0:
	case p.cannotCreate(o):
		p.skip(o, "not created, because it has no recipients")
	case count == 0 || count > directory.MaxTargets:
		p.reject(o, "", "it has %d recipients, but must have 1 to %d", count, directory.MaxTargets)
	case old == nil:
		p.call(c, saveAliases, o.kind.noun+".add", request)
	default:
		p.call(c, saveAliases, o.kind.noun+".set", request)
	}
}

// cannotCreate reports whether o is a new alias or group without recipients. An export has such an
// entry if the account of its last recipient was removed.
func (p *planner) cannotCreate(o *object) bool {
	return !o.isMailbox() && !o.invalid && len(o.targets()) == 0 && p.site.find(o.kind, o.key) == nil
}

// rankAliases ranks each alias and group above those that it delivers to, and reports loops. Saving
// them in that order never refers to a missing address, and never forms a temporary loop.
func (p *planner) rankAliases() {
	p.aliasRanks = map[*object]int{}
	for _, o := range p.final.of(aliases, groups) {
		p.rankAlias(o, nil)
	}
}

func (p *planner) rankAlias(o *object, path []*object) int {
	if start := slices.Index(path, o); start >= 0 {
		p.reportLoop(path[start:])
		return 0
	}
	if rank, ok := p.aliasRanks[o]; ok {
		return rank
	}
	rank := 0
	for _, target := range o.targets() {
		switch next := p.resolve(p.final, target); {
		case next == nil || next.isMailbox():
		case p.cannotCreate(next):
			p.reject(o, target, "%s cannot be created, because it has no recipients", next)
		default:
			rank = max(rank, 1+p.rankAlias(next, append(path, o)))
		}
	}
	p.aliasRanks[o] = rank
	return rank
}

// reportLoop ignores a loop that the file has no part in: LDAP groups may contain each other.
func (p *planner) reportLoop(loop []*object) {
	var names []string
	for _, o := range loop {
		names = append(names, o.key)
	}
	if i := slices.IndexFunc(loop, func(o *object) bool { return o.line > 0 }); i >= 0 {
		p.reject(loop[i], "", "mail loop: %s -> %s", strings.Join(names, " -> "), names[0])
	}
}
