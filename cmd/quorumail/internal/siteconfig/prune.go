package siteconfig

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/quorumail/quorumail/ops/admin"
)

// DefaultMaxRemovals limits the damage that an incomplete file can do.
const DefaultMaxRemovals = 10

// selectRemoved returns the site's objects to remove, and adds the remaining ones to p.final.
func (p *planner) selectRemoved() (removed []*object) {
	for _, o := range p.site.of(kinds...) {
		switch {
		case p.final.find(o.kind, o.key) != nil, o.kind == sharedMailboxes && p.losesResource(o):
			continue
		case !p.file.has(o.kind) || o.owner != "" || o.isSecret() || o.omitted != "" || p.file.find(o.kind, o.key) != nil:
		case o.keep != "":
			p.skip(o, "not in the file; apply does not remove it, because "+o.keep)
		case o.holds != nil: // it is removed with its list
			continue
		case p.Prune:
			removed = append(removed, o)
			continue
		case o.kind == settings:
			p.skip(o, "not in the file; --prune resets it")
		default:
			p.skip(o, "not in the file; --prune removes it")
		}
		p.final.add(o)
	}
	return removed
}

func (p *planner) isRemoved(k *kind, key string) bool {
	return p.site.find(k, key) != nil && p.final.find(k, key) == nil
}

const policiesEnd = "deletes its retention rules and other policies, if any"

func (p *planner) planRemoval(o *object) {
	c := &Change{Action: Remove, Kind: o.kind.noun, Name: o.key, Status: Pending}
	if o.kind == groups || o.kind == domains {
		c.Note = policiesEnd
	}
	switch o.kind {
	case domains:
		if o.text("alias_of") == "" {
			c.rank = 1 // after its alias domains
		}
		p.call(c, removeDomains, "domain.remove", admin.DomainRequest{Name: o.key})
	case accounts, sharedMailboxes:
		c.Note = fmt.Sprintf("deletes its mail: %.1f MiB", float64(o.usedBytes)/(1<<20))
		p.call(c, removeAccounts, "account.remove", admin.AccountRequest{Address: o.key})
	case aliases, groups:
		p.call(c, removeAliases, o.kind.noun+".remove", admin.AliasRequest{Address: o.key})
	case rules:
		p.call(c, saveRules, "policy.remove", admin.RuleRequest{ID: o.key})
	case routes:
		when := closeRoutes
		if rejectsMail(o) {
			when = openRoutes
		}
		p.call(c, when, "route.remove", admin.RouteRequest{Domain: o.key})
	case settings:
		c.Note = "resets it to the default"
		c.Fields = []FieldChange{{Name: "value", Old: o.text("value"), New: p.site.defaults[o.key]}}
		p.call(c, settingPhase(o.key), "set", admin.SettingRequest{Name: o.key, Reset: true})
	default:
		p.planResourceRemoval(c, o)
	}
}

// CheckRemovals returns an error if the plan removes more than limit objects. A nil limit stands for
// DefaultMaxRemovals, and for at most half of the accounts that apply could remove.
func (p *Plan) CheckRemovals(limit *uint) error {
	var total, removedAccounts uint
	for _, c := range p.Changes {
		if c.Action != Remove {
			continue
		}
		if total++; c.Kind == accounts.noun {
			removedAccounts++
		}
	}
	removable := uint(len(slices.DeleteFunc(p.site.of(accounts), func(o *object) bool { return o.owner != "" })))
	advice := fmt.Sprintf("check that the file is complete, then add --max-removals %d", total)
	if most := *cmp.Or(limit, new(uint(DefaultMaxRemovals))); total > most {
		return fmt.Errorf("the number of removals (%d) exceeds the limit of %d: %s", total, most, advice)
	}
	if limit == nil && 2*removedAccounts > removable {
		return fmt.Errorf("the plan removes %d of %d accounts: %s", removedAccounts, removable, advice)
	}
	return nil
}
