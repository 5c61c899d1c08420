package renewal

import (
	"cmp"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/x509"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/quorumail/quorumail/ops/seal"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
)

// The names under which keys are sealed.
const (
	accountSeal = "acme.account"
	keySeal     = "acme.key"
)

const (
	keyECDSA = "ecdsa"
	keyRSA   = "rsa"
	// keyNotice is how long a next key is known before a renewal takes it unasked: resolvers keep the TLSA records of before for a while.
	keyNotice = 2 * day
)

type sealedKey struct {
	Type   string    `json:"type"`
	Public []byte    `json:"public"` // SubjectPublicKeyInfo
	Sealed []byte    `json:"sealed"` // PKCS #8
	Made   time.Time `json:"made"`
}

// tlsa names the key itself, by its SHA-256 (RFC 7672 §3.1).
func (k *sealedKey) tlsa() string { return fmt.Sprintf("3 1 1 %x", sha256.Sum256(k.Public)) }

func parseKeyType(typed string) (string, error) {
	kind := strings.ToLower(strings.TrimSpace(typed))
	if kind != "" && kind != keyECDSA && kind != keyRSA {
		return "", store.Errorf(store.ErrInvalid, "unknown key type %q: choose ecdsa or rsa", typed)
	}
	return kind, nil
}

func (s *Service) newKey(sealName, kind string) (_ *sealedKey, err error) {
	var key crypto.Signer
	if kind == keyRSA {
		key, err = rsa.GenerateKey(rand.Reader, 2048)
	} else {
		key, err = ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	}
	if err != nil {
		return nil, err
	}
	private, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return nil, err
	}
	k := &sealedKey{Type: cmp.Or(kind, keyECDSA), Made: s.cfg.Now()}
	if k.Public, err = x509.MarshalPKIXPublicKey(key.Public()); err != nil {
		return nil, err
	}
	k.Sealed, err = s.cfg.Sealer.Seal(sealName, private)
	return k, err
}

func (s *Service) openKey(sealName string, k *sealedKey) (crypto.Signer, error) {
	private, err := s.cfg.Sealer.Open(sealName, k.Sealed)
	if err != nil {
		return nil, fmt.Errorf("decrypt the ACME private key: %w", err)
	}
	key, err := x509.ParsePKCS8PrivateKey(private)
	if err != nil {
		return nil, err
	}
	return key.(crypto.Signer), nil // newKey makes no other
}

// keysLost tells that the cluster was restored without the key that opens these.
func (s *Service) keysLost(r *record) bool {
	if r.AccountKey == nil {
		return false
	}
	_, err := s.cfg.Sealer.Open(accountSeal, r.AccountKey.Sealed)
	return errors.Is(err, seal.ErrOtherKey)
}

// keyToCertify is the key for a certificate that is asked for now.
func (r *record) keyToCertify(now time.Time) *sealedKey {
	if r.NextKey != nil && (r.Forced || r.exposed() || r.leaf == nil || now.Sub(r.NextKey.Made) >= keyNotice) {
		return r.NextKey
	}
	return r.Key
}

// tooNew tells that an order would bring a key that is not shown yet, and was made less than notice ago.
func (r *record) tooNew(now time.Time, notice time.Duration) bool {
	k := r.keyToCertify(now)
	return (r.leaf == nil || k != r.Key) && now.Sub(k.Made).Abs() < notice
}

// Sealed names the secrets of a state, if it has any. All are sealed under the same key.
func Sealed(v *state.View) ([]seal.Secret, error) {
	r, err := readRecord(v)
	if err != nil || r.AccountKey == nil {
		return nil, err
	}
	return []seal.Secret{{What: "the ACME certificate and account", Name: accountSeal, Sealed: r.AccountKey.Sealed}}, nil
}
