package directory

import (
	"bytes"
	"context"
	"crypto/tls"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pquerna/otp/totp"

	"github.com/quorumail/quorumail/ops/seal"
	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/jmapd"
	"github.com/quorumail/quorumail/protocol/jmap/jmaptest"
	"github.com/quorumail/quorumail/protocol/sieve/scripts"
	"github.com/quorumail/quorumail/protocol/web"
	"github.com/quorumail/quorumail/protocol/web/access"
	"github.com/quorumail/quorumail/protocol/web/selfservice"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
)

const (
	mai, maisPassword = "mai@example.test", "mật khẩu của Mai"
	siteName          = "mail.example.test"
)

// webSite is two HTTPS servers that have nothing in common but the replicated state, the cluster's key and a clock that stands still.
type webSite struct {
	*jmaptest.Rig
	t       *testing.T
	nodes   [2]webNode
	mai     store.AccountID
	client  *http.Client
	elapsed atomic.Int64
	told    [access.RecoveryAddressChanged + 1]atomic.Int32

	recovery recoveryRig
}

type webNode struct {
	*Directory
	keeper *access.Keeper
	url    string
	stop   func()
}

func newWebSite(t *testing.T) *webSite { return newWebSiteAt(t, state.CommandVersion) }

func newWebSiteAt(t *testing.T, version uint32) *webSite {
	lender := httptest.NewUnstartedServer(nil) // of a certificate, and a client that trusts it
	lender.EnableHTTP2 = true
	lender.StartTLS()
	s := &webSite{Rig: jmaptest.NewAt(t, "", version), t: t, client: lender.Client()}
	cheapPasswords(t, s.Store)
	key, err := seal.ParseKey(seal.RandomKey())
	must(t, err)
	for i := range s.nodes {
		s.nodes[i] = s.start(key, lender.TLS)
	}
	t.Cleanup(lender.Close)
	s.mai = s.Account(mai)
	must(t, s.nodes[0].SetPassword(t.Context(), mai, maisPassword))
	return s
}

func (s *webSite) start(key *seal.Key, tc *tls.Config) webNode {
	d, err := New(Config{Store: s.Store, Now: s.now})
	must(s.t, err)
	sealer := &seal.Sealer{}
	sealer.Use(key)
	k := access.New(access.Config{Store: s.Store, Directory: d.WebAuth(), Sealer: sealer, Now: s.now, TicketKey: func() ([]byte, error) { return key.Content(), nil },
		Passwords: d.LoginPasswords(), Recovery: s.recoveryConfig(),
		IdleTime: func(remembered bool) time.Duration {
			return map[bool]time.Duration{false: time.Hour, true: 200 * 24 * time.Hour}[remembered]
		},
		Tell: func(_ context.Context, _ access.Login, e access.Event) { s.told[e].Add(1) }})
	service := selfservice.Service{Access: k, Passwords: d.SelfService(), Scripts: scripts.New(scripts.Config{Store: s.Store}), MinPasswordLength: func() int { return 10 }}
	api, err := jmapd.New(jmapd.Config{Store: s.Store, Modules: []jmapd.Module{service.Module()}})
	must(s.t, err)
	server := web.New(web.Config{TLS: tc, Page: http.NotFoundHandler(), Access: k, Serves: func() bool { return true }, MaxConnections: 100,
		PerAddress: func() int { return 100 }, Metrics: web.NewMetrics(), Logger: slog.New(slog.DiscardHandler),
		JMAP: func(w http.ResponseWriter, r *http.Request, who access.Login, remote netip.Addr) {
			api.Serve(w, r, jmapd.User{Account: who.Account, Address: who.Address, Remote: remote, Session: who.Session})
		},
		DAV: func(w http.ResponseWriter, _ *http.Request, _ access.Login) { w.WriteHeader(http.StatusMultiStatus) }, DAVLinks: http.NotFound,
		WatchMemos: func(a store.AccountID) (<-chan struct{}, func()) {
			w := s.Store.Watch(a, store.Memos)
			return w.C, w.Close
		}})
	s.Store.OnRevoked(server.EndSessions)
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must(s.t, err)
	ctx, stop := context.WithCancel(context.WithoutCancel(s.t.Context()))
	served := make(chan error)
	go func() { served <- server.Serve(ctx, l) }()
	s.t.Cleanup(func() { stop(); must(s.t, <-served) })
	return webNode{d, k, "https://" + l.Addr().String(), stop}
}

func (s *webSite) now() time.Time       { return time.Unix(1_800_000_000, s.elapsed.Load()) }
func (s *webSite) pass(d time.Duration) { s.elapsed.Add(int64(d)) }

