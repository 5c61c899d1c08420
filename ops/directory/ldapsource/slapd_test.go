package ldapsource

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/directory"
	"github.com/quorumail/quorumail/ops/directory/slapdtest"
	"github.com/quorumail/quorumail/protocol/sasl"
	"github.com/quorumail/quorumail/store"
)

var user = slapdtest.User

// office is a site with an and binh from a server.
func office(t *testing.T, settings ...string) (*site, *slapdtest.Server) {
	server := slapdtest.Start(t, user("an"), user("binh"))
	s := newSite(t)
	s.report(s.Add(s.ctx, request(server, settings...)))
	return s, server
}

func TestPresets(t *testing.T) {
	windows := []string{"sAMAccountName: an", "objectGUID:: ACgpKlz/gAECAwQFBgcICQ==", "userAccountControl: 66048",
		"proxyAddresses: smtp:a" + at, "proxyAddresses: SMTP:An.Le" + at, "proxyAddresses: sip:call" + at, "proxyAddresses: smtp:an@other.example"}
	unix := []string{"mailLocalAddress: a" + at, "nsAccountLock: false"}
	for _, c := range []struct {
		preset          string
		lines           []string
		want, lock, off string
	}{
		{"openldap", unix, "a>an all=an an team=an", "pwdAccountLockedTime", "000001010000Z"},
		{"389", unix, "a>an all=an an team=an", "nsAccountLock", "true"},
		{"freeipa", unix, "a>an all=an an team=an", "nsAccountLock", "TRUE"},
		{"ad", windows, "a>an.le all=an.le an.le an>an.le team=an.le", "userAccountControl", "66050"},
		{"samba", windows, "a>an.le all=an.le an.le an>an.le team=an.le", "userAccountControl", "514"},
	} {
		t.Run(c.preset, func(t *testing.T) {
			server := slapdtest.Start(t, user("an", c.lines...), slapdtest.Group("team", "an"), slapdtest.Group("all", "team"))
			s := newSite(t)
			s.report(s.Add(s.ctx, request(server, "preset", c.preset, "url", server.SecureURL)))
			s.has(c.want)
			server.Change("an", "changetype: modrdn\nnewrdn: cn=moved\ndeleteoldrdn: 1")
			s.must(s.logIn("a", "an-secret"))
			s.refused(s.logIn("team", "an-secret"), store.ErrDenied, "only accounts")
			s.refused(s.logIn("an", ""), store.ErrDenied, "empty")
			server.Replace("moved", c.lock, c.off)
			s.now = s.now.Add(trustAccepted)
			s.refused(s.logIn("an", "an-secret"), store.ErrDenied, "disabled")
			if s.syncNow(); s.revoked != 1 || !strings.Contains(s.addresses(), "!") {
				t.Errorf("%d revocations: %s", s.revoked, s.addresses())
			}
		})
	}
}

func TestManyUsersInPagesAndACutAnswer(t *testing.T) {
	var users []string
	for i := range 1500 {
		users = append(users, user(fmt.Sprint("u", i)))
	}
	server := slapdtest.Start(t, append(users, slapdtest.Group("ends", "u0", "u1499"))...)
	s := newSite(t)
	if r := s.report(s.Add(s.ctx, request(server))); r.Accounts != 1500 || len(r.Changes) != 1501 {
		t.Fatalf("%d changes: %+v", len(r.Changes), r.SyncOutcome)
	}
	all, commands := s.addresses(), s.commands
	if s.syncNow(); s.commands != commands {
		t.Errorf("a sync without news wrote %d commands", s.commands-commands)
	}
	_, err := s.Set(s.ctx, request(server, "user-filter", "(objectClass=persn)"))
	s.refused(err, store.ErrInvalid, "1500 of its 1500 accounts")
	s.report(s.Set(s.ctx, request(server, "bind-dn", slapdtest.LimitedDN)))
	if r := s.report(s.Sync(s.ctx, admin.SyncRequest{Force: true})); !r.Cut || !strings.Contains(r.Held, "size limit exceeded") {
		t.Errorf("got %+v", r.SyncOutcome)
	}
	s.has(all)
	s.finds("directory.held")
	s.must(s.logIn("u1499", "u1499-secret"))
}

