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

// authorization is the header's value (RFC 8292 §3).
func (p *Pusher) authorization(service *url.URL) (string, error) {
	s, err := p.vapid()
	if err != nil {
		return "", err
	}
	token, err := jwt.NewWithClaims(jwt.SigningMethodES256, jwt.MapClaims{"aud": "https://" + strings.TrimSuffix(service.Host, ":443"),
		"exp": p.cfg.Now().Add(12 * time.Hour).Unix(), "sub": "mailto:" + p.cfg.Contact}).SignedString(s.key)
	return "vapid t=" + token + ", k=" + s.public, err
}
