package renewal

import (
	"bytes"
	"context"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/certificate/pebbletest"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
)

var both = []string{"mail.o.test", "a.o.test"}

func TestEachChallengeIsAnsweredByAnotherNode(t *testing.T) {
	t.Parallel()
	for _, kind := range challengeTypes() {
		s := newSite(t, pebbletest.Config{})
		s.names = []Name{{"mail.own.test", true}}
		s.zone.Add("mail.own.test. A 127.0.0.1")
		if s.settle(); s.pebble.Count("/") > 0 || s.other.Certificate() != nil {
			t.Fatal("something happens while it is off")
		}
		c := s.start(kind)
		s.leaf("mail.own.test")
		if c.Working || c.Names[0].Challenge != kind || s.orders() != 1 || s.findings() != "" {
			t.Errorf("%s: %d orders: %+v", kind, s.orders(), c)
		}
		private, err := x509.MarshalPKCS8PrivateKey(s.other.Certificate().PrivateKey)
		s.ok(err)
		if kept, _ := json.Marshal(s.record()); bytes.Contains(s.record().Key.Sealed, private) || bytes.Contains(kept, []byte(base64.StdEncoding.EncodeToString(private))) {
			t.Error("the key is not sealed")
		}
	}
}

func TestNextChallengeIsTriedAndRemembered(t *testing.T) {
	t.Parallel()
	mute := httptest.NewServer(http.NotFoundHandler()) // it speaks no TLS
	defer mute.Close()
	s := newSite(t, pebbletest.Config{TLSPort: mute.Listener.Addr().(*net.TCPAddr).Port})
	if c := s.start(); c.Names[0].Challenge != "http-01" || s.findings() != "" {
		t.Errorf("%+v", c)
	}
	first, orders := s.leaf(both...), s.orders()
	s.did(s.other.Renew(t.Context(), admin.Empty{}))
	if s.settle(); s.leaf(both...).Equal(first) || s.orders() != orders+1 {
		t.Errorf("the renewal took %d orders", s.orders()-orders)
	}
}

func TestBadNamesCostNoCertificate(t *testing.T) {
	t.Parallel()
	s := newSite(t, pebbletest.Config{Blocked: []string{"inner.lan"}})
	s.names = append(s.names, Name{"inner.lan", true}, Name{"autodiscover.o.test", false})
	c := s.start()
	first := s.leaf(both...)
	if !strings.Contains(c.Names[2].Trouble, "forbidden") || !strings.Contains(c.Names[3].Trouble, "autodiscover.o.test") || c.Working || c.Error != "" {
		t.Errorf("%+v", c)
	}
	if got := s.findings(); got != "certificate.name:inner.lan certificate.names:" {
		t.Errorf("findings: %s", got)
	}
	s.names = append(s.names[:2], s.names[3])
	orders := s.orders()
	for range 24 * 4 {
		s.after(15 * time.Minute)
	}
	if n := s.orders() - orders; n < 5 || n > 10 || s.issued() != 1 {
		t.Errorf("in a day %d more orders, and %d certificates in all", n, s.issued())
	}
	s.zone.Add("autodiscover.o.test. CNAME mail.o.test.", "autodiscover.o.test. A 127.0.0.1")
	s.did(s.other.Retry(t.Context(), admin.Empty{}))
	s.settle()
	if next := s.leaf(append(both, "autodiscover.o.test")...); !bytes.Equal(next.RawSubjectPublicKeyInfo, first.RawSubjectPublicKeyInfo) || s.findings() != "" {
		t.Errorf("another key, or findings: %s", s.findings())
	}
	s.did(s.other.Retry(t.Context(), admin.Empty{}))
	if s.settle(); s.issued() != 2 {
		t.Errorf("%d certificates", s.issued())
	}
}