func TestWhyAServerCannotBeUsed(t *testing.T) {
	server := slapdtest.Start(t, user("an"))
	s := newSite(t)
	for words, settings := range map[string][]string{
		"requires TLS for passwords": {"tls", "none"},
		"unknown CA":                 {"ca", ""},
		"signed by an unknown":       {"ca", "", "url", server.SecureURL},
		"handshake failed":           {"url", strings.Replace(server.URL, "ldap:", "ldaps:", 1)},
		"service account cn=an":      {"bind-dn", slapdtest.DN("an")},
		"entry does not exist":       {"base-dn", "ou=nobody," + slapdtest.BaseDN},
		"add it first":               {"domain", "other.test"},
	} {
		_, err := s.Add(s.ctx, request(server, settings...))
		s.refused(err, store.ErrInvalid, words)
	}
	s.report(s.Add(s.ctx, request(server)))
	_, err := s.Set(s.ctx, admin.DirectoryRequest{Settings: map[string]string{"url": server.SecureURL}})
	s.refused(err, store.ErrInvalid, "password again")
}

func TestLoginsWhileTheServerIsDown(t *testing.T) {
	s, server := office(t, "remember", "2d")
	s.must(s.logIn("an", "an-secret"))
	if m, _ := cachedPasswords.Local(s.cfg.Store, s.account("an").ID, ""); !m.Exists() || strings.Contains(m.Value, "argon2") {
		t.Fatalf("the hash is not there, or not sealed: %v", m)
	}
	server.Kill()
	s.restart()
	s.now = s.now.Add(47 * time.Hour)
	s.must(s.logIn("an", "an-secret"))
	s.refused(s.logIn("binh", "binh-secret"), store.ErrUnavailable, "no password is cached")
	s.refused(s.logIn("an", "another"), store.ErrUnavailable, "does not match the cached")
	commands := s.commands
	for range 3 {
		_, err := s.Sync(s.ctx, admin.SyncRequest{})
		s.refused(err, store.ErrUnavailable, "connection refused")
	}
	if list, _ := s.List(); s.commands != commands+1 || list[0].Error == "" {
		t.Errorf("%d commands for one outage: %+v", s.commands-commands, list[0].SyncOutcome)
	}
	s.has("an binh")
	s.finds("directory.down")

	var err error
	for i := range 12 {
		err = s.logIn("an", fmt.Sprint("guess", i))
	}
	s.refused(err, store.ErrTooMany, "too many failed")
	s.now = s.now.Add(time.Hour)
	s.refused(s.logIn("an", "an-secret"), store.ErrUnavailable, "no password is cached")
	server.Restart()
	s.must(s.logIn("an", "an-secret"))
	s.syncNow()
	s.refused(s.logIn("binh", strings.Repeat("x", 1<<20)), store.ErrDenied, "too long")
	s.finds("")
}

func TestFailOverAndRedial(t *testing.T) {
	users := []string{user("an"), user("binh"), user("chi")}
	first, second := slapdtest.Start(t, users...), slapdtest.Start(t, users...)
	s := newSite(t)
	s.report(s.Add(s.ctx, request(first, "url", first.URL+","+second.SecureURL, "ca", first.CA+second.CA)))
	first.Kill()
	s.must(s.logIn("an", "an-secret"))
	second.Kill() // and with it the connection that was kept
	second.Restart()
	s.must(s.logIn("binh", "binh-secret"))
	if d, _ := s.Show(s.ctx, admin.DirectoryName{}); d.Servers[0].Error == "" || d.Servers[1].Error != "" {
		t.Errorf("got %v", d.Servers)
	}
	s.finds("directory.server")
	second.Kill()
	first.Restart()
	s.must(s.logIn("chi", "chi-secret"))
}

func TestFormerPasswordEndsHoweverTheChangeIsNoticed(t *testing.T) {
	withNew := func(s *site) { s.must(s.logIn("an", "mật khẩu mới")) }
	for name, c := range map[string]struct {
		attribute string
		notice    func(*site)
	}{
		"by a sync":                 {"", func(s *site) { s.syncNow() }},
		"by the new one and a sync": {"", func(s *site) { withNew(s); s.syncNow() }},
		"by the new one":            {none, withNew},
		"by the old one": {none, func(s *site) {
			s.now = s.now.Add(trustAccepted)
			s.refused(s.logIn("an", "an-secret"), store.ErrDenied, "wrong password")
		}},
	} {
		t.Run(name, func(t *testing.T) {
			s, server := office(t, "password-changed-attribute", c.attribute)
			s.must(s.logIn("an", "an-secret"))
			s.refused(s.logIn("an", "mật khẩu mới"), store.ErrDenied, "wrong password")
			server.Replace("an", "userPassword", "mật khẩu mới")
			if c.notice(s); s.revoked != 1 {
				t.Errorf("sessions were ended %d times", s.revoked)
			}
			server.Kill()
			s.refused(s.logIn("an", "an-secret"), store.ErrUnavailable, "is unreachable")
		})
	}
}

