package directory

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/protocol/jmap/jmapd"
	"github.com/quorumail/quorumail/protocol/web/access"
	"github.com/quorumail/quorumail/protocol/web/selfservice"
	"github.com/quorumail/quorumail/store/storepb"
)

func TestSessionHoldsAtEveryNode(t *testing.T) {
	s := newWebSite(t)
	v := s.visitor()
	wrong := v.logIn("a wrong password").Is("type", `"denied"`)
	if nobody := v.post("/auth/login", `{"address": "nobody@example.test", "password": "a wrong password"}`); nobody.String() != wrong.String() {
		t.Errorf("the answers tell which accounts there are: %v, %v", wrong, nobody)
	}
	v.gets(401)
	v.logIn(maisPassword)
	v.gets(200)
	if c := v.cookie; c.Name != "__Host-session" || !c.Secure || !c.HttpOnly || c.SameSite != http.SameSiteLaxMode || c.Path != "/" || c.MaxAge != 0 {
		t.Errorf("cookie %v", c)
	}
	v.call("Security/get").Is("sessions/*/label", `["Edge, Windows"]`).Is("sessions/0/from", `"127.0.0.1"`)
	s.withToken(v.cookie.Value).gets(401)
	v.cookie.Value = strings.Replace(v.cookie.Value, fmt.Sprintf("_%d_", s.mai), fmt.Sprintf("_%d_", s.Account("other@example.test")), 1)
	v.gets(401)
}

func TestSessionEndsWithItsStreams(t *testing.T) {
	for name, end := range map[string]func(*visitor){
		"logout": func(v *visitor) { v.post("/auth/logout", `{}`) },
		"from another": func(v *visitor) {
			v.loggedIn().call("Session/remove", "id", v.call("Security/get").Text("thisSession"))
		},
		"all others": func(v *visitor) { other := v.loggedIn(); other.call("Session/removeOthers"); other.gets(200) },
		"new password": func(v *visitor) {
			v.confirmed().call("Password/set", "password", "another password")
			v.wasTold(access.PasswordChanged, 1)
		},
		"first factor": func(v *visitor) { v.loggedIn().confirmed().addApp() },
		"reset": func(v *visitor) {
			must(v.t, v.nodes[0].keeper.ResetFactors(v.t.Context(), access.Login{Account: v.mai}))
		},
		"removal": func(v *visitor) { must(v.t, v.nodes[0].RemoveAccount(v.t.Context(), mai)) },
		"suspension, also once it is lifted": func(v *visitor) {
			for _, suspended := range []bool{true, false} {
				must(v.t, v.nodes[0].SetAccount(v.t.Context(), mai, AccountChange{Suspended: &suspended}))
				v.gets(401)
			}
		},
		"too many newer ones": func(v *visitor) {
			v.pass(time.Second)
			for range 50 {
				v.loggedIn()
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			v := newWebSite(t).loggedIn()
			awaitEnd := v.listen()
			end(v)
			v.gets(401)
			awaitEnd()
		})
	}
}

func TestRequestThatWasHeldBackEndsWithItsLogin(t *testing.T) {
	v := newWebSite(t).loggedIn()
	body, send := io.Pipe()
	r, err := http.NewRequestWithContext(t.Context(), "POST", v.nodes[0].url+"/jmap/api", body)
	must(t, err)
	r.Header = v.header.Clone()
	r.AddCookie(v.cookie)
	answered := make(chan bool)
	go func() {
		res, err := v.client.Do(r)
		if err == nil {
			res.Body.Close()
		}
		answered <- err == nil
	}()
	_, err = io.WriteString(send, strings.Repeat(" ", 3<<20)) // more than HTTP/2 takes before the handler reads
	must(t, err)
	v.post("/auth/logout", `{}`)
	io.WriteString(send, `{"using": [], "methodCalls": []}`)
	send.Close()
	if <-answered {
		t.Error("it was answered")
	}
}

func TestDownloadEndsWithItsLogin(t *testing.T) {
	v := newWebSite(t).loggedIn()
	account := jmapd.AccountID(v.mai)
	blob := v.post("/jmap/upload/"+account, "$1", strings.Repeat("a", 6<<20)).Text("blobId") // more than HTTP/2 sends before the client reads
	res := v.open("GET", "/jmap/download/"+account+"/"+blob+"/a", nil)
	v.post("/auth/logout", `{}`)
	if n, err := io.Copy(io.Discard, res.Body); err == nil {
		t.Errorf("%s with all %d bytes", res.Status, n)
	}
}

