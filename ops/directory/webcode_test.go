package directory

import (
	"errors"
	"net/netip"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quorumail/quorumail/protocol/web/access"
	"github.com/quorumail/quorumail/store"
)

func TestWithASecondFactorProgramsNeedAppPasswords(t *testing.T) {
	s := newWebSite(t)
	owner, d := s.loggedIn().confirmed(), s.nodes[0].Directory
	logsIn := func(password string, want error) {
		t.Helper()
		_, plain := d.Authenticate(t.Context(), phone, mai, password)
		if _, scram := scramLogin(t, d, mai, password); !errors.Is(plain, want) || !errors.Is(scram, want) {
			t.Fatalf("PLAIN: %v, SCRAM: %v, want %v", plain, scram, want)
		}
	}
	logsIn(maisPassword, nil) // so that it is remembered
	var revoked atomic.Uint64
	s.Store.OnRevoked(func(a store.AccountID) { revoked.Store(uint64(a)) })
	awaitEnd := s.withBasic(maisPassword).listen()
	owner.addApp()
	awaitEnd()
	if revoked.Load() != uint64(s.mai) {
		t.Error("open IMAP sessions go on")
	}
	for range 12 { // more than the throttle would let guesses pass
		logsIn(maisPassword, needsAppPassword)
	}
	s.withBasic(maisPassword).gets(401)
	logsIn(owner.call("AppPassword/add", "label", "phone").Text("secret"), nil)
	owner.call("SecondFactor/remove", "id", "totp")
	logsIn(maisPassword, nil)
	s.wasTold(access.FactorAdded, 1)
	s.wasTold(access.FactorRemoved, 1)
}

func TestCodeCountsOnceAndInItsTime(t *testing.T) {
	s := newWebSite(t)
	secret, v := s.loggedIn().confirmed().addApp(), s.visitor()
	v.logIn(maisPassword).Is("factors", `["totp"]`)
	v.logInByCode(s.code(secret, 0)).Is("type", `"denied"`) // it has turned the app on
	s.pass(5 * time.Minute)
	for _, code := range []string{"", s.code(secret, -time.Minute), s.code(secret, time.Minute)} {
		v.logInByCode(code).Is("type", `"denied"`)
	}
	v.gets(401)
	for _, ahead := range []time.Duration{-30 * time.Second, 0, 30 * time.Second} {
		code := s.code(secret, ahead)
		v.logInByCode(code[:3]+" "+code[3:]).Is("address", "$1", mai)
		v.logInByCode(code).Is("type", `"denied"`)
	}
	v.gets(200)
}

func TestCodeAtTwoNodesAtOnceLetsOneIn(t *testing.T) {
	s := newWebSite(t)
	secret := s.loggedIn().confirmed().addApp()
	for range 20 {
		s.pass(time.Minute)
		var in atomic.Int32
		var all sync.WaitGroup
		ticket := s.visitor().logIn(maisPassword).Text("ticket")
		for i := range 4 {
			all.Go(func() {
				if _, err := s.nodes[i%2].keeper.LogInByCode(t.Context(), access.Client{}, ticket, s.code(secret, 0)); err == nil {
					in.Add(1)
				}
			})
		}
		if all.Wait(); in.Load() != 1 {
			t.Fatalf("%d got in", in.Load())
		}
	}
}

func TestTicketIsForOneLogin(t *testing.T) {
	for name, spoil := range map[string]func(owner *visitor, ticket, secret string) string{
		"changed":    func(_ *visitor, ticket, _ string) string { return ticket[:len(ticket)-4] + "AAAA" },
		"old":        func(v *visitor, ticket, _ string) string { v.pass(16 * time.Minute); return ticket },
		"of a setup": func(v *visitor, _, _ string) string { return v.call("Totp/begin").Text("ticket") },
		"new password": func(v *visitor, ticket, _ string) string {
			v.call("Password/set", "password", maisPassword)
			return ticket
		},
		"used": func(v *visitor, ticket, secret string) string {
			v.post("/auth/code", `{"ticket": $1, "code": $2}`, ticket, v.code(secret, 30*time.Second)).Is("type", "null")
			return ticket
		},
	} {
		t.Run(name, func(t *testing.T) {
			v := newWebSite(t).loggedIn().confirmed()
			secret := v.addApp()
			ticket := spoil(v, v.logIn(maisPassword).Text("ticket"), secret)
			v.pass(time.Minute)
			v.post("/auth/code", `{"ticket": $1, "code": $2}`, ticket, v.code(secret, 0)).Is("type", `"expired"`)
		})
	}
}

func TestRecoveryCodeCountsOnce(t *testing.T) {
	s := newWebSite(t)
	owner, v := s.loggedIn().confirmed(), s.visitor()
	owner.try("RecoveryCodes/renew").Is("type", `"invalidArguments"`)
	owner.addApp()
	old, code := owner.call("RecoveryCodes/renew").Text("codes/0"), owner.call("RecoveryCodes/renew").Text("codes/9")
	v.logInByCode(old).Is("type", `"denied"`)
	v.logInByCode(strings.ToUpper(code))
	v.call("Security/get").Is("recoveryCodes", "9")
	v.logInByCode(code).Is("type", `"denied"`)
	s.wasTold(access.RecoveryCodeUsed, 1)
}

func TestGuessingCodesIsStopped(t *testing.T) {
	s := newWebSite(t)
	owner, v := s.loggedIn().confirmed(), s.visitor()
	secret, recovery := owner.addApp(), owner.call("RecoveryCodes/renew").Text("codes/0")
	guess := func(host int, want error) {
		t.Helper()
		k, from := s.nodes[host%2].keeper, access.Client{Remote: netip.AddrFrom4([4]byte{192, 0, 2, byte(host)})}
		step, err := k.LogIn(t.Context(), from, mai, maisPassword) // the right password must not clear the count
		must(t, err)
		if _, err := k.LogInByCode(t.Context(), from, step.Ticket, s.code(secret, 0)); !errors.Is(err, want) {
			t.Fatalf("from %v: %v, want %v", from.Remote, err, want)
		}
	}
	for host := range 3 {
		for range 10 {
			guess(host, store.ErrDenied)
		}
		guess(host, store.ErrTooMany)
	}
	s.wasTold(access.CodesGuessed, 1)
	s.pass(time.Minute) // from now on the guess is right
	guess(3, access.ErrCodesBarred)
	v.logInByCode(recovery).Is("type", "null")
	guess(3, nil)
}
