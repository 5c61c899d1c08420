package siteconfig

import (
	"cmp"
	"context"
	"strconv"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store"
)

var limitFields = []string{"max_accounts", "storage", "default_quota", "max_quota"}

func (r *reader) readDomains(ctx context.Context) {
	for _, d := range fetch[[]admin.Domain](ctx, r, "domain.list") {
		r.newObject(domains, d.Name).with("alias_of", d.AliasOf).with("catch_all", d.CatchAll).
			with("suspended", strconv.FormatBool(d.Suspended)).
			with("max_accounts", countUnit.format(d.Quota.MaxAccounts)).
			with("storage", bytesUnit.format(d.Quota.StorageBytes)).
			with("default_quota", bytesUnit.format(d.Quota.DefaultQuotaBytes)).
			with("max_quota", bytesUnit.format(d.Quota.MaxQuotaBytes))
	}
}

func (p *planner) planDomain(c *Change, o, old *object) {
	// With a storage limit, the server fills in a missing default quota.
	if o.text("storage") != "" && o.text("default_quota") == "" {
		c.compare(o.with("default_quota", old.text("default_quota")), old)
	}
	if o.text("alias_of") != "" {
		c.rank = 1 // after its primary domain
		p.checkAliasDomain(c, o)
	}
	request := admin.DomainRequest{Name: o.key, AliasOf: o.text("alias_of"), Suspended: ifTouched(c, "suspended", o.is)}
	switch {
	case old == nil:
		p.call(c, saveDomains, "domain.add", request)
	case c.touches("alias_of"):
		p.reject(o, "alias_of", "alias_of cannot be changed: remove the domain first")
	case c.touches("suspended"):
		p.call(c, saveDomains, "domain.set", request)
	}
	if c.touches("catch_all") {
		p.call(c, saveReferences, "domain.set", admin.DomainRequest{Name: o.key, CatchAll: new(o.text("catch_all"))})
	}
	// Higher limits must be in place before the accounts grow, and lower ones only after they shrink.
	before, after := limitsOf(old), limitsOf(o)
	during := transitionLimits(before, after)
	if during != before {
		p.call(c, saveDomains, "domain.quota.set", limitsRequest(o.key, during))
	}
	if after != during {
		p.call(c, lowerLimits, "domain.quota.set", limitsRequest(o.key, after))
	}
}

func (p *planner) checkAliasDomain(c *Change, o *object) {
	switch primary := p.final.find(domains, o.text("alias_of")); {
	case primary == nil:
		p.reject(o, "alias_of", "its primary domain %s is missing: add it under domains", o.text("alias_of"))
	case primary.text("alias_of") != "":
		p.reject(o, "alias_of", "%s is itself an alias domain", primary.key)
	case c.touches("catch_all") || c.touches(limitFields...):
		p.reject(o, "", "an alias domain cannot have its own catch-all or limits")
	}
}

func limitsOf(d *object) admin.DomainQuota {
	return admin.DomainQuota{MaxAccounts: d.number("max_accounts"), StorageBytes: d.number("storage"),
		DefaultQuotaBytes: d.number("default_quota"), MaxQuotaBytes: d.number("max_quota")}
}

func limitsRequest(name string, q admin.DomainQuota) admin.DomainQuotaRequest {
	return admin.DomainQuotaRequest{Name: name, MaxAccounts: &q.MaxAccounts, StorageBytes: &q.StorageBytes,
		DefaultQuotaBytes: &q.DefaultQuotaBytes, MaxQuotaBytes: &q.MaxQuotaBytes}
}

// transitionLimits returns limits that admit both the old and the new accounts.
func transitionLimits(before, after admin.DomainQuota) admin.DomainQuota {
	q := admin.DomainQuota{
		MaxAccounts:       looser(before.MaxAccounts, after.MaxAccounts),
		StorageBytes:      looser(before.StorageBytes, after.StorageBytes),
		MaxQuotaBytes:     looser(before.MaxQuotaBytes, after.MaxQuotaBytes),
		DefaultQuotaBytes: before.DefaultQuotaBytes,
	}
	if q.StorageBytes > 0 { // the default quota counts against the storage
		q.DefaultQuotaBytes = stricter(before.DefaultQuotaBytes, after.DefaultQuotaBytes)
	}
	return q
}

// stricter and looser compare two limits, where 0 means no limit.
func stricter(a, b int64) int64 { return min(cmp.Or(a, b), cmp.Or(b, a)) }

func looser(a, b int64) int64 { return a + b - stricter(a, b) }

// checkDomainLimits finds the limits that the server would refuse, or that the accounts would exceed.
func (p *planner) checkDomainLimits() {
	before, after := mailboxesByDomain(p.site.collection), mailboxesByDomain(p.final)
	for _, d := range p.final.of(domains) {
		old, q := limitsOf(p.site.find(domains, d.key)), limitsOf(d)
		during, ceiling := transitionLimits(old, q), stricter(q.MaxQuotaBytes, q.StorageBytes)
		changed, peak := q != old, int64(len(before[d.key]))
		var allocated int64
		for _, a := range after[d.key] {
			existing, quota := p.site.find(accounts, a.key), a.number("quota")
			allocated += stricter(max(0, cmp.Or(quota, q.DefaultQuotaBytes, config.AccountQuotaBytes.From(p.finalSetting))), ceiling)
			if existing == nil {
				peak++
			} else if existing.number("quota") == quota {
				continue
			}
			changed = true
			if most := stricter(during.MaxQuotaBytes, during.StorageBytes); most > 0 && (quota > most || quota == store.Unlimited) {
				p.reject(a, "quota", "its domain allows a quota of at most %s", store.FormatSize(ceiling))
			}
		}
		switch count := int64(len(after[d.key])); {
		case !changed:
		case ceiling > 0 && max(q.MaxQuotaBytes, q.DefaultQuotaBytes) > ceiling:
			p.reject(d, "", "default_quota cannot exceed max_quota, and neither can exceed storage")
		case q.MaxAccounts > 0 && count > q.MaxAccounts:
			p.reject(d, "max_accounts", "it would have %d accounts, but max_accounts is %d", count, q.MaxAccounts)
		case during.MaxAccounts > 0 && peak > during.MaxAccounts:
			p.reject(d, "max_accounts", "max_accounts leaves no room for the new accounts: apply the removals first")
		case q.StorageBytes > 0 && allocated > q.StorageBytes:
			p.reject(d, "storage", "the accounts' quotas add up to %s, but storage is %s", store.FormatSize(allocated), d.text("storage"))
		}
	}
}

func mailboxesByDomain(c collection) map[string][]*object {
	byDomain := map[string][]*object{}
	for _, a := range c.of(accounts, sharedMailboxes) {
		name := smtp.DomainOf(a.key)
		byDomain[name] = append(byDomain[name], a)
	}
	return byDomain
}
