package directory

import (
	"context"
	"errors"
	"net/http"
	"regexp"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/jmap/jmaptest"
	"github.com/quorumail/quorumail/protocol/web/access"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
)

const personal, chosenPassword = "mai@elsewhere.test", "mật khẩu tự chọn"

// recoveryRig has the settings of password recovery, and the mail that it has sent.
type recoveryRig struct {
	off, administrator atomic.Bool
	mail               chan string
}

func (s *webSite) recoveryConfig() *access.Recovery {
	if s.recovery.mail == nil {
		s.recovery.mail = make(chan string, 100)
	}
	return &access.Recovery{Enabled: func() bool { return !s.recovery.off.Load() }, WebmailURL: func() string { return "https://configured.test" },
		IsAdministrator: func(*state.View, store.AccountID) (bool, error) { return s.recovery.administrator.Load(), nil },
		Failed:          func(_ string, err error) { s.recovery.mail <- err.Error() },
		Send: func(ctx context.Context, to state.Recipient, _, body i18n.Message, with record.Change) error {
			_, err := record.Commit(ctx, s.Store, with)
			if err == nil {
				s.recovery.mail <- to.Address + "\n" + body.Text
			}
			return err
		}}
}

func (s *webSite) mailed(pattern string) string {
	s.t.Helper()
	mail := <-s.recovery.mail
	found := regexp.MustCompile(`(?s)^` + personal + `\n.*` + pattern).FindStringSubmatch(mail)
	if found == nil {
		s.t.Fatalf("unexpected mail: %s", mail)
	}
	return found[1]
}

// newRecoverableSite returns a session of an account that has a verified recovery address.
func newRecoverableSite(t *testing.T) *visitor {
	s := newWebSite(t)
	var senders sync.WaitGroup
	t.Cleanup(senders.Wait)
	for _, n := range s.nodes {
		senders.Go(func() { _ = n.keeper.SendResetLinks(t.Context()) })
	}
	v := s.loggedIn().confirmed()
	v.call("RecoveryAddress/begin", "address", personal)
	v.call("RecoveryAddress/verify", "code", s.mailed(`(\d{8})`))
	return v
}

func (s *webSite) requestReset(address string) jmaptest.Value {
	return s.visitor().post("/auth/reset/request", `{"address": $1}`, address)
}

func (s *webSite) resetLink() string {
	s.t.Helper()
	s.requestReset(" Mai@Example.test ").Is("", `{}`)
	return s.mailed(`https://configured.test/#/reset/(\w+)`)
}

func (v *visitor) openLink(link string) jmaptest.Value {
	return v.post("/auth/reset/open", `{"code": $1}`, link)
}

func (v *visitor) choose(step jmaptest.Value, password string) jmaptest.Value {
	return v.post("/auth/password", `{"ticket": $1, "password": $2}`, step.Text("ticket"), password)
}

func (v *visitor) isTold(ended access.Ending) {
	v.t.Helper()
	v.gets(http.StatusUnauthorized)
	v.post("/auth/help", `{}`).Is("ended", "$1", ended)
}

func TestEndedSessionLearnsWhy(t *testing.T) {
	for want, end := range map[access.Ending]func(*webSite) error{
		access.EndedByExpiry:   func(s *webSite) error { s.pass(2 * time.Hour); return nil },
		access.EndedByLogout:   func(s *webSite) error { return s.nodes[0].keeper.EndSessions(t.Context(), s.mai, "") },
		access.EndedByPassword: func(s *webSite) error { return s.nodes[0].SetPassword(t.Context(), mai, chosenPassword) },
		access.EndedBySuspension: func(s *webSite) error {
			return s.nodes[0].SetAccount(t.Context(), mai, AccountChange{Suspended: new(true)})
		},
		access.EndedByMustChange: func(s *webSite) error {
			return s.nodes[0].SetAccount(t.Context(), mai, AccountChange{MustChangePassword: new(true)})
		},
	} {
		t.Run(string(want), func(t *testing.T) {
			s := newWebSite(t)
			v := s.loggedIn()
			v.post("/auth/help", `{}`).Is("ended", "null")
			must(t, end(s))
			v.isTold(want)
			v.cookie.Value += "A" // an invented cookie of the same account learns nothing
			v.isTold(access.EndedByExpiry)
		})
	}
}

