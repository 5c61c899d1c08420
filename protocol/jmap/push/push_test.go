package push

import (
	"bytes"
	"context"
	"crypto/ecdh"
	"crypto/ecdsa"
	"crypto/elliptic"
	"encoding/base64"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/jmapd"
	"github.com/quorumail/quorumail/protocol/jmap/jmaptest"
	"github.com/quorumail/quorumail/store"
)

func unbase(text string) []byte {
	raw, _ := base64.RawURLEncoding.DecodeString(text)
	return raw
}

var exampleKeys = deviceKeys{"BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4", "BTBZMqHH6r4Tts7J_aSIgg"}

// RFC 8291 §5.
func TestEncryptionGivesTheExample(t *testing.T) {
	own, err := ecdh.P256().NewPrivateKey(unbase("yfWPiYE-n46HLnH0KqZOF1fJJU3MYrct3AELtAQ-oRw"))
	if err != nil {
		t.Fatal(err)
	}
	want := unbase("DGv6ra1nlYgDCS1FRnbzlwAAEABBBP4z9KsN6nGRTbVYI_c7VJSPQTBtkgcy27mlmlMoZIIgDll6e3vCYLocInmYWAmS6TlzAC8wEqKK6PBru3jl7A_yl95bQpu6cVPT" +
		"pK4Mqgkf1CXztLVBSt2Ks3oZwbuwXPXLWyouBWLVWGNWQexSgSxsj_Qulcy4a-fN")
	if got, err := exampleKeys.encryptWith(own, want[:16], []byte("When I grow up, I want to be a watermelon")); !bytes.Equal(got, want) {
		t.Errorf("%x (%v)", got, err)
	}
}

// site is a server, and in the place of the network a push service that answers with status.
type site struct {
	*jmaptest.Client
	t                *testing.T
	rig              *jmaptest.Rig
	pusher           *Pusher
	posts            chan *http.Request
	status, days     atomic.Int32
	retryAfter       atomic.Int32 // seconds
	follows, revoked atomic.Bool
}

const user = "an@example.test"

func newSite(t *testing.T) *site {
	s := &site{t: t, rig: jmaptest.New(t), posts: make(chan *http.Request, 1000)}
	s.status.Store(http.StatusCreated)
	p := New(Config{Store: s.rig.Store, Transport: s, Contact: "postmaster@example.test", Pause: 2 * time.Millisecond,
		Secret: func() ([]byte, error) { return bytes.Repeat([]byte{0xff}, 32), nil }, Leads: func() bool { return !s.follows.Load() },
		Revoked: func(store.AccountID, string) bool { return s.revoked.Load() }, Now: func() time.Time { return time.Now().AddDate(0, 0, int(s.days.Load())) }})
	counts := jmapd.Module{Capability: jmap.Mail, States: func(_ context.Context, c *jmapd.Call) (map[string]string, error) {
		usage, err := c.View().Usage(c.Account)
		return map[string]string{"Email": fmt.Sprint(usage.GetMessages()), "Mailbox": fmt.Sprint(usage.GetBytes())}, err
	}}
	s.pusher = p
	s.Client = s.rig.Serve(append(p.Modules(), counts)...).Client(user)
	var running sync.WaitGroup
	running.Go(func() { _ = p.Run(t.Context(), s.rig.Server) })
	t.Cleanup(running.Wait)
	return s
}

func (s *site) RoundTrip(req *http.Request) (*http.Response, error) {
	res := &http.Response{StatusCode: int(s.status.Load()), Body: http.NoBody, Header: http.Header{"Retry-After": {fmt.Sprint(s.retryAfter.Load())}}}
	req.Response = res
	s.posts <- req
	return res, nil
}

// next is the next message that the service has taken.
func (s *site) next() jmaptest.Value {
	for {
		if req := <-s.posts; req.Response.StatusCode == http.StatusCreated {
			raw, _ := io.ReadAll(req.Body)
			return jmaptest.Parse(s.t, raw)
		}
	}
}

func (s *site) create(more string) jmaptest.Value {
	return s.Call("PushSubscription/set", `{"create": {"s": {"deviceClientId": "phone", "url": "https://push.example.test/1", "types": ["Email"]`+more+`}}}`)
}

func (s *site) subscribe() string {
	id := s.create("").Text("created/s/id")
	code := s.next().Is("@type", `"PushVerification"`).Is("pushSubscriptionId", "$1", id).Text("verificationCode")
	s.Call("PushSubscription/set", `{"update": {$1: {"verificationCode": "guessed"}}}`, id).Is("notUpdated/"+id+"/properties", `["verificationCode"]`)
	s.Call("PushSubscription/set", `{"update": {$1: {"verificationCode": $2}}}`, id, code).Is("updated", `{$1: null}`, id)
	return id
}