func TestNameIsFoundThatTheServerRefusesWithoutSayingWhich(t *testing.T) {
	t.Parallel()
	s := newSite(t, pebbletest.Config{})
	s.pebble.Intercept(pebbletest.NewOrder, func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		if strings.Contains(payload(r), `"a.o.test"`) {
			refuse(http.StatusBadRequest, "rejectedIdentifier", "no", "")(w, r, next)
			return
		}
		next.ServeHTTP(w, r)
	})
	s.start()
	s.after(time.Minute)
	if s.leaf("mail.o.test"); s.findings() != "certificate.name:a.o.test" {
		t.Errorf("findings: %s", s.findings())
	}
}

func TestRenewalWaitsForANodeThatIsDownButNotToTheEnd(t *testing.T) {
	t.Parallel()
	s := newSite(t, pebbletest.Config{})
	s.start("http-01")
	first := s.leaf(both...)
	s.zone.Remove("a.o.test")
	if s.after(58 * day); s.orders() != 1 {
		t.Errorf("%d orders before it is due", s.orders())
	}
	// Now and then Pebble takes a validation from before, as real servers do.
	if s.after(4 * day); s.issued() > 1 {
		t.Skip("Pebble has remembered the name")
	}
	if !s.leaf(both...).Equal(first) || s.findings() != "certificate.name:a.o.test" {
		t.Errorf("with 28 days left: %s", s.findings())
	}
	if s.after(14 * day); s.issued() != 2 {
		t.Errorf("with 14 days left there are %d certificates", s.issued())
	}
}

func TestServersAdviceIsFollowed(t *testing.T) {
	t.Parallel()
	s := newSite(t, pebbletest.Config{})
	s.start()
	first := s.leaf(both...)
	s.ok(s.pebble.Suggest(first, s.now.Add(100*day)))
	if c := s.after(day); c.Issued.Until.Sub(c.Issued.Renews) < 22*day {
		t.Errorf("the renewal is put off until %v", c.Issued.Renews)
	}
	s.ok(s.pebble.Suggest(first, s.now))
	if s.after(day); s.leaf(both...).Equal(first) {
		t.Error("no renewal in the server's window")
	}
}

func TestNextLeaderGoesOnWithTheOrder(t *testing.T) {
	t.Parallel()
	for _, path := range []string{pebbletest.Challenge, pebbletest.Finalize, pebbletest.Certificate} {
		s := newSite(t, pebbletest.Config{})
		s.names = s.names[:1]
		s.did(s.other.TurnOn(t.Context(), s.request()))
		ctx, die := context.WithCancel(t.Context())
		s.pebble.Intercept(path, func(_ http.ResponseWriter, r *http.Request, next http.Handler) {
			next.ServeHTTP(httptest.NewRecorder(), r)
			die()
		})
		if err := s.service().step(ctx); err == nil || s.record().leaf != nil {
			t.Fatalf("%s: the leader did not die: %v", path, err)
		}
		s.pebble.Intercept("", nil)
		s.settle()
		if s.leaf("mail.o.test"); s.orders() != 1 || s.issued() != 1 {
			t.Errorf("%s: %d orders, %d certificates", path, s.orders(), s.issued())
		}
	}
}

func TestFormerLeaderChangesNothing(t *testing.T) {
	t.Parallel()
	s := newSite(t, pebbletest.Config{})
	s.did(s.other.TurnOn(t.Context(), s.request()))
	stale := s.record()
	s.settle()
	if err := s.service().attempt(t.Context(), stale, job{Names: both}); !errors.Is(err, store.ErrConflict) || s.orders() != 1 {
		t.Errorf("%d orders: %v", s.orders(), err)
	}
}