func TestTemporaryPasswordOnlyLeadsToANewOne(t *testing.T) {
	s := newWebSite(t)
	app, err := s.nodes[0].AddAppPassword(t.Context(), mai, "phone")
	must(t, err)
	must(t, s.nodes[0].SetTemporaryPassword(t.Context(), mai, maisPassword))
	for range 20 { // a client that keeps trying must not lock the user out
		if _, err := s.nodes[1].Authenticate(t.Context(), Origin{Protocol: "imap"}, mai, maisPassword); !errors.Is(err, mustChangePassword) {
			t.Fatalf("IMAP login: %v", err)
		}
	}
	s.withBasic(maisPassword).gets(http.StatusUnauthorized)
	s.withBasic(app.Password).gets(http.StatusOK)

	v := s.visitor()
	step := v.logIn(maisPassword).Is("newPassword/minLength", "10")
	v.gets(http.StatusUnauthorized)
	v.choose(step, maisPassword).Is("type", `"samePassword"`)
	v.choose(step, "short").Is("type", `"invalid"`)
	v.choose(step, chosenPassword).Is("", `{"address": $1}`, mai)
	v.gets(http.StatusOK)
	s.withBasic(chosenPassword).gets(http.StatusOK)
	v.choose(step, "yet another password").Is("type", `"expired"`)
}

func TestTemporaryPasswordNeedsTheSecondFactor(t *testing.T) {
	s := newWebSite(t)
	secret := s.loggedIn().confirmed().addApp()
	must(t, s.nodes[0].SetTemporaryPassword(t.Context(), mai, maisPassword))
	v := s.visitor()
	v.choose(v.logIn(maisPassword), chosenPassword).Is("type", `"expired"`)
	step := v.logInByCode(s.code(secret, 30*time.Second))
	v.gets(http.StatusUnauthorized)
	v.choose(step, chosenPassword)
	v.gets(http.StatusOK)
}

func TestPasswordResetWaitsForTheUpgrade(t *testing.T) {
	s := newWebSiteAt(t, store.FormatPasswordReset-1)
	if err := s.nodes[0].SetTemporaryPassword(t.Context(), mai, chosenPassword); !errors.Is(err, store.ErrUnavailable) {
		t.Errorf("temporary password: %v", err)
	}
	s.loggedIn().confirmed().try("RecoveryAddress/begin", "address", personal).Is("type", `"forbidden"`)
}

func TestRecoveryAddressMustBeVerified(t *testing.T) {
	s := newWebSite(t)
	v := s.loggedIn()
	v.try("RecoveryAddress/begin", "address", personal).Is("type", `"passwordRequired"`)
	v.confirmed()
	must(t, s.nodes[0].CreateShared(t.Context(), "sales@example.test", AccountChange{Shared: new("Sales")}))
	for _, address := range []string{"", "mai", "MAI@example.test", "sales@example.test", "nobody@example.test", "a@[127.0.0.1]", "a@b.test\r\nBcc: c@d.test"} {
		v.try("RecoveryAddress/begin", "address", address).Is("type", `"invalidAddress"`)
	}
	v.call("RecoveryAddress/begin", "address", personal)
	code := s.mailed(`(\d{8})`)
	for range 5 {
		v.try("RecoveryAddress/verify", "code", "wrong").Is("type", `"denied"`)
	}
	v.try("RecoveryAddress/verify", "code", code).Is("type", `"expired"`)
	v.call("Security/get").Is("recovery", `{"available": true}`)
	for range 4 {
		v.call("RecoveryAddress/begin", "address", personal)
		code = s.mailed(`(\d{8})`)
	}
	v.try("RecoveryAddress/begin", "address", personal).Is("type", `"verificationLimit"`)
	v.call("RecoveryAddress/verify", "code", code)
	v.call("Security/get").Is("recovery/address", "$1", personal)
	s.wasTold(access.RecoveryAddressChanged, 1)
}

