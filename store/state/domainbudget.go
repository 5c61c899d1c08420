package state

import (
	"errors"
	"maps"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/kv"
	"github.com/quorumail/quorumail/store/storepb"
)

// DomainBudget compares a domain's accounts with its quota. Apply decides with it, and previews of
// imports and syncs use it to predict that decision. It stays valid after its view is closed.
type DomainBudget struct {
	name           string
	quota          *storepb.DomainQuota
	limits         *limits
	accounts       int64
	allocatedBytes int64
	usedBytes      map[uint64]int64 // by account
}

// maxAllocatedBytes keeps sums of absurd quotas from overflowing.
const maxAllocatedBytes = 1 << 61

// DomainBudgets returns the budgets of the domains that have a quota.
func (v *View) DomainBudgets() (DomainBudgets, error) {
	domains, err := v.Domains()
	if err != nil {
		return nil, err
	}
	quotas := map[string]*storepb.DomainQuota{}
	for _, d := range domains {
		if d.Quota != nil {
			quotas[d.Name] = d.Quota
		}
	}
	return readDomainBudgets(v, quotas)
}

// DomainBudgets holds budgets by domain.
type DomainBudgets map[string]*DomainBudget

// Admit is DomainBudget.Admit for the domain of next, if that has a quota.
func (all DomainBudgets) Admit(old, next *storepb.Account) error {
	if b := all[domainOf(next.Address)]; b != nil {
		return b.Admit(old, next)
	}
	return nil
}

// Clone returns budgets that Admit can change without affecting these.
func (all DomainBudgets) Clone() DomainBudgets {
	clone := maps.Clone(all)
	for name, b := range all {
		clone[name] = new(*b)
	}
	return clone
}

func readDomainBudget(r kv.Reader, name string, q *storepb.DomainQuota) (*DomainBudget, error) {
	budgets, err := readDomainBudgets(r, map[string]*storepb.DomainQuota{name: q})
	return budgets[name], err
}

// readDomainBudgets walks the addresses of the whole site once.
func readDomainBudgets(r kv.Reader, quotas map[string]*storepb.DomainQuota) (DomainBudgets, error) {
	l, err := readLimits(r)
	if err != nil || len(quotas) == 0 {
		return nil, err
	}
	budgets := DomainBudgets{}
	for name, q := range quotas {
		budgets[name] = &DomainBudget{name: name, quota: q, limits: l.within(q), usedBytes: map[uint64]int64{}}
	}
	return budgets, each(r, key(tabAddress), func(address, value []byte) (bool, error) {
		if b := budgets[domainOf(string(address))]; b != nil && value[0] == 'a' {
			return true, b.count(r, lastNumber(value))
		}
		return true, nil
	})
}

// count adds an existing account. It reads the account only if the storage is limited.
func (b *DomainBudget) count(r kv.Reader, id uint64) error {
	if b.accounts++; b.quota.StorageBytes == 0 {
		return nil
	}
	a := &storepb.Account{}
	if err := errors.Join(must(r, key(tabAccount, id), a), b.readUsage(r, id)); err != nil {
		return err
	}
	b.allocatedBytes = min(b.allocatedBytes+b.allocation(a), maxAllocatedBytes)
	return nil
}

func (b *DomainBudget) readUsage(r kv.Reader, account uint64) error {
	u := &storepb.Usage{}
	_, err := load(r, key(tabUsage, account), u)
	b.usedBytes[account] = u.Bytes
	return err
}

// allocation is an account's quota, or its mail if that is more. Otherwise, lowering the quota of a
// full account would free storage that is still in use.
func (b *DomainBudget) allocation(a *storepb.Account) int64 {
	quota, _ := b.limits.quota(a)
	return min(max(quota, b.usedBytes[a.Id]), maxAllocatedBytes)
}

// AllocatedBytes returns what counts against the domain's storage. It is 0 if that is not limited.
func (b *DomainBudget) AllocatedBytes() int64 { return b.allocatedBytes }

// Admit counts the change of an account from old, which is nil for a new or restored account, to
// next. If the quota does not allow that, it counts nothing and returns store.ErrOverQuota.
func (b *DomainBudget) Admit(old, next *storepb.Account) error {
	stays, ceiling := staysInDomain(old, next), b.limits.ceilingBytes
	// A quota that the account brings along, or that LDAP dictates, is capped instead of refused.
	chosen := (next.Id == 0 || old != nil && old.QuotaBytes != next.QuotaBytes) && !next.Source.GetHasQuota()
	switch {
	case chosen && ceiling > 0 && (next.QuotaBytes > ceiling || next.QuotaBytes == store.Unlimited):
		return overBudget(i18n.Stored("state.domain-max-quota", "an account in %s can have a quota of at most %s", b.name, roughSize(ceiling)))
	case stays:
		return b.allocate(b.allocation(next) - b.allocation(old))
	case b.quota.MaxAccounts > 0 && b.accounts >= b.quota.MaxAccounts:
		return overBudget(i18n.Stored("state.domain-max-accounts", "domain %s has reached its limit of %d accounts; a site administrator can raise it", b.name, b.quota.MaxAccounts))
	}
	err := b.allocate(b.allocation(next))
	if err == nil {
		b.accounts++
	}
	return err
}

func (b *DomainBudget) allocate(moreBytes int64) error {
	if b.quota.StorageBytes == 0 {
		return nil
	}
	if free := max(0, b.quota.StorageBytes-b.allocatedBytes); moreBytes > free {
		return overBudget(i18n.Stored("state.domain-storage", "domain %s has only %s of its storage left to allocate, and this needs %s; lower some quotas, or ask a site administrator",
			b.name, roughSize(free), roughSize(moreBytes)))
	}
	b.allocatedBytes = min(b.allocatedBytes+moreBytes, maxAllocatedBytes)
	return nil
}

func overBudget(text string) error { return store.Errorf(store.ErrOverQuota, "%s", text) }

func staysInDomain(old, next *storepb.Account) bool {
	return old != nil && domainOf(old.Address) == domainOf(next.Address)
}

// roughSize formats a size for people, in whole MiB unless it is small.
func roughSize(bytes int64) string {
	if bytes >= 10<<20 {
		bytes &^= 1<<20 - 1
	}
	return store.FormatSize(bytes)
}