func TestPausesOutlastLeaders(t *testing.T) {
	t.Parallel()
	s := newSite(t, pebbletest.Config{})
	s.did(s.other.TurnOn(t.Context(), s.request()))
	ctx, die := context.WithCancel(t.Context())
	s.pebble.Intercept(pebbletest.NewOrder, func(http.ResponseWriter, *http.Request, http.Handler) { die() })
	_ = s.service().step(ctx)
	s.pebble.Intercept(pebbletest.NewOrder, refuse(http.StatusForbidden, "unauthorized", "not\r\ntoday", ""))
	if s.settle(); s.orders() != 1 {
		t.Errorf("%d orders right after a crash", s.orders())
	}
	for range 60 {
		s.after(time.Minute)
	}
	if c := s.settle(); s.orders() != 6 || c.Error != "not today (unauthorized)" || c.Working || s.findings() != "certificate.order:" {
		t.Errorf("%d orders in an hour: %+v", s.orders(), c)
	}

	s.pebble.Intercept(pebbletest.NewOrder, refuse(http.StatusTooManyRequests, "rateLimited", "too many", "172800"))
	s.did(s.other.Retry(t.Context(), admin.Empty{}))
	s.settle()
	s.pebble.Intercept("", nil)
	if _, err := s.other.Renew(t.Context(), admin.Empty{}); !errors.Is(err, store.ErrUnavailable) {
		t.Errorf("renew within the server's limit: %v", err)
	}
	if s.after(47 * time.Hour); s.orders() != 7 {
		t.Errorf("%d orders within the server's limit", s.orders())
	}
	s.after(time.Hour)
	if s.leaf(both...); s.findings() != "" {
		t.Errorf("findings: %s", s.findings())
	}
}

func TestIssuedCertificateIsFetchedAfterAnOutage(t *testing.T) {
	t.Parallel()
	s := newSite(t, pebbletest.Config{})
	s.pebble.Intercept(pebbletest.Certificate, func(w http.ResponseWriter, _ *http.Request, _ http.Handler) { w.WriteHeader(http.StatusRequestTimeout) })
	if c := s.start(); c.Error == "" {
		t.Errorf("%+v", c)
	}
	s.pebble.Intercept("", nil)
	s.after(time.Minute)
	if s.leaf(both...); s.orders() != 1 {
		t.Errorf("%d orders", s.orders())
	}
}

func TestNextKeyIsKnownBeforeItIsShown(t *testing.T) {
	t.Parallel()
	s := newSite(t, pebbletest.Config{})
	s.notice = time.Minute
	if c := s.start(); !c.Working || s.orders() > 0 || len(s.other.PublicKeys()) != 1 {
		t.Errorf("before the first key is known: %d orders", s.orders())
	}
	s.after(time.Minute)
	first := s.leaf(both...).RawSubjectPublicKeyInfo
	s.did(s.other.NewKey(t.Context(), admin.ACMEKeyRequest{KeyType: "RSA"}))
	keys := s.other.PublicKeys()
	s.names = append(s.names, Name{"b.own.test", true})
	s.after(time.Hour)
	three := append(both, "b.own.test")
	if len(keys) != 2 || !bytes.Equal(keys[0], first) || !bytes.Equal(s.leaf(three...).RawSubjectPublicKeyInfo, first) {
		t.Fatalf("%d keys, or the next one is shown too early", len(keys))
	}
	s.did(s.other.Renew(t.Context(), admin.Empty{}))
	if c, leaf := s.settle(), s.leaf(three...); !bytes.Equal(leaf.RawSubjectPublicKeyInfo, keys[1]) || leaf.PublicKeyAlgorithm != x509.RSA || len(c.TLSA) != 1 {
		t.Errorf("after the renewal: %+v", c)
	}
}

func TestOffShowsTheCertificateToItsEnd(t *testing.T) {
	t.Parallel()
	s := newSite(t, pebbletest.Config{})
	s.start()
	s.did(s.other.TurnOff(t.Context(), admin.ACMEOffRequest{}))
	asked := s.pebble.Count("/")
	s.after(89 * day)
	s.leaf(both...)
	if s.after(2 * day); s.other.Certificate() != nil || s.pebble.Count("/") != asked {
		t.Error("it is shown after its end, or the server was asked")
	}
	s.after(-91 * day)
	s.did(s.other.TurnOff(t.Context(), admin.ACMEOffRequest{Discard: true}))
	if r := s.record(); s.other.Certificate() != nil || len(s.other.PublicKeys()) > 0 || r.AccountKey != nil || r.Server.Directory == "" {
		t.Errorf("after discarding: %+v", r)
	}
}

