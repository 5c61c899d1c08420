package main

import (
	"net/http"
	"testing"

	"github.com/quorumail/quorumail/ops/directory/slapdtest"
)

func TestTakeoverOfAnLDAPAccount(t *testing.T) {
	t.Parallel()
	server := slapdtest.Start(t, slapdtest.User("an", "sAMAccountName: an", "pwdLastSet: 133000000000000000"))
	s, address, settings := newGuardSite(t), "an@"+slapdtest.Domain, server.Settings()
	settings["preset"] = "ad"
	s.must("domain.add", fields{"name": slapdtest.Domain})
	s.must("directory.add", fields{"name": "office", "settings": settings, "password": slapdtest.Password})
	logsIn := func(when, password string, want bool) {
		t.Helper()
		if res, body := s.post("/auth/login", nil, fields{"address": address, "password": password}); (res.StatusCode == http.StatusOK) != want {
			t.Fatalf("%s, the login with %q gets %s %s", when, password, res.Status, body)
		}
	}
	logsIn("at first", "an-secret", true)

	// A domain controller shows a reset, and still accepts the old password.
	server.Replace("an", "pwdLastSet", "133000000000000001")
	s.must("directory.sync", nil)
	logsIn("after the reset", "an-secret", false)
	server.Replace("an", "userPassword", "the second password")
	logsIn("after the reset", "the second password", true)

	s.must("account.secure", fields{"address": address}).Is("suspended", "true").Is("directory", `"office"`).Is("ended/0/kind", `"password"`)
	s.must("directory.sync", nil)
	logsIn("after account secure", "the second password", false)
	s.must("account.secure", fields{"address": address}).Is("ended", "[]")

	server.Replace("an", "userPassword", "the third password")
	server.Replace("an", "pwdLastSet", "133000000000000002")
	s.must("account.set", fields{"address": address, "suspended": false})
	logsIn("after the clean-up", "the third password", true)
}
