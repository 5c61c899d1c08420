package state

import (
	"cmp"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/kv"
	"github.com/quorumail/quorumail/store/storepb"
)

// A domain's quota is enforced in two ways (ADR 0154). Its default and its maximum change the quota
// that applies to each account. Its number of accounts and its storage refuse the commands that
// would exceed them. The storage is allocated, so a delivery needs to check only its own account.

// within returns the limits for the accounts of a domain with the quota q, which may be nil.
func (l *limits) within(q *storepb.DomainQuota) *limits {
	if q == nil {
		return l
	}
	own := *l
	own.ceilingBytes = lowerLimit(q.MaxQuotaBytes, q.StorageBytes)
	if q.DefaultQuotaBytes != 0 || q.StorageBytes != 0 { // or raising the cluster's default could exceed the storage
		own.quotaBytes = q.DefaultQuotaBytes
	}
	return &own
}

// lowerLimit returns the stricter of two limits, where 0 means no limit.
func lowerLimit(a, b int64) int64 { return min(cmp.Or(a, b), cmp.Or(b, a)) }

// of returns the limits for one account.
func (l *limits) of(r kv.Reader, a *storepb.Account) (*limits, error) {
	q, err := domainQuotaOf(r, a.GetAddress())
	return l.within(q), err
}

func domainQuotaOf(r kv.Reader, address string) (*storepb.DomainQuota, error) {
	if address == "" {
		return nil, nil
	}
	d := &storepb.Domain{}
	_, err := load(r, key(tabDomain, domainOf(address)), d)
	return d.Quota, err
}

func readLimitsOf(r kv.Reader, a *storepb.Account) (*limits, error) {
	l, err := readLimits(r)
	if err != nil {
		return nil, err
	}
	return l.of(r, a)
}

func (b *batch) limitsOf(a *storepb.Account) (*limits, error) {
	l, err := b.limits()
	if err != nil {
		return nil, err
	}
	return l.of(b, a)
}

// putDomainQuota refuses a quota that the domain exceeds already.
func (b *batch) putDomainQuota(d *storepb.Domain, q *storepb.DomainQuota) (*storepb.Result, error) {
	switch {
	case d.Name == "" || min(q.MaxAccounts, q.StorageBytes, q.DefaultQuotaBytes, q.MaxQuotaBytes) < 0:
		return refuse(store.ErrInvalid, "the limits of a domain cannot be negative"), nil
	case d.AliasOf != "":
		return refuseInAliasDomain(d), nil
	case lowerLimit(q.MaxQuotaBytes, q.StorageBytes) < q.MaxQuotaBytes,
		lowerLimit(q.DefaultQuotaBytes, lowerLimit(q.MaxQuotaBytes, q.StorageBytes)) < q.DefaultQuotaBytes:
		return refuse(store.ErrInvalid, "%s", i18n.Stored("state.domain-quota-order",
			"the default quota cannot exceed the maximum quota, and neither can exceed the total storage")), nil
	}
	budget, err := readDomainBudget(b, d.Name, q)
	switch {
	case err != nil:
		return nil, err
	case q.MaxAccounts > 0 && budget.accounts > q.MaxAccounts:
		return refuse(store.ErrInvalid, "%s", i18n.Stored("state.domain-has-more-accounts",
			"domain %s already has %d accounts; remove some first, or set a higher limit", d.Name, budget.accounts)), nil
	case q.StorageBytes > 0 && budget.allocatedBytes > q.StorageBytes:
		return refuse(store.ErrInvalid, "%s", i18n.Stored("state.domain-has-more-storage",
			"the accounts of %s would need %s in total; set a lower default or maximum quota, or allow more storage", d.Name, roughSize(budget.allocatedBytes))), nil
	}
	if d.Quota = q; proto.Size(q) == 0 {
		d.Quota = nil
	}
	return &storepb.Result{}, b.save(key(tabDomain, d.Name), d)
}

// checkDomainQuota refuses to create, change, rename or restore an account beyond its domain's quota.
// old is nil for an account that does not exist now.
func (b *batch) checkDomainQuota(old, next *storepb.Account) (*storepb.Result, error) {
	if staysInDomain(old, next) && old.QuotaBytes == next.QuotaBytes {
		return nil, nil
	}
	q, err := domainQuotaOf(b, next.Address)
	if err != nil || q == nil {
		return nil, err
	}
	budget, err := readDomainBudget(b, domainOf(next.Address), q)
	if err != nil {
		return nil, err
	}
	if err := budget.readUsage(b, next.Id); err != nil { // it may come from another domain
		return nil, err
	}
	return refuseOverBudget(budget.Admit(old, next)), nil
}

// checkRestoredMail refuses restored mail that takes a domain over its storage. It may exceed the
// account's own quota.
func (b *batch) checkRestoredMail(op *storepb.UndeleteMessages) (*storepb.Result, error) {
	u, err := b.usageByID(op.Account)
	if err != nil {
		return nil, err
	}
	q, err := domainQuotaOf(b, u.account.Address)
	if err != nil || q.GetStorageBytes() == 0 {
		return nil, err
	}
	bytes, err := b.restoredBytes(op)
	quota, _ := u.limits.quota(u.account)
	moreBytes := u.Bytes + bytes - max(quota, u.Bytes)
	if err != nil || moreBytes <= 0 {
		return nil, err
	}
	budget, err := readDomainBudget(b, domainOf(u.account.Address), q)
	if err != nil {
		return nil, err
	}
	return refuseOverBudget(budget.allocate(moreBytes)), nil
}

func (b *batch) restoredBytes(op *storepb.UndeleteMessages) (bytes int64, _ error) {
	for _, p := range op.Parts {
		d := &storepb.Deletion{}
		if _, err := load(b, key(tabDeletion, op.Account, p.Deletion), d); err != nil {
			return 0, err
		}
		for _, m := range d.Messages {
			if slices.Contains(p.Uids, m.Uid) {
				bytes += m.Entry.RawBytes
			}
		}
	}
	return bytes, nil
}

func refuseOverBudget(err error) *storepb.Result {
	if err == nil {
		return nil
	}
	return refuse(store.ErrOverQuota, "%v", err)
}