func TestRestoredWithoutTheKeyForSecrets(t *testing.T) {
	t.Parallel()
	s := newSite(t, pebbletest.Config{})
	s.start()
	s.newSecretsKey()
	if s.service().Certificate() != nil || s.findings() != "certificate.order:" {
		t.Errorf("findings: %s", s.findings())
	}
	s.start()
	s.leaf(both...)
}

func TestTurningOnSaysWhatIsWrong(t *testing.T) {
	t.Parallel()
	key := bytes.Repeat([]byte{0xfb}, 32)
	s := newSite(t, pebbletest.Config{Bindings: map[string]string{"id": base64.RawURLEncoding.EncodeToString(key)}})
	for want, change := range map[string]func(*admin.ACMERequest){
		"must agree":            func(r *admin.ACMERequest) { r.AgreeToTerms = false },
		"not an ACME directory": func(r *admin.ACMERequest) { r.Directory = "http://127.0.0.1/" },
		"cannot reach":          func(r *admin.ACMERequest) { r.Directory += "/nothing" },
		"--ca FILE":             func(r *admin.ACMERequest) { r.Roots, r.Directory = s.pebble.Issuer, r.Directory+"?new" },
		"no PEM certificate":    func(r *admin.ACMERequest) { r.Roots = "words" },
		"not an email address":  func(r *admin.ACMERequest) { r.Contact = "me" },
		"unknown challenge":     func(r *admin.ACMERequest) { r.Challenges = []string{"smtp"} },
		"unknown key type":      func(r *admin.ACMERequest) { r.KeyType = "dsa" },
		"offers [default]":      func(r *admin.ACMERequest) { r.Profile = "long" },
		"--eab-id":              func(*admin.ACMERequest) {},
		"not valid Base64":      func(r *admin.ACMERequest) { r.BindingID, r.BindingKey = "id", "a key!" },
		"failed to register":    func(r *admin.ACMERequest) { r.BindingID, r.BindingKey = "id", "AAAA" },
	} {
		r := s.request()
		change(&r)
		if _, err := s.other.TurnOn(t.Context(), r); !errors.Is(err, store.ErrInvalid) || !strings.Contains(err.Error(), want) || s.record().On {
			t.Errorf("want %q: %v", want, err)
		}
	}
	r := s.request()
	r.BindingID, r.BindingKey, r.Contact = "id", base64.StdEncoding.EncodeToString(key)+"\r\n", "a@o.test"
	s.did(s.other.TurnOn(t.Context(), r))
	account := s.settle().Account
	r.BindingID, r.BindingKey, r.Contact = "", "", "b@o.test"
	s.did(s.other.TurnOn(t.Context(), r))
	if c := s.settle(); c.Account != account || s.issued() != 1 {
		t.Errorf("turned on again: %d certificates, %+v", s.issued(), c)
	}
}

func TestNamesAddedOneByOneUseUpNoLimit(t *testing.T) {
	start := time.Now()
	r := &record{leaf: &x509.Certificate{NotBefore: start, NotAfter: start.Add(90 * day)}}
	for now := start; now.Sub(start) < week; now = r.earliest(job{}) {
		r.Issued = append(r.Issued, now)
	}
	if len(r.Issued) > 25 {
		t.Errorf("%d certificates in a week", len(r.Issued))
	}
}

func TestWorstRecordFitsIntoAMemo(t *testing.T) {
	r := &record{Names: map[string]nameState{}, Chain: strings.Repeat("c", maxChainBytes), Order: &placed{}, Server: admin.ACMEServer{Roots: strings.Repeat("r", maxRootsBytes)}}
	r.Stolen = &stolen{Certificate: make([]byte, maxChainBytes*3/4), Server: r.Server}
	for i := range maxNames {
		host := fmt.Sprintf("%0253d", i)
		r.Order.Names = append(r.Order.Names, host)
		for _, kind := range challengeTypes() {
			r.fail(host, failure{cause: strings.Repeat(`<"\`, 1000), tried: []string{kind}, more: true}, time.Now())
		}
	}
	if kept, _ := json.Marshal(r); len(kept) > state.MaxMemoBytes {
		t.Errorf("%d bytes", len(kept))
	}
}