func TestResetLinkWorksOnce(t *testing.T) {
	old := newRecoverableSite(t)
	s := old.webSite
	s.requestReset("nobody@example.test").Is("", `{}`)
	link, other := s.resetLink(), s.resetLink()
	v := s.visitor()
	step := v.openLink(link)
	v.gets(http.StatusUnauthorized)
	v.choose(step, "short").Is("type", `"invalid"`)
	var winners atomic.Int32
	var racers sync.WaitGroup
	for i := range 4 {
		racers.Go(func() {
			_, err := s.nodes[i%2].keeper.LogInWithNewPassword(t.Context(), access.Client{}, step.Text("ticket"), chosenPassword)
			if err == nil {
				winners.Add(1)
			}
		})
	}
	if racers.Wait(); winners.Load() != 1 {
		t.Errorf("the link worked %d times", winners.Load())
	}
	s.wasTold(access.PasswordReset, 1)
	old.isTold(access.EndedByPassword)
	v.openLink(link).Is("type", `"expired"`)
	v.openLink(other).Is("type", `"expired"`)
	v.logIn(chosenPassword).Is("address", "$1", mai)
}

func TestResetLinkNeedsTheSecondFactor(t *testing.T) {
	owner := newRecoverableSite(t)
	v, link := owner.visitor(), owner.resetLink()
	before := v.openLink(link)
	secret := owner.addApp()
	v.choose(before, chosenPassword).Is("type", `"expired"`)
	step := v.openLink(link).Is("factors", `["totp"]`)
	v.choose(step, chosenPassword).Is("type", `"expired"`)
	step = v.post("/auth/code", `{"ticket": $1, "code": $2}`, step.Text("ticket"), v.code(secret, 30*time.Second))
	v.gets(http.StatusUnauthorized)
	v.choose(step, chosenPassword)
	v.gets(http.StatusOK)
}

func TestResetLinkEnds(t *testing.T) {
	for name, end := range map[string]func(*visitor){
		"expired":       func(v *visitor) { v.pass(61 * time.Minute) },
		"turned off":    func(v *visitor) { v.recovery.off.Store(true) },
		"administrator": func(v *visitor) { v.recovery.administrator.Store(true) },
		"removed":       func(v *visitor) { v.call("RecoveryAddress/remove") },
		"revoked":       func(v *visitor) { must(v.t, v.nodes[0].keeper.RevokeResetLinks(t.Context(), v.mai)) },
		"new password":  func(v *visitor) { must(v.t, v.nodes[0].SetPassword(t.Context(), mai, maisPassword)) },
		"suspended": func(v *visitor) {
			must(v.t, v.nodes[0].SetAccount(t.Context(), mai, AccountChange{Suspended: new(true)}))
		},
	} {
		t.Run(name, func(t *testing.T) {
			owner := newRecoverableSite(t)
			v, link := owner.visitor(), owner.resetLink()
			step := v.openLink(link)
			end(owner)
			v.openLink(link).Is("type", `"expired"`)
			v.choose(step, chosenPassword).Is("status", "401")
		})
	}
}

func TestResetRequestsAreLimited(t *testing.T) {
	s := newRecoverableSite(t).webSite
	for range 3 {
		s.resetLink()
	}
	for range 7 {
		s.requestReset(mai).Is("", `{}`)
	}
	s.requestReset("nobody@example.test").Is("type", `"tooMany"`)
	// The link of another account is sent after those requests, which shows that they sent nothing.
	s.pass(time.Minute)
	binh := access.Login{Account: s.Account("binh@example.test")}
	must(t, s.nodes[1].SetPassword(t.Context(), "binh@example.test", maisPassword))
	must(t, s.nodes[1].keeper.BeginRecoveryAddress(t.Context(), binh, personal))
	must(t, s.nodes[1].keeper.VerifyRecoveryAddress(t.Context(), binh, s.mailed(`(\d{8})`)))
	s.requestReset("binh@example.test").Is("", `{}`)
	s.mailed(`password of (binh@example.test)`)
}

func TestResetLinkForAnAddressAtAnAliasDomain(t *testing.T) {
	s := newRecoverableSite(t).webSite
	must(t, s.nodes[0].CreateDomain(t.Context(), "alias.test", DomainChange{AliasOf: "example.test"}))
	s.requestReset("mai@alias.test").Is("", `{}`)
	s.mailed(`password of (mai@example.test)`)
}

func TestEndedSessionStaysEndedWhenThePasswordChangeIsWaived(t *testing.T) {
	s := newWebSite(t)
	v := s.loggedIn()
	for _, required := range []bool{true, false} {
		must(t, s.nodes[0].SetAccount(t.Context(), mai, AccountChange{MustChangePassword: &required}))
		v.gets(http.StatusUnauthorized)
	}
	s.loggedIn().gets(http.StatusOK)
}