func (s *site) expectNews(messages int) {
	s.t.Helper()
	s.next().Is("", `{"@type": "StateChange", "changed": {$1: {"Email": $2}}}`, s.AccountID, fmt.Sprint(messages))
}

func TestVerifiedDeviceMissesNoNews(t *testing.T) {
	s := newSite(t)
	s.create("") // never verified, so nothing more goes there
	s.next()
	s.follows.Store(true)
	s.subscribe()
	s.rig.Deliver(user, "Subject: while another node led\r\n\r\n")
	s.follows.Store(false)
	s.expectNews(1)
	s.status.Store(http.StatusTooManyRequests)
	s.rig.Deliver(user, "Subject: while the service was busy\r\n\r\n")
	<-s.posts
	s.status.Store(http.StatusCreated)
	s.expectNews(2)
}

func TestSubscriptionEnds(t *testing.T) {
	for name, end := range map[string]func(*site){"expired": func(s *site) { s.days.Store(31) }, "revoked": func(s *site) { s.revoked.Store(true) },
		"gone": func(s *site) { s.status.Store(http.StatusGone) }} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t)
			s.subscribe()
			s.expectNews(0)
			end(s)
			s.rig.Deliver(user, "Subject: after the end\r\n\r\n")
			for len(s.Call("PushSubscription/get", `{}`).At("list").Items()) > 0 {
				task.Sleep(t.Context(), time.Millisecond)
			}
			if name != "gone" && len(s.posts) > 0 {
				t.Error("the device was sent more")
			}
		})
	}
}

// RFC 8620 §7.2.1.
func TestSubscriptionIsItsLoginsAlone(t *testing.T) {
	s := newSite(t)
	created := s.create(`, "expires": "2999-01-01T00:00:00Z"`).At("created/s")
	id := created.Text("id")
	s.Call("PushSubscription/get", `{}`).Is("", `{"list": [{"id": $1, "deviceClientId": "phone", "verificationCode": null, "expires": $2, "types": ["Email"]}],
		"notFound": []}`, id, created.Text("expires"))
	s.Fails("forbidden", "PushSubscription/get", `{"properties": ["url"]}`)
	s.Call("PushSubscription/get", `{"properties": ["code", "credential"]}`).Is("list", `[{"id": $1}]`, id)
	(&http.Request{Header: s.Header}).SetBasicAuth(user, "another password")
	s.Call("PushSubscription/get", `{}`).Is("list", `[]`)
	s.Call("PushSubscription/set", `{"destroy": [$1]}`, id).Is("notDestroyed/"+id+"/type", `"notFound"`)
}

func TestBadSubscriptionsAreRefused(t *testing.T) {
	s := newSite(t)
	for name, value := range map[string]string{"url": `"http://push.example.test"`, "keys": `{"p256dh": "AAAA", "auth": "AAAA"}`, "types": `"Email"`,
		"expires": `"2001-01-01T00:00:00Z"`, "verificationCode": `"x"`, "deviceClientId": "null", "code": `"mine"`} {
		s.create(fmt.Sprintf(", %q: %s", name, value)).Is("notCreated/s/properties", "[$1]", name)
	}
	s.create(`, "code": "mine", "types": 1, "expires": "never", "url": "ftp://x", "deviceClientId": ""`).
		Is("notCreated/s/properties", `["code", "types", "expires", "deviceClientId", "url"]`)
	s.status.Store(http.StatusFound)
	s.create("").Is("notCreated/s/properties", `["url"]`)
	for s.create("").Text("notCreated/s/type") != "rateLimit" {
		if len(s.posts) > 50 {
			t.Fatal("there is no end to requests that a user can cause")
		}
	}
	s.Call("PushSubscription/get", `{}`).Is("list", `[]`)
}

// RFC 9749 §4.
func TestMessagesAreSignedAndEncrypted(t *testing.T) {
	s := newSite(t)
	s.create(fmt.Sprintf(`, "keys": {"p256dh": %q, "auth": %q}`, exampleKeys.P256dh, exampleKeys.Auth))
	req := <-s.posts
	token, key, _ := strings.Cut(strings.TrimPrefix(req.Header.Get("Authorization"), "vapid t="), ", k=")
	s.Session.Is("capabilities/"+jmap.VAPID+"/applicationServerKey", "$1", key)
	public := func(*jwt.Token) (any, error) { return ecdsa.ParseUncompressedPublicKey(elliptic.P256(), unbase(key)) }
	if _, err := jwt.Parse(token, public, jwt.WithAudience("https://push.example.test"), jwt.WithExpirationRequired()); err != nil {
		t.Error(err)
	}
	if body, _ := io.ReadAll(req.Body); req.Header.Get("Content-Encoding") != "aes128gcm" || req.Header.Get("TTL") == "" || bytes.Contains(body, []byte("@type")) {
		t.Errorf("%v: %q", req.Header, body)
	}
}
