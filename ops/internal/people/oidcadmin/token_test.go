package oidcadmin

import (
	"errors"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/internal/oidctest"
	"github.com/quorumail/quorumail/protocol/imap/imapd"
	"github.com/quorumail/quorumail/protocol/sasl"
	"github.com/quorumail/quorumail/store"
)

var client = netip.MustParseAddr("192.0.2.1")

var mailToken = user("1", an).With(claims{"aud": "imap", "scope": "openid mail"})

func newTokenSite(t *testing.T) *site {
	s := newSite(t)
	if sasl.TokenAuthOf[imapd.Identity](s.Directory.IMAPAuth(), true) != nil {
		t.Error("tokens are offered without an audience")
	}
	s.set(fields{"audiences": []string{"imap"}, "token_scope": "mail"})
	return s
}

func (s *site) tokenLogin(from netip.Addr, user, token string) (imapd.Identity, error) {
	return sasl.TokenAuthOf[imapd.Identity](s.Directory.IMAPAuth(), true).AuthenticateToken(s.t.Context(), from, user, token)
}

// tokenGets checks the outcome of a login. Each comes from another address, to escape the throttle.
func (s *site) tokenGets(want error, user, token string) {
	s.t.Helper()
	s.pass(time.Microsecond)
	n := s.elapsed.Load() / 1000
	id, err := s.tokenLogin(netip.AddrFrom4([4]byte{10, byte(n >> 8), byte(n), 1}), user, token)
	_, challenged := errors.AsType[*sasl.TokenError](err)
	if !errors.Is(err, want) || err == nil && id.Address != an || challenged != errors.Is(want, store.ErrDenied) {
		s.t.Errorf("logged in as %q with %v; want %v", id.Address, err, want)
	}
}

func TestAccessTokens(t *testing.T) {
	s := newTokenSite(t)
	for _, issue := range []func(claims) string{s.idp.JWT, s.idp.Opaque} {
		s.tokenGets(nil, "An@example.test", issue(mailToken))
		s.tokenGets(nil, "", issue(mailToken.With(claims{"email": nil, "aud": []string{"x", "imap"}, "scope": nil, "scp": "mail"})))
		s.tokenGets(store.ErrDenied, boss, issue(mailToken))
		s.tokenGets(store.ErrDenied, outsider, issue(mailToken.With(user("9", outsider))))
		for _, wrong := range []claims{{"aud": oidctest.ClientID}, {"aud": nil}, {"iss": "https://other.test"}, {"exp": 1}, {"scope": "openid"},
			{"scope": nil}, {"sub": "2"}, {"cnf": fields{}}} {
			s.tokenGets(store.ErrDenied, an, issue(mailToken.With(wrong)))
		}
	}
	s.tokenGets(nil, an, s.idp.Opaque(mailToken.With(claims{"aud": nil, "client_id": "imap", "token_type": "Bearer"})))
	s.tokenGets(store.ErrDenied, an, s.idp.Opaque(mailToken.With(claims{"aud": nil, "client_id": "imap"})))
	s.tokenGets(store.ErrDenied, an, s.idp.Opaque(mailToken.With(claims{"token_type": "Refresh"})))
	parts, other := strings.Split(s.idp.JWT(mailToken), "."), strings.Split(s.idp.JWT(user("2", boss)), ".")
	s.tokenGets(store.ErrDenied, an, parts[0]+"."+parts[1]+"."+other[2])
	s.tokenGets(store.ErrDenied, an, "eyJhbGciOiJub25lIn0."+parts[1]+".") // alg: none
	s.tokenGets(store.ErrDenied, an, "")
	s.call("account.set", fields{"address": an, "suspended": true})
	s.tokenGets(store.ErrDenied, an, s.idp.JWT(mailToken))
}

func TestTokenCachesAndOutage(t *testing.T) {
	s := newTokenSite(t)
	signed, opaque, foreign := s.idp.JWT(mailToken), s.idp.Opaque(mailToken), oidctest.New(t, s.now).JWT(mailToken)
	for range 3 {
		s.tokenGets(nil, an, signed)
		s.tokenGets(nil, an, opaque)
		s.tokenGets(store.ErrDenied, an, foreign)
		s.tokenGets(store.ErrDenied, an, "unknown")
	}
	if n := s.idp.Requests.Load(); n > 5 {
		t.Errorf("the provider got %d requests", n)
	}
	s.idp.Down.Store(true)
	s.pass(20 * time.Minute)
	s.tokenGets(nil, an, signed)
	s.tokenGets(store.ErrUnavailable, an, opaque)
	s.idp.RotateKey()
	s.tokenGets(store.ErrUnavailable, an, s.idp.JWT(mailToken))

	s.idp.Down.Store(false)
	s.idp.Revoke(opaque)
	s.pass(time.Minute)
	s.tokenGets(nil, an, s.idp.JWT(mailToken))
	s.tokenGets(store.ErrDenied, an, signed)
	s.tokenGets(store.ErrDenied, an, opaque)

	for i := range 50 {
		if _, err := s.tokenLogin(client, an, strings.Repeat("x", i+1)); errors.Is(err, store.ErrTooMany) {
			return
		}
	}
	t.Error("guessing tokens is not throttled")
}
