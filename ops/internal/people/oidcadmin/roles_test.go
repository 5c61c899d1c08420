package oidcadmin

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/authority"
	"github.com/quorumail/quorumail/protocol/web/oidc"
	"github.com/quorumail/quorumail/store"
)

func member(groups ...string) claims { return user("1", an).With(claims{"groups": groups}) }

// has checks the role of an@example.test as "SITE DOMAINS HELPDESK"; "" for none.
func (b *browser) has(want string) *browser {
	b.t.Helper()
	got := ""
	v := b.Store.View()
	defer v.Close()
	if role := must(authority.RoleOf(v, store.AccountID(must(v.AccountByAddress(an)).Id))); role != nil {
		got = fmt.Sprint(role.Site, role.Domains, role.Helpdesk)
	}
	if got != want {
		b.t.Fatalf("the role is %q, want %q", got, want)
	}
	return b
}

func TestGroupsMapToRoles(t *testing.T) {
	const domainAdmin, helpdesk = "false [example.test] false", "false [example.test] true"
	s := newSite(t)
	rules := []fields{{"group": "support", "role": "helpdesk"}, {"group": "admins", "role": "admin"}}
	s.set(fields{"roles": rules})
	b := s.logIn(member("support", "unmapped")).has(helpdesk)
	s.logIn(member("support", "admins")).has(domainAdmin)
	s.logIn(member())
	b.has("")

	s.logIn(member("admins")).has(domainAdmin)
	s.set(fields{"roles": rules[:1]})
	b.has("")

	s.set(fields{"roles": rules})
	s.logIn(member("admins")).has(domainAdmin)
	s.pass(groupsValidFor + time.Hour)
	must(0, s.Reconcile(t.Context()))
	b.has("")

	s.logIn(member("admins"))
	s.setRoleManually(an, admin.Scope{Domains: []string{"example.test"}}) // the same role, now manual
	s.logIn(member()).has(domainAdmin)
	s.logIn(member("support")).has(domainAdmin)
	s.call("oidc.remove", fields{"name": "staff"})
	s.logInByPassword(an).has(domainAdmin)
}

func TestProviderKeepsToItsDomains(t *testing.T) {
	s := newSite(t)
	for _, rule := range []fields{{"group": "g", "role": "site-admin"}, {"group": "g", "role": "site-helpdesk"},
		{"group": "g", "role": "admin", "domains": []string{"other.test"}}, {"group": "g", "role": "owner"}} {
		if status, _ := s.try(admin.Scope{Site: true}, "oidc.set", fields{"name": "staff", "roles": []fields{rule}}); status == http.StatusOK {
			t.Errorf("the rule %v was accepted", rule)
		}
	}
	s.refuses("denied", user("2", boss))

	s.set(fields{"site_wide": true, "roles": []fields{{"group": "g", "role": "site-admin"}}})
	s.logIn(member("g")).has("true [] false")
	b := s.logIn(user("2", boss)).is(boss)
	s.set(fields{"site_wide": false, "roles": []fields{}})
	b.is("")

	tenant := admin.Scope{Domains: []string{"other.test"}}
	for _, method := range []string{"oidc.list", "oidc.accounts"} {
		if _, answer := s.try(tenant, method, nil); strings.TrimSpace(answer) != "[]" {
			t.Errorf("%s shows the administrator of another domain %s", method, answer)
		}
	}
}

func TestForgottenGroupsGiveNoRoleUntilTheNextLogin(t *testing.T) {
	const domainAdmin = "false [example.test] false"
	s := newSite(t)
	s.set(fields{"roles": []fields{{"group": "admins", "role": "admin"}}})
	b := s.logIn(member("admins")).has(domainAdmin)
	v := s.Store.View()
	id := store.AccountID(must(v.AccountByAddress(an)).Id)
	v.Close()
	must(0, oidc.ForgetGroups(t.Context(), s.Store, id))
	must(0, s.Reconcile(t.Context()))
	b.has("")
	s.logIn(member("admins")).has(domainAdmin)
}
