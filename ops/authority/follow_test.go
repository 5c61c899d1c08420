package authority

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/protocol/membudget"
	"github.com/quorumail/quorumail/protocol/sieve/scripts"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state/statetest"
	"github.com/quorumail/quorumail/store/storepb"
)

func TestUnknownSettingProtectsTheAddressesInIt(t *testing.T) {
	s := statetest.New(t)
	s.AddAccount("an@example.org")
	s.Do(&storepb.Command{Op: &storepb.Command_PutSetting{PutSetting: &storepb.PutSetting{Name: "future.text", Value: "daily=mailto:An@example.org; Binh <binh@example.org>"}}})
	v := s.View()
	defer v.Close()
	m, err := new(Config).buildTrustMap(v, nil, admin.Scope{Domains: []string{"example.org"}})
	if err != nil {
		t.Fatal(err)
	}
	for address, want := range map[string]trust{"an@example.org": bySite, "binh@example.org": bySite, "chi@example.org": untrusted} {
		if got := m.of(address); got != want {
			t.Errorf("%s has trust %d; want %d", address, got, want)
		}
	}
}

func TestCompilingScriptsDrawsOnTheMemoryBudget(t *testing.T) {
	s := statetest.New(t)
	text := `redirect "an@example.org"; #` + strings.Repeat("x", 20<<10)
	if err := scripts.New(scripts.Config{Store: s}).Put(t.Context(), scripts.Site, scripts.Before, []byte(text)); err != nil {
		t.Fatal(err)
	}
	budget := membudget.New(8 << 20)
	_, other := budget.Lease(t.Context(), 1)
	other.Settle(budget.Size())
	ctx, cancel := context.WithCancel(t.Context())
	cancel() // so that the lease does not wait
	ctx, _ = budget.Lease(ctx, 2)
	v := s.View()
	defer v.Close()
	if _, err := new(Config).buildTrustMap(v, membudget.From(ctx), admin.Scope{Domains: []string{"example.org"}}); !errors.Is(err, membudget.ErrBusy) {
		t.Errorf("with no memory free: %v", err)
	}
}

// The accounts with roles come from a cache.
func TestNewRoleProtectsAtOnce(t *testing.T) {
	s := statetest.New(t)
	an := store.AccountID(s.AddAccount("an@example.org"))
	for _, table := range []record.Table[admin.Scope]{auditorTable, roleTable, helpdeskTable} {
		for i, change := range []record.Change{table.Put(an, "", admin.Scope{Site: true}), table.Delete(an, "")} {
			if _, err := record.Commit(t.Context(), s, change); err != nil {
				t.Fatal(err)
			}
			v := s.View()
			got, err := Config{}.Protects(v, admin.Scope{Domains: []string{"example.org"}}, "an@example.org")
			if v.Close(); err != nil || got != (i == 0) {
				t.Errorf("after change %d of %s, the account is protected: %t, %v", i, table.Kind, got, err)
			}
		}
	}
}
