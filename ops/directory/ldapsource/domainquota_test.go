package ldapsource

import (
	"testing"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/directory/reconcile"
	"github.com/quorumail/quorumail/ops/directory/slapdtest"
)

func TestSyncStaysWithinTheDomainQuota(t *testing.T) {
	s := newSite(t)
	s.must(s.local.SetDomainQuota(s.ctx, admin.DomainQuotaRequest{Name: slapdtest.Domain,
		MaxAccounts: new(int64(2)), StorageBytes: new(int64(10 << 20)), DefaultQuotaBytes: new(int64(4 << 20))}))
	s.take("1:an 2:binh")
	listing := listed("1:an! 2:binh 3:chi")
	listing.People[0].Quota = "8MiB"
	if p := s.takeWith(listing, reconcile.Options{}); len(p.Problems) != 2 {
		t.Errorf("want a problem for the quota of an, and one for chi; got %v", p.Problems)
	}
	s.has("an! binh")
}
