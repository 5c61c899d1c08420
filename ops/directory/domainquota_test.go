package directory

import (
	"testing"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

func amount(n int64) *int64 { return &n }

func TestDomainQuotaLimitsAccountsAndStorage(t *testing.T) {
	d, _ := testDirectory(t, nil)
	ctx := t.Context()
	limit := func(r admin.DomainQuotaRequest) error { r.Name = "example.test"; return d.SetDomainQuota(ctx, r) }
	add := func(name string, quota int64) error {
		_, err := d.CreateAccount(ctx, name+"@example.test", "a good secret", AccountChange{QuotaBytes: &quota})
		return err
	}
	setBob := func(quota int64) error {
		return d.SetAccount(ctx, "bob@example.test", AccountChange{QuotaBytes: &quota})
	}
	wantError(t, limit(admin.DomainQuotaRequest{MaxAccounts: amount(1)}), store.ErrInvalid)
	wantError(t, limit(admin.DomainQuotaRequest{MaxAccounts: amount(-1)}), store.ErrInvalid)
	wantError(t, limit(admin.DomainQuotaRequest{StorageBytes: amount(1000)}), store.ErrInvalid) // two accounts without a quota
	wantError(t, limit(admin.DomainQuotaRequest{DefaultQuotaBytes: amount(2), MaxQuotaBytes: amount(1)}), store.ErrInvalid)

	must(t, d.SetSetting(ctx, store.SettingQuotaBytes, "200B"))
	must(t, limit(admin.DomainQuotaRequest{MaxAccounts: amount(3), StorageBytes: amount(1000), MaxQuotaBytes: amount(500)}))
	must(t, d.SetSetting(ctx, store.SettingQuotaBytes, "1GiB")) // no longer applies to the domain
	wantError(t, setBob(501), store.ErrOverQuota)
	wantError(t, setBob(store.Unlimited), store.ErrOverQuota)
	must(t, setBob(500))
	wantError(t, add("carol", 301), store.ErrOverQuota)
	must(t, add("carol", 0))
	wantError(t, add("dave", 1), store.ErrOverQuota)

	must(t, limit(admin.DomainQuotaRequest{MaxQuotaBytes: amount(300)})) // caps bob
	if info, err := d.Domain(ctx, "example.test"); err != nil || info.AllocatedBytes != 700 || info.Accounts != 3 {
		t.Errorf("got %+v, %v", info, err)
	}
	bob, err := d.Account(ctx, "bob@example.test")
	must(t, err)
	must(t, d.Room(ctx, bob.ID, 300))
	wantError(t, d.Room(ctx, bob.ID, 301), store.ErrOverQuota)
	must(t, d.SetAccount(ctx, "bob@example.test", AccountChange{Suspended: new(true)}))
}

// These commands come from a node that planned them before the limit was set.
func TestDomainQuotaHoldsAgainstStaleCommands(t *testing.T) {
	d, n := testDirectory(t, nil)
	ctx := t.Context()
	must(t, d.CreateDomain(ctx, "other.test", DomainChange{}))
	id, err := d.CreateAccount(ctx, "carol@other.test", "a good secret", AccountChange{})
	must(t, err)
	must(t, d.SetDomainQuota(ctx, admin.DomainQuotaRequest{Name: "example.test", MaxAccounts: amount(2)}))
	_, err = n.Propose(ctx, func(c *storepb.Command) {
		c.Op = &storepb.Command_PutDomain{PutDomain: &storepb.PutDomain{Domain: &storepb.Domain{Name: "example.test"}}}
	})
	must(t, err)
	for _, op := range []*storepb.PutAccount{
		{Create: true, Account: &storepb.Account{Address: "dave@example.test"}},
		{Rename: true, Account: &storepb.Account{Id: uint64(id), Address: "carol@example.test"}},
	} {
		_, err = n.Propose(ctx, func(c *storepb.Command) { c.Op = &storepb.Command_PutAccount{PutAccount: op} })
		wantError(t, err, store.ErrOverQuota)
	}
}