func TestPhonesLockNobodyOut(t *testing.T) {
	s, server := office(t)
	server.Replace("an", "userPassword", "the new one")
	for range 4 {
		app, err := s.local.AddAppPassword(s.ctx, "an"+at, "phone")
		s.must(err)
		s.must(s.logIn("an", app.Password))
		s.refused(s.logIn("an", "an-secret"), store.ErrDenied, "wrong password")
	}
	s.must(s.logIn("an", "the new one"))

	for i := range 3 {
		s.refused(s.logIn("binh", fmt.Sprint("guess", i)), store.ErrDenied, "wrong password")
	}
	s.refused(s.logIn("binh", "binh-secret"), store.ErrDenied, "locked out")
	server.Replace("binh", "pwdAccountLockedTime")
	s.must(s.logIn("binh", "binh-secret"))
}

func TestSCRAMTakesAppPasswordsAlone(t *testing.T) {
	s, _ := office(t)
	finish := func() error {
		_, err := s.local.IMAPAuth().FinishSCRAM(s.ctx, netip.IPv6Loopback(), "an"+at, func(sasl.SCRAM) bool { return true })
		return err
	}
	s.refused(finish(), store.ErrDenied, "only with PLAIN and LOGIN")
	_, err := s.local.AddAppPassword(s.ctx, "an"+at, "phone")
	s.must(err)
	s.must(finish())
}

func TestLocalAccountIsAdoptedAndReleased(t *testing.T) {
	server := slapdtest.Start(t, user("an", "mailLocalAddress: a"+at), user("binh"))
	s := newSite(t)
	id, err := s.local.CreateAccount(s.ctx, "an"+at, "a local password", directory.AccountChange{})
	s.must(err)
	if r := s.report(s.Add(s.ctx, request(server))); len(r.Problems) != 1 || r.Problems[0].Kind != admin.TakenByLocal {
		t.Fatalf("got %+v", r)
	}
	s.refused(s.logIn("an", "an-secret"), store.ErrDenied, "wrong password")
	s.must(s.logIn("an", "a local password"))
	s.report(s.Sync(s.ctx, admin.SyncRequest{Adopt: []string{"An" + at}}))
	s.refused(s.logIn("an", "a local password"), store.ErrDenied, "wrong password")
	s.must(s.logIn("an", "an-secret"))

	server.Kill()
	s.must(s.Remove(s.ctx, "office"))
	s.must(s.logIn("an", "an-secret"))
	s.refused(s.logIn("binh", "binh-secret"), store.ErrDenied, "wrong password")
	s.must(s.local.SetPassword(s.ctx, "binh"+at, "a local password"))
	s.must(s.local.RemoveAlias(s.ctx, "a"+at, false))
	if s.account("an").ID != id || s.WithholdSCRAM() {
		t.Error("the account is another, or SCRAM is not offered again")
	}
}

func TestAskingAboutAUser(t *testing.T) {
	server := slapdtest.Start(t, user("an", "displayName: Lê Văn An", "mailLocalAddress: a"+at, "mailQuota: 1G"), user("binh", "pwdAccountLockedTime: 000001010000Z"), slapdtest.Group("all", "an"))
	s := newSite(t)
	s.report(s.Add(s.ctx, request(server)))
	for _, c := range []struct {
		user     string
		password *string
		want     string
	}{{"Lê Văn An", nil, "ok"}, {"a" + at, new("an-secret"), "ok"}, {"an", new("wrong"), "refused"}, {"an", new(""), "refused"},
		{"binh", nil, "disabled"}, {"limited", nil, "filtered"}, {"*", nil, "not-found"}} {
		got, err := s.Test(s.ctx, admin.DirectoryTestRequest{User: c.user, Password: c.password})
		s.must(err)
		if got.Outcome != c.want || got.OK && fmt.Sprint(got.Address, got.Aliases, got.Groups, got.QuotaBytes) != "an@office.test[a@office.test] [all@office.test] 1073741824" {
			t.Errorf("%s: %+v", c.user, got)
		}
	}
}
