package webhook

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/internal/tlspin"
	"github.com/quorumail/quorumail/ops/admin"
)

// The vector is that of the Standard Webhooks reference libraries.
func TestSignatureVector(t *testing.T) {
	secret := must(parseSecret("whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw\r\n"))
	got := sign([][]byte{secret}, "msg_p5jXN8AQM9LWM0D4loKWxJek", "1614265330", []byte(`{"test": 2432232314}`))
	if want := "v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE="; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func (r *rig) wantSignedBy(d time.Duration, texts ...string) {
	r.t.Helper()
	var secrets [][]byte
	for _, text := range texts {
		secrets = append(secrets, must(parseSecret(text)))
	}
	e := r.wantRequests(d, 1)[0]
	if want := sign(secrets, e.ID, fmt.Sprint(r.Now().Unix()), e.body); e.header.Get("webhook-signature") != want {
		r.t.Errorf("header %v, want the signature %s", e.header, want)
	}
}

func TestRotationOverlaps(t *testing.T) {
	r := newRig(t)
	old := r.subscribe(admin.MailWebhookRequest{}).Secret
	current := must(r.rotate(t.Context(), admin.MailWebhookRotation{Name: "app"})).Secret
	r.receive("m", 1)
	r.wantSignedBy(23*time.Hour, current, old)
	r.receive("n", 1)
	r.wantSignedBy(time.Hour, current)
	must(r.rotate(t.Context(), admin.MailWebhookRotation{Name: "app", Secret: old, Overlap: "0"}))
	r.receive("o", 1)
	r.wantSignedBy(0, old)
}

func TestBacklogSurvivesALostEncryptionKey(t *testing.T) {
	r := subscribed(t)
	r.receive("m", 1)
	r.replaceKey()
	r.wantRequests(0, 0)
	r.wantLastError("cannot decrypt the URL")
	must(r.set(t.Context(), admin.MailWebhookRequest{Name: "app", URL: &r.app.URL}))
	r.wantSignedBy(0, must(r.rotate(t.Context(), admin.MailWebhookRotation{Name: "app"})).Secret)
}

// wantLastError also checks that no credential is shown, logged or stored in the clear.
func (r *rig) wantLastError(want string) {
	r.t.Helper()
	s := r.status()
	if !strings.Contains(s.LastError, want) || s.Backlog != 1 {
		r.t.Errorf("status %+v, want the error %q", s, want)
	}
	if all := fmt.Sprint(s, r.log.String(), must(r.webhooks())); strings.Contains(all, "hidden") || strings.Contains(all, secretPrefix) {
		r.t.Errorf("a credential is visible: %s", all)
	}
}

func TestRedirectsAreNotFollowed(t *testing.T) {
	for location, want := range map[string]string{"/hidden/": "redirects are not followed", "/hidden%": "invalid HTTP response"} {
		r := subscribed(t)
		r.answer(http.StatusTemporaryRedirect, "Location", location)
		r.receive("m", 1)
		r.wantRequests(0, 1)
		r.wantLastError(want)
	}
}

func TestGuardAppliesToEachConnection(t *testing.T) {
	r := subscribed(t)
	r.receive("m", 1)
	if got := r.wantRequests(0, 1)[0].header.Get("Authorization"); got != "Basic dXNlcjpoaWRkZW4=" {
		t.Errorf("Authorization: %s", got)
	}
	r.allow()
	r.receive("n", 1)
	r.wantRequests(0, 0)
	r.wantLastError("webhook.private_servers")
}

// The dialer and the resolver are fakes, so this opens no connection even if the guard is broken.
func TestLinkLocalAddressesAreRefusedEvenIfListed(t *testing.T) {
	for _, text := range []string{"169.254.7.7", "::ffff:169.254.7.7", "fe80::7", "fe80::7%test0"} {
		t.Run(text, func(t *testing.T) {
			r, address := subscribed(t), netip.MustParseAddr(text)
			r.Dialer.Dial = func(_ context.Context, _, to string) (net.Conn, error) {
				t.Errorf("the guard allowed %s", to)
				return nil, errors.ErrUnsupported
			}
			r.Dialer.Lookup = func(context.Context, string, string) ([]netip.Addr, error) { return []netip.Addr{address}, nil }
			r.allow(netip.AddrPortFrom(address.Unmap(), r.allowed[0].Port()), netip.AddrPortFrom(address.Unmap(), 80))
			r.receive("m", 1)
			r.wantRequests(0, 0)
			r.wantLastError("link-local")
			_, err := r.add(t.Context(), admin.MailWebhookRequest{Name: "new", URL: ptr("http://app.test/")})
			if !strings.Contains(fmt.Sprint(err), "link-local") {
				t.Errorf("add returned %v", err)
			}
		})
	}
}

func TestCertificateIsVerifiedOrPinned(t *testing.T) {
	r := newRig(t)
	r.serve(httptest.NewTLSServer)
	r.subscribe(admin.MailWebhookRequest{})
	r.receive("m", 1)
	r.wantRequests(0, 0)
	pin := tlspin.Of(r.app.Certificate()).String()
	r.wantLastError(pin)
	must(r.set(t.Context(), admin.MailWebhookRequest{Name: "app", Fingerprint: &pin}))
	r.wantRequests(0, 1)
}

func TestInvalidSettingsChangeNothing(t *testing.T) {
	r := subscribed(t)
	r.allow()
	before := r.state.Position().Index
	for want, req := range map[string]admin.MailWebhookRequest{
		"must look like":          {URL: ptr("ftp://app.test/hidden")},
		"port must be":            {URL: ptr("http://app.test:70000/hidden")},
		"webhook.private_servers": {URL: ptr(r.app.URL + "/hidden")},
		"unknown event":           {Events: &[]string{"opened"}},
		"at least one":            {Events: &[]string{}},
		"not hosted":              {Domains: &[]string{"far.test"}},
		"no account":              {Accounts: &[]string{"nobody@a.test"}},
		"backlog limit":           {MaxBacklog: ptr[uint64](0)},
		"needs an https URL":      {Fingerprint: ptr(strings.Repeat("ab", 32))},
	} {
		req.Name = "app"
		_, err := r.set(t.Context(), req)
		if text := fmt.Sprint(err); !strings.Contains(text, want) || strings.Contains(text, "hidden") {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	if r.state.Position().Index != before {
		t.Error("an invalid request was proposed")
	}
}
