package lists

import (
	"testing"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/directory"
)

func TestImportRespectsDomainQuotaAndAliasDomains(t *testing.T) {
	s := newSite(t)
	s.must(s.dir.CreateDomain(t.Context(), "alias.test", directory.DomainChange{AliasOf: "x.test"}))
	s.must(s.dir.SetDomainQuota(t.Context(), admin.DomainQuotaRequest{Name: "x.test", MaxAccounts: new(int64(2)), MaxQuotaBytes: new(int64(1 << 30))}))
	s.imports(accounts, "user,quota\nan@x.test,\nbinh@x.test,2G\nchi@alias.test,\ndung@x.test,1G\nem@x.test,", "create quota address create quota")
	s.imports(aliases, "info@x.test an@alias.test", "create")
	s.imports(aliases, "info@x.test an@alias.test", "keep")
}
