package directory

import (
	"testing"

	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store"
)

func TestPendingAccountMaySendAsItsAliases(t *testing.T) {
	d, _ := testDirectory(t, nil)
	ctx := t.Context()
	raiseFormat(t, d, store.FormatGuards)
	must(t, d.SetRoute(ctx, RouteSpec{Domain: "example.test", Kind: "smarthost", Hosts: "old.example.test", SplitDelivery: true}, "test"))
	_, err := d.SetMoved(ctx, []string{"example.test"}, false)
	must(t, err)
	must(t, d.CreateAlias(ctx, "info@example.test", AliasSpec{Targets: []string{"alice@example.test"}}))
	must(t, d.CreateAlias(ctx, "sales@example.test", AliasSpec{Targets: []string{"bob@example.test", "old@example.test"}}))
	for local, want := range map[string]bool{"info": true, "info+x": true, "sales": false, "old": false} {
		if ok, err := d.MaySendAs(ctx, 1, smtp.Address{Local: local, Domain: "example.test"}); ok != want || err != nil {
			t.Errorf("%s: got %v, %v", local, ok, err)
		}
	}
}
