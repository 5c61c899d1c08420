package push

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"encoding/base64"
	"net/url"
	"strings"
	"time"

	"github.com/golang-jwt/jwt/v5"
)

// signer proves to push services who sends (RFC 8292).
type signer struct {
	key    *ecdsa.PrivateKey
	public string
}

func (p *Pusher) vapid() (*signer, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.signer != nil {
		return p.signer, nil
	}
	secret, err := p.cfg.Secret()
	if err != nil {
		return nil, err
	}
	secret[0] &= 0x7f // below the order of the curve
	key, err := ecdsa.ParseRawPrivateKey(elliptic.P256(), secret)
	if err != nil {
		return nil, err
	}
	public, err := key.PublicKey.Bytes()
	if err == nil {
		p.signer = &signer{key, base64.RawURLEncoding.EncodeToString(public)}
	}
	return p.signer, err
}

// tokenReuse is how long a token is sent to a service. Reuse lets the service cache its check of
// the signature (RFC 8292), and Apple asks for at most one new token an hour.
const tokenReuse = time.Hour

// maxTokens bounds the cache of tokens, because users choose the services.
const maxTokens = 256

// token is the Authorization header for one service.
type token struct {
	header string
	signed time.Time
}

// authorization is the header's value (RFC 8292 §3).
func (p *Pusher) authorization(service *url.URL) (string, error) {
	s, err := p.vapid()
	if err != nil {
		return "", err
	}
	audience, now := "https://"+strings.TrimSuffix(service.Host, ":443"), p.cfg.Now()
	p.mu.Lock()
	defer p.mu.Unlock()
	if t, ok := p.tokens.Get(audience); ok && now.Sub(t.signed).Abs() < tokenReuse {
		return t.header, nil
	}
	signed, err := jwt.NewWithClaims(jwt.SigningMethodES256, jwt.MapClaims{"aud": audience,
		"exp": now.Add(12 * time.Hour).Unix(), "sub": "mailto:" + p.cfg.Contact}).SignedString(s.key)
	if err != nil {
		return "", err
	}
	t := token{"vapid t=" + signed + ", k=" + s.public, now}
	p.tokens.Add(audience, t)
	return t.header, nil
}
