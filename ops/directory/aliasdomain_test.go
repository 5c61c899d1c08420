package directory

import (
	"errors"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/store"
)

func wantError(t *testing.T, err, want error) {
	t.Helper()
	if !errors.Is(err, want) {
		t.Errorf("got %v, want %v", err, want)
	}
}

func withAliasDomain(t *testing.T) *Directory {
	d, _ := testDirectory(t, nil)
	must(t, d.CreateDomain(t.Context(), "alias.test", DomainChange{AliasOf: "Example.TEST"}))
	must(t, d.CreateAlias(t.Context(), "all@example.test", AliasSpec{Group: true, Targets: []string{"alice@alias.test", "alice@example.test", "bob@example.test"}}))
	return d
}

func TestAliasDomainResolvesAsItsPrimaryDomain(t *testing.T) {
	d := withAliasDomain(t)
	check := func(address, want string, wantErr error) {
		t.Helper()
		a, err := canonical(address)
		must(t, err)
		list, err := d.Resolve(t.Context(), a)
		var got []string
		for _, r := range list {
			got = append(got, strings.TrimSuffix(r.Address, "@example.test")+r.Detail)
		}
		if strings.Join(got, " ") != want || !errors.Is(err, wantErr) {
			t.Errorf("%s leads to %v, %v; want %s, %v", address, got, err, want, wantErr)
		}
	}
	check("Bob@ALIAS.test", "bob", nil)
	check("bob+shop@alias.test", "bobshop", nil)
	check("all@alias.test", "alice bob", nil)
	check("postmaster@alias.test", "alice", nil)
	check("nobody@alias.test", "", store.ErrNotFound)
	must(t, d.SetDomain(t.Context(), "example.test", DomainChange{CatchAll: new("bob@alias.test")}))
	check("nobody@alias.test", "bob", nil)
	must(t, d.SetDomain(t.Context(), "example.test", DomainChange{Suspended: new(true)}))
	check("bob@alias.test", "", store.ErrUnavailable)
	must(t, d.SetDomain(t.Context(), "example.test", DomainChange{Suspended: new(false)}))
	must(t, d.RemoveDomain(t.Context(), "alias.test"))
	check("all@example.test", "alice bob", nil)
	check("nobody@example.test", "bob", nil)
}

func TestUsersLogInAndSendAtAnAliasDomain(t *testing.T) {
	d := withAliasDomain(t)
	id, err := d.Authenticate(t.Context(), phone, "alice@alias.test", "alice's secret")
	if err != nil || id.Address != "alice@example.test" {
		t.Fatalf("logged in as %v, %v", id, err)
	}
	for address, want := range map[string]bool{"alice@alias.test": true, "alice+x@alias.test": true, "all@alias.test": true, "bob@alias.test": false} {
		a, _ := canonical(address)
		if got, err := d.MaySendAs(t.Context(), id.Account, a); got != want || err != nil {
			t.Errorf("sending as %s: %t, %v", address, got, err)
		}
	}
}

func TestAliasDomainHasNothingOfItsOwn(t *testing.T) {
	d, ctx := withAliasDomain(t), t.Context()
	_, err := d.CreateAccount(ctx, "carol@alias.test", "carol's secret", AccountChange{})
	wantError(t, err, store.ErrInvalid)
	wantError(t, d.CreateAlias(ctx, "bob@alias.test", AliasSpec{Targets: []string{"alice@example.test"}}), store.ErrInvalid)
	wantError(t, d.CreateAlias(ctx, "x@example.test", AliasSpec{Targets: []string{"x@alias.test"}}), store.ErrInvalid)
	wantError(t, d.SetDomain(ctx, "alias.test", DomainChange{CatchAll: new("bob@example.test")}), store.ErrInvalid)
	wantError(t, d.CreateDomain(ctx, "chain.test", DomainChange{AliasOf: "alias.test"}), store.ErrInvalid)
	wantError(t, d.CreateDomain(ctx, "self.test", DomainChange{AliasOf: "self.test"}), store.ErrInvalid)
	wantError(t, d.CreateDomain(ctx, "orphan.test", DomainChange{AliasOf: "none.test"}), store.ErrNotFound)
	wantError(t, d.SetDomain(ctx, "example.test", DomainChange{AliasOf: "alias.test"}), store.ErrInvalid)

	must(t, d.CreateDomain(ctx, "empty.test", DomainChange{}))
	must(t, d.CreateDomain(ctx, "second.test", DomainChange{AliasOf: "empty.test"}))
	wantError(t, d.RemoveDomain(ctx, "empty.test"), store.ErrConflict)
	must(t, d.RemoveDomain(ctx, "second.test"))
	must(t, d.RemoveDomain(ctx, "empty.test"))
}
