package directory

import (
	"cmp"
	"context"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// SetDomainQuota changes a domain's limits. store.ErrNotFound; store.ErrInvalid, also if the domain
// exceeds them already.
func (d *Directory) SetDomainQuota(ctx context.Context, r admin.DomainQuotaRequest) error {
	name, err := canonicalDomain(r.Name)
	if err != nil {
		return err
	}
	d.change.Lock()
	defer d.change.Unlock()
	op := &storepb.PutDomain{Domain: &storepb.Domain{Name: name}}
	err = d.read(ctx, func(v *state.View) error {
		old, err := v.Domain(name)
		if err != nil {
			return ifNotFound(err, noSuchDomain(name))
		}
		clusterDefault, _, err := v.Quota(&storepb.Account{})
		op.Quota = changedQuota(adminQuota(old.Quota), r, clusterDefault)
		return err
	})
	if err != nil {
		return err
	}
	_, err = d.propose(ctx, "set the quota of "+name, func(cmd *storepb.Command) { cmd.Op = &storepb.Command_PutDomain{PutDomain: op} })
	return err
}

func changedQuota(old admin.DomainQuota, r admin.DomainQuotaRequest, clusterDefault int64) *storepb.DomainQuota {
	q := &storepb.DomainQuota{
		MaxAccounts:       *cmp.Or(r.MaxAccounts, &old.MaxAccounts),
		StorageBytes:      *cmp.Or(r.StorageBytes, &old.StorageBytes),
		DefaultQuotaBytes: *cmp.Or(r.DefaultQuotaBytes, &old.DefaultQuotaBytes),
		MaxQuotaBytes:     *cmp.Or(r.MaxQuotaBytes, &old.MaxQuotaBytes),
	}
	// The cluster's default does not apply where the storage is limited, so the domain gets a copy.
	if q.StorageBytes > 0 && q.DefaultQuotaBytes == 0 {
		q.DefaultQuotaBytes = min(clusterDefault, cmp.Or(q.MaxQuotaBytes, q.StorageBytes))
	}
	return q
}

func adminQuota(q *storepb.DomainQuota) admin.DomainQuota {
	return admin.DomainQuota{MaxAccounts: q.GetMaxAccounts(), StorageBytes: q.GetStorageBytes(), DefaultQuotaBytes: q.GetDefaultQuotaBytes(), MaxQuotaBytes: q.GetMaxQuotaBytes()}
}

// addDomainUse fills in the number of accounts and, for domains with a quota, their storage.
func addDomainUse(v *state.View, list []DomainInfo) error {
	budgets, err := v.DomainBudgets()
	if err != nil {
		return err
	}
	byName := map[string]*DomainInfo{}
	for i, info := range list {
		if byName[info.Name] = &list[i]; budgets[info.Name] != nil {
			list[i].AllocatedBytes = budgets[info.Name].AllocatedBytes()
		}
	}
	return eachAccount(v, func(a *storepb.Account) error {
		info := byName[smtp.DomainOf(a.Address)]
		if info == nil {
			return nil
		}
		if info.Accounts++; budgets[info.Name] == nil {
			return nil
		}
		used, err := v.Usage(store.AccountID(a.Id))
		info.UsedBytes += used.GetBytes()
		return store.IgnoreNotFound(err)
	})
}
