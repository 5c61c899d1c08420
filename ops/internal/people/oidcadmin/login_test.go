package oidcadmin

import (
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/directory"
	"github.com/quorumail/quorumail/protocol/web/oidc"
)

func TestLoginIsBoundToTheBrowserAndUsableOnce(t *testing.T) {
	s := newSite(t)
	before := s.revision()
	b, other := s.browser(), s.browser()
	callback := b.begin(fields{"return": "/admin/#/queue"}, user("1", an))
	other.arrivesAt("/?sso=expired", callback)
	own := other.begin(fields{}, user("2", boss))
	other.arrivesAt("/?sso=expired", callback)
	query := own.Query()
	query.Set("code", callback.Query().Get("code")) // a stolen code fails PKCE
	own.RawQuery = query.Encode()
	other.arrivesAt("/?sso=expired", own).is("")
	for _, wrong := range []claims{{"nonce": "x"}, {"aud": "x"}, {"azp": "x"}, {"iss": "https://other.test"}, {"exp": 1}, {"sub": ""}} {
		s.refuses("denied", user("1", an).With(wrong))
	}
	s.refuses("noAccount", user("3", "nobody@example.test"))
	if s.revision() != before {
		t.Error("requests without a login wrote to the log")
	}

	other.cookies = maps.Clone(b.cookies)
	b.arrivesAt("/admin/#/queue", callback).is(an)
	other.arrivesAt("/admin/?sso=expired#/queue", callback).is("")

	callback = other.begin(fields{}, user("1", an))
	callback.Path = "/auth/oidc/callback/another"
	other.arrivesAt("/?sso=denied", callback)
	callback = other.begin(fields{}, user("1", an))
	s.pass(oidc.FlowTime + time.Second)
	other.arrivesAt("/?sso=expired", callback).is("")
	for _, place := range []string{"//other.test/", "https://other.test/", "/\\other.test", "/jmap/session", "/#/\r\nX: y"} {
		b.arrivesAt("/", b.begin(fields{"return": place}, user("1", an)))
	}
}

func TestBinding(t *testing.T) {
	s := newSite(t)
	s.refuses("unverified", claims{"sub": "1", "email": an})
	s.refuses("noAccount", user("1", outsider))
	b := s.logIn(user("1", an)).is(an)
	s.refuses("bound", user("2", an))
	s.logIn(user("1", boss)).is(an) // only the subject counts now

	s.call("oidc.unbind", fields{"address": an})
	b.is("")
	second := s.logIn(user("2", an)).is(an)
	b.is("")
	s.refuses("bound", user("1", an))

	must(0, oidc.Block(t.Context(), s.Store, second.login().Account))
	second.is("")
	must(0, s.Reconcile(t.Context()))
	s.refuses("bound", user("2", an))
	s.call("oidc.unbind", fields{"address": an})
	s.logIn(user("2", an))

	must(0, s.Directory.RemoveAccount(t.Context(), an))
	must(s.Directory.CreateAccount(t.Context(), an, password, directory.AccountChange{}))
	s.refuses("unverified", claims{"sub": "2"}) // the new owner of the address inherits no binding
	s.logIn(user("3", an)).is(an)
}

func TestWhatEndsASession(t *testing.T) {
	s := newSite(t)
	s.call("account.set", fields{"address": an, "must_change_password": true})
	for name, end := range map[string]func(){
		"time":           func() { s.pass(25 * time.Hour) },
		"password reset": func() { must(0, s.Directory.SetPassword(t.Context(), an, password)) },
		"suspension": func() {
			s.call("account.set", fields{"address": an, "suspended": true})
			s.refuses("denied", user("1", an))
			s.call("account.set", fields{"address": an, "suspended": false})
		},
	} {
		b := s.logIn(user("1", an)).is(an)
		if end(); b.login().Address != "" {
			t.Errorf("a session outlasts %s", name)
		}
	}
	b := s.logIn(user("1", an))
	s.call("oidc.remove", fields{"name": "staff"})
	if b.is(""); strings.Contains(s.call("oidc.accounts", nil), an) {
		t.Error("a binding outlasts its provider")
	}
}

func TestCreationAtFirstLogin(t *testing.T) {
	s := newSite(t)
	s.set(fields{"create_accounts": true})
	must(0, s.Directory.CreateShared(t.Context(), "sales@example.test", directory.AccountChange{Shared: new("Sales")}))
	must(0, s.Directory.CreateAlias(t.Context(), "info@example.test", directory.AliasSpec{Targets: []string{an}}))
	must(0, s.Directory.SetDomainQuota(t.Context(), admin.DomainQuotaRequest{Name: "example.test", MaxAccounts: new(int64(4))}))
	s.refuses("denied", user("1", "sales@example.test"))
	s.refuses("noAccount", user("1", "info@example.test"))
	s.refuses("noAccount", user("1", "new@other.test"))
	s.logIn(user("1", "new@example.test").With(claims{"name": "Lê\tMới\n"})).is("new@example.test")
	if name := must(s.Directory.Account(t.Context(), "new@example.test")).Name; name != "Lê Mới" {
		t.Errorf("the new account's name is %q", name)
	}
	s.refuses("denied", user("2", "over-quota@example.test"))
	if log := s.call("audit.list", nil); !strings.Contains(log, `"account.add"`) || !strings.Contains(log, `"oidc.bind"`) || strings.Contains(log, "secret") {
		t.Errorf("the audit log is %s", log)
	}
}

