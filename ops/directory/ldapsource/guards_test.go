package ldapsource

import (
	"fmt"
	"sync"
	"testing"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/directory/slapdtest"
	"github.com/quorumail/quorumail/store"
)

func TestStoredPasswordKeepsItsProtection(t *testing.T) {
	s, _ := office(t)
	for name, value := range map[string]string{"tls": "None", "ca": ""} {
		_, err := s.Set(s.ctx, admin.DirectoryRequest{Settings: map[string]string{name: value}, DryRun: true})
		s.refused(err, store.ErrInvalid, "password again")
	}
	s.report(s.Set(s.ctx, admin.DirectoryRequest{Settings: map[string]string{"tls": "starttls", "remember": "1d"}}))
}

func TestWrongPasswordsSuspendNoMailbox(t *testing.T) {
	s, server := office(t)
	app, err := s.local.AddAppPassword(s.ctx, "an"+at, "phone")
	s.must(err)
	for i := range 3 {
		s.refused(s.logIn("an", fmt.Sprint("guess", i)), store.ErrDenied, "wrong password")
	}
	s.refused(s.logIn("binh", "a slip"), store.ErrDenied, "wrong password")
	server.Replace("binh", "pwdAccountLockedTime", "20250101000000Z") // an administrator's lock
	s.syncNow()
	s.has("an binh!")
	s.must(s.logIn("an", app.Password))
	s.refused(s.logIn("an", "an-secret"), store.ErrDenied, "locked out")
}

func TestRevokedAppPasswordLocksNobodyOut(t *testing.T) {
	s, _ := office(t)
	app, err := s.local.AddAppPassword(s.ctx, "an"+at, "phone")
	s.must(err)
	s.must(s.local.RemoveAppPassword(s.ctx, "an"+at, app.ID))
	for range 4 {
		s.refused(s.logIn("an", app.Password), store.ErrDenied, "wrong password")
	}
	s.must(s.logIn("an", "an-secret"))
}

func TestConnectionsAtOnceAreOneTry(t *testing.T) {
	s, server := office(t)
	server.Replace("an", "userPassword", "the new one")
	for _, password := range []string{"an-secret", "the new one"} {
		var wg sync.WaitGroup
		for range 5 {
			wg.Go(func() {
				if err := s.logIn("an", password); (err == nil) != (password == "the new one") {
					t.Errorf("%s: %v", password, err)
				}
			})
		}
		wg.Wait()
	}
	if s.revoked != 1 {
		t.Errorf("sessions were ended %d times", s.revoked)
	}
}

func TestLaggingServerDoesNotUndoANewPassword(t *testing.T) {
	an := user("an", "pwdChangedTime: 20200101000000Z")
	first, lagging := slapdtest.Start(t, an), slapdtest.Start(t, an)
	s := newSite(t)
	s.report(s.Add(s.ctx, request(first, "url", first.URL+","+lagging.URL, "ca", first.CA+lagging.CA)))
	first.Replace("an", "userPassword", "the new one")
	s.must(s.logIn("an", "the new one"))
	first.Kill()
	s.restart()
	s.refused(s.logIn("an", "an-secret"), store.ErrUnavailable, "has not replicated")
	s.must(s.logIn("an", "the new one"))

	s.now = s.now.Add(2 * maxLag) // so the directory was restored from a backup
	s.must(s.logIn("an", "an-secret"))
	s.restart()
	s.must(s.logIn("an", "an-secret"))
	s.refused(s.logIn("an", "the new one"), store.ErrDenied, "wrong password")
}

func TestUsersAreDisabledWhileGroupsCannotBeRead(t *testing.T) {
	server := slapdtest.Start(t, user("an"), user("binh"), slapdtest.Group("all", "an"))
	s := newSite(t)
	s.report(s.Add(s.ctx, request(server, "group-base-dn", slapdtest.DN("all"))))
	server.Change("all", "changetype: delete")
	server.Replace("binh", "pwdAccountLockedTime", "000001010000Z")
	_, err := s.Sync(s.ctx, admin.SyncRequest{Force: true})
	s.refused(err, store.ErrUnavailable, "entry does not exist")
	s.has("all=an an binh!")
}

func TestNewMainAddressGetsMailWhileRenamesAreHeld(t *testing.T) {
	s := newSite(t)
	s.take("1:an 2:binh 3:chi")
	s.take("1:anh 2:x 3:x …")
	s.has("an anh>an binh chi")
	s.take("1:anh 2:binh 3:chi")
	s.has("anh binh chi")
}