// code is what an authenticator app shows whose clock is so far ahead.
func (s *webSite) code(secret string, ahead time.Duration) string {
	code, err := totp.GenerateCode(secret, s.now().Add(ahead))
	must(s.t, err)
	return code
}

func (s *webSite) wasTold(e access.Event, times int32) {
	s.t.Helper()
	if got := s.told[e].Load(); got != times {
		s.t.Errorf("the owner heard of event %d %d times, want %d", e, got, times)
	}
}

// visitor is a browser or a program. Each of its requests goes to another node than the one before.
type visitor struct {
	*webSite
	header   http.Header
	cookie   *http.Cookie // stays after a logout, as a thief's copy would
	requests int
}

func (s *webSite) visitor() *visitor {
	return &visitor{webSite: s, header: http.Header{"Content-Type": {"application/json"}, "User-Agent": {"Mozilla/5.0 (Windows NT 10.0) Chrome/150 Safari/537 Edg/150"}}}
}

func (s *webSite) withBasic(password string) *visitor {
	v := s.visitor()
	(&http.Request{Header: v.header}).SetBasicAuth(mai, password)
	return v
}

func (s *webSite) withToken(token string) *visitor {
	v := s.visitor()
	v.header.Set("Authorization", "bearer "+token)
	return v
}

func (s *webSite) loggedIn() *visitor {
	v := s.visitor()
	v.logIn(maisPassword).Is("address", "$1", mai)
	return v
}

func (v *visitor) open(method, path string, body []byte) *http.Response {
	v.requests++
	r, err := http.NewRequestWithContext(v.t.Context(), method, v.nodes[v.requests%2].url+path, bytes.NewReader(body))
	must(v.t, err)
	r.Header, r.Host = v.header.Clone(), siteName
	if v.cookie != nil {
		r.AddCookie(v.cookie)
	}
	res, err := v.client.Do(r)
	must(v.t, err)
	v.t.Cleanup(func() { res.Body.Close() })
	if set := res.Cookies(); len(set) > 0 && set[0].Value != "" {
		v.cookie = set[0]
	}
	return res
}

func (v *visitor) post(path, body string, values ...any) jmaptest.Value {
	raw, err := io.ReadAll(v.open("POST", path, jmaptest.JSON(body, values...)).Body)
	must(v.t, err)
	return jmaptest.Parse(v.t, raw)
}

func (v *visitor) logIn(password string) jmaptest.Value {
	return v.post("/auth/login", `{"address": $1, "password": $2}`, mai, password)
}

func (v *visitor) logInByCode(code string) jmaptest.Value {
	return v.post("/auth/code", `{"ticket": $1, "code": $2}`, v.logIn(maisPassword).Text("ticket"), code)
}

// try calls a method with pairs of an argument's name and its value. An error has a "type".
func (v *visitor) try(method string, pairs ...any) jmaptest.Value {
	args := map[string]any{"accountId": jmapd.AccountID(v.mai)}
	for i := 0; i < len(pairs); i += 2 {
		args[pairs[i].(string)] = pairs[i+1]
	}
	return v.post("/jmap/api", `{"using": [$1], "methodCalls": [[$2, $3, "0"]]}`, jmap.Own, method, args).Is("status", "null").At("methodResponses/0/1")
}

func (v *visitor) call(method string, pairs ...any) jmaptest.Value {
	v.t.Helper()
	return v.try(method, pairs...).Is("type", "null")
}

func (v *visitor) confirmed() *visitor {
	v.call("Password/confirm", "password", maisPassword)
	return v
}

func (v *visitor) addApp() (secret string) {
	setup := v.call("Totp/begin")
	for range 2 { // as after an answer that was lost
		v.call("Totp/add", "ticket", setup.Text("ticket"), "code", v.code(setup.Text("secret"), 0))
	}
	return setup.Text("secret")
}

// gets checks the status with which both nodes answer.
func (v *visitor) gets(status int) {
	v.t.Helper()
	for range v.nodes {
		if got := v.open("GET", "/jmap/session", nil).StatusCode; got != status {
			v.t.Fatalf("status %d, want %d", got, status)
		}
	}
}

// listen opens an event stream, and returns what waits for its end.
func (v *visitor) listen() (awaitEnd func()) {
	res := v.open("GET", "/jmap/events?types=*&closeafter=no&ping=0", nil)
	if res.StatusCode != http.StatusOK {
		v.t.Fatalf("event stream: %s", res.Status)
	}
	return func() {
		_, err := io.Copy(io.Discard, res.Body)
		must(v.t, err)
	}
}