func TestRequiredWithEmergencyLogin(t *testing.T) {
	s := newSite(t)
	old, app := s.logInByPassword(an).is(an), must(s.Directory.AddAppPassword(t.Context(), an, "phone"))
	if status, _ := s.try(admin.Scope{Site: true}, "oidc.set", fields{"name": "staff", "required": true}); status == 200 {
		t.Error("single sign-on can be required without an emergency account")
	}
	s.set(fields{"required": true, "emergency_accounts": []string{boss}})
	old.is("")
	s.idp.Down.Store(true)
	if _, answer := old.send("POST", "/auth/oidc/begin", fields{"provider": "staff"}); answer["failure"] != "unavailable" {
		t.Errorf("a login while the provider is down: %v", answer)
	}
	s.logInByPassword(an).is("")
	s.logInByPassword(boss).is(boss)
	s.logInByPassword(outsider).is(outsider)
	if _, err := s.Directory.IMAPAuth().Authenticate(t.Context(), client, an, password); err == nil {
		t.Error("IMAP accepts the account's password")
	}
	must(s.Directory.IMAPAuth().Authenticate(t.Context(), client, an, app.Password))
	s.idp.Down.Store(false)
	s.pass(time.Minute)
	s.logIn(user("1", an)).is(an)
}

func TestConfirmationNeedsAFreshLoginOfTheSameUser(t *testing.T) {
	s := newSite(t)
	stale, fresh := claims{"auth_time": s.now().Add(-time.Hour).Unix()}, claims{"auth_time": s.now().Unix()}
	b := s.logIn(user("1", an).With(stale))
	l := b.login()
	must(s.Directory.CreateAccount(t.Context(), "binh@example.test", password, directory.AccountChange{}))
	for _, c := range []claims{user("1", an), user("1", an).With(stale), user("2", "binh@example.test").With(fresh)} {
		b.arrivesAt("/?sso=denied", b.begin(fields{"confirm": true}, c))
	}
	if s.access.JustLoggedIn(l.Account, l.Session) || s.access.Confirmed(l.Account, l.Session) {
		t.Error("a login without credentials proves that the user is present")
	}
	b.arrivesAt("/", b.begin(fields{"confirm": true}, user("1", an).With(fresh)))
	if !s.access.Confirmed(l.Account, l.Session) {
		t.Error("the session is not confirmed")
	}
}

func TestLossOfTheEmergencyAccountIsReportedAndBlocksNoOtherChange(t *testing.T) {
	s := newSite(t)
	wantFindings := func(want int) {
		t.Helper()
		if got := s.Findings(); len(got) != want {
			t.Errorf("got the findings %v, want %d", got, want)
		}
	}
	s.set(fields{"required": true, "emergency_accounts": []string{an}})
	wantFindings(0)
	if status, _ := s.try(admin.Scope{Site: true}, "oidc.set", fields{"name": "staff", "emergency_accounts": []string{}}); status == 200 {
		t.Error("the last emergency account can be taken off the list")
	}
	s.call("account.set", fields{"address": an, "suspended": true})
	wantFindings(1)
	s.set(fields{"label": "Suspended", "required": true, "emergency_accounts": []string{an}})
	must(0, s.Directory.RemoveAccount(t.Context(), an))
	s.set(fields{"label": "Removed"})
	wantFindings(1)
	s.set(fields{"emergency_accounts": []string{boss}})
	wantFindings(0)
}

func TestFirstLoginAtAnAliasDomain(t *testing.T) {
	s := newSite(t)
	s.set(fields{"create_accounts": true})
	must(0, s.Directory.CreateDomain(t.Context(), "alias.test", directory.DomainChange{AliasOf: "example.test"}))
	s.logIn(user("1", "an@alias.test")).is(an)
	s.logIn(user("2", "new@alias.test")).is("new@example.test")
}

func TestDomainOfAProviderCannotBeRemoved(t *testing.T) {
	s := newSite(t)
	must(0, s.Directory.CreateDomain(t.Context(), "gone.test", directory.DomainChange{}))
	for _, settings := range []fields{
		{"domains": []string{"example.test", "gone.test"}},
		{"domains": []string{"example.test"}, "site_wide": true, "roles": []fields{{"group": "g", "role": "admin", "domains": []string{"gone.test"}}}},
	} {
		s.set(settings)
		if status, answer := s.try(admin.Scope{Site: true}, "domain.remove", fields{"name": "gone.test"}); !strings.Contains(answer, "staff") {
			t.Fatalf("%v: %d %s", settings, status, answer)
		}
	}
	s.set(fields{"roles": []fields{}})
	s.call("domain.remove", fields{"name": "gone.test"})
}