func TestSessionLastsWhileItIsUsed(t *testing.T) {
	s := newWebSite(t)
	used, left, remembered := s.loggedIn(), s.loggedIn(), s.visitor()
	remembered.post("/auth/login", `{"address": $1, "password": $2, "remember": true}`, mai, maisPassword)
	for range 3 {
		s.pass(40 * time.Minute)
		used.gets(200)
	}
	left.gets(401)
	s.pass(190 * 24 * time.Hour)
	remembered.gets(200)
	s.pass(190 * 24 * time.Hour)
	remembered.gets(401)
}

func TestProgramsGetMailButNoSelfService(t *testing.T) {
	s := newWebSite(t)
	owner := s.loggedIn().confirmed()
	for typ, with := range map[string]func(string) *visitor{"AppPassword": s.withBasic, "Token": s.withToken} {
		made := owner.call(typ+"/add", "label", "điện thoại")
		program := with(made.Text("secret"))
		program.gets(200)
		program.getsFromDAV("/dav/", 207, "")
		for method := range (selfservice.Service{}).Module().Methods {
			program.try(method).Is("type", `"forbidden"`)
		}
		program.post("/proxy/image", `{}`).Is("status", "401")
		s.visitor().logIn(made.Text("secret")).Is("type", `"denied"`)
		awaitEnd := program.listen()
		owner.call(typ+"/remove", "id", made.Text("id"))
		owner.call(typ+"/remove", "id", made.Text("id"))
		program.gets(401)
		awaitEnd()
	}
	s.wasTold(access.ProgramAdded, 2)
}

func TestWaysInNeedThePasswordAgain(t *testing.T) {
	s := newWebSite(t)
	refused := func(v *visitor) {
		for _, method := range strings.Fields(`Password/set AppPassword/add Token/add Totp/begin Totp/add Passkey/begin Passkey/add SecondFactor/remove
			RecoveryCodes/renew Forwarding/set`) {
			v.try(method).Is("type", `"passwordRequired"`)
		}
	}
	v := s.loggedIn()
	v.try("Password/confirm", "password", "a wrong password").Is("type", `"denied"`)
	refused(v)
	v.confirmed().call("Forwarding/set", "addresses", []string{"mai@elsewhere.test"}, "keepCopy", true)
	v.call("Forwarding/get").Is("addresses", `["mai@elsewhere.test"]`).Is("keepCopy", "true")
	refused(s.loggedIn())
	s.pass(11 * time.Minute)
	refused(v)
}

func TestPasswordsOverHTTPSShareOneThrottle(t *testing.T) {
	s := newWebSite(t)
	v := s.loggedIn()
	for i := range 10 {
		s.withBasic(fmt.Sprint("guess ", i)).gets(401)
	}
	s.withBasic("one more").gets(429)
	v.logIn("one more").Is("type", `"tooMany"`)
	v.try("Password/confirm", "password", "one more").Is("type", `"tooMany"`)
}

func TestNoSecretIsStored(t *testing.T) {
	v := newWebSite(t).loggedIn().confirmed()
	secrets := []string{v.cookie.Value, v.addApp(), v.call("Token/add", "label", "x").Text("secret"), v.call("RecoveryCodes/renew").Text("codes/0")}
	view := v.Store.View()
	defer view.Close()
	_, sealed, err := access.SealedTOTP(view, v.mai)
	must(t, err)
	stored := []string{string(sealed)}
	for _, kind := range []string{"web-session", "web-token", "second-factor"} {
		must(t, view.EachMemo(v.mai, kind, nil, func(key []byte, m *storepb.Memo) bool {
			stored = append(stored, string(key)+string(m.Value))
			return true
		}))
	}
	for _, secret := range secrets {
		if len(stored) != 4 || strings.Contains(fmt.Sprint(stored), secret[len(secret)-20:]) {
			t.Errorf("%s, and stored is %q", secret, stored)
		}
	}
}

// A 401 would have the page ask for a login that cannot succeed.
func TestNodeWithoutMajorityLogsNobodyInOrOut(t *testing.T) {
	v := newWebSite(t).loggedIn()
	v.CutOff()
	v.gets(503)
	v.logIn(maisPassword).Is("status", "503")
	v.post("/auth/logout", `{}`).Is("status", "503")
}

func TestStreamEndsProperlyWhenItsNodeStops(t *testing.T) {
	v := newWebSite(t).loggedIn()
	awaitEnd := v.listen()
	v.nodes[v.requests%2].stop()
	awaitEnd()
}

func TestNoLoginWhileAnOldNodeWouldIgnoreSecondFactors(t *testing.T) {
	newWebSiteAt(t, 6).visitor().logIn(maisPassword).Is("type", `"upgrading"`)
}
