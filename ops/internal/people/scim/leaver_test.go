package scim

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"testing"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state/statetest"
)

// guardedServer protects every address as package authority protects an auditor's. It counts suspensions.
func guardedServer(t *testing.T, suspensions *int) *admin.Server {
	server, err := admin.New(t.TempDir(), slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	server.Audit = func(_ context.Context, _ admin.Call, do func() error) error { return do() }
	server.Protect = func(ctx context.Context, _ string) error {
		if c := admin.CallerOf(ctx); c.Covers(admin.Scope{Site: true}) && c.Prove(admin.JustLoggedIn) == nil {
			return nil
		}
		return store.ErrDenied
	}
	server.Describe(admin.Method{Name: "account.set", Summary: "Change an account", Who: admin.DomainAdmins, Subject: "address"})
	admin.Handle(server, "account.set", func(_ context.Context, r admin.AccountRequest) (admin.Empty, error) {
		if r.Suspended == nil || !*r.Suspended || r.NewName != nil {
			t.Errorf("the token has made the change %+v", r)
		}
		*suspensions++
		return admin.Empty{}, nil
	})
	return server
}

func TestLeaverWithRoles(t *testing.T) {
	const address = "an@own.test"
	own, wider := admin.Scope{Domains: []string{"own.test"}}, admin.Scope{Domains: []string{"own.test", "other.test"}}
	for _, c := range []struct {
		roles map[string]admin.Scope
		want  error
	}{
		{map[string]admin.Scope{"admin-role": own}, nil},
		{map[string]admin.Scope{"admin-role": own, "auditor-role": own}, nil},
		{map[string]admin.Scope{"admin-role": own, "auditor-role": wider}, store.ErrDenied},
		{map[string]admin.Scope{"admin-role": {Site: true}}, store.ErrDenied},
	} {
		st, suspensions := statetest.New(t), 0
		account := store.AccountID(st.AddAccount(address))
		for kind, role := range c.roles {
			if _, err := record.Commit(t.Context(), st, record.Table[admin.Scope]{Kind: kind}.Put(account, "", role)); err != nil {
				t.Fatal(err)
			}
		}
		s, id := users{New(Config{Store: st, Admin: guardedServer(t, &suspensions), Now: time.Now})}, fmt.Sprint(uint64(account))
		ctx := admin.WithCaller(t.Context(), admin.Caller{Via: admin.ViaToken, Scope: admin.Scope{Domains: own.Domains, Families: []string{admin.SCIMFamily}}})
		if err := s.replace(ctx, id, object{"userName": address, "displayName": "Thief"}); !errors.Is(err, store.ErrDenied) {
			t.Errorf("%v: a new name: %v", c.roles, err)
		}
		if err := s.replace(ctx, id, object{"userName": address, "externalId": "e1", "title": "Boss"}); !errors.Is(err, c.want) {
			t.Errorf("%v: attributes that give no access: %v", c.roles, err)
		}
		deactivated, deleted := s.replace(ctx, id, object{"userName": address, "active": false}), s.remove(ctx, id)
		if !errors.Is(deactivated, c.want) || !errors.Is(deleted, c.want) || (suspensions == 2) != (c.want == nil) {
			t.Errorf("%v: deactivation: %v; deletion: %v; %d suspensions", c.roles, deactivated, deleted, suspensions)
		}
	}
}
