package authority

import (
	"errors"
	"testing"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state/statetest"
	"github.com/quorumail/quorumail/store/storepb"
)

func TestBrowserLeftOpenChangesNoAdministrator(t *testing.T) {
	alone := statetest.New(t)
	a := &Authority{Config{Store: alone}}
	alone.AddAccount("an@example.org")
	if err := a.change(t.Context(), record.FromMemo(&storepb.MemoChange{Account: alone.AddAccount("boss@example.org"), Kind: "admin-role", Value: []byte(`{"site":true}`)})); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		address string
		shown   admin.Presence
		want    error
	}{{"boss@example.org", admin.NotShown, admin.ErrPasswordRequired}, {"boss@example.org", admin.JustLoggedIn, nil}, {"an@example.org", admin.NotShown, nil}} {
		ctx := admin.WithCaller(t.Context(), admin.Caller{Via: admin.ViaSession, Scope: admin.Scope{Site: true}, Presence: c.shown})
		if err := a.protect(ctx, c.address); !errors.Is(err, c.want) {
			t.Errorf("%+v: %v", c, err)
		}
	}
}
