package renewal

import (
	"bytes"
	"context"
	"crypto/x509"
	"time"

	"github.com/mholt/acmez/v3/acme"

	"github.com/quorumail/quorumail/ops/admin"
)

// stolen is a certificate whose key others may have. It is revoked once it is shown no more.
type stolen struct {
	Certificate []byte           `json:"certificate"` // DER
	Key         *sealedKey       `json:"key"`
	Server      admin.ACMEServer `json:"server"`

	Failures  int       `json:"failures,omitempty"` // with the try under way
	Error     string    `json:"error,omitempty"`
	NotBefore time.Time `json:"not_before,omitzero"`

	leaf *x509.Certificate // of Certificate
}

// exposed tells that the nodes still show a key that is stolen.
func (r *record) exposed() bool {
	return r.Stolen != nil && r.leaf != nil && bytes.Equal(r.Stolen.Key.Public, r.Key.Public)
}

// giveUpKey has the certificate replaced now, and revoked then. The caller makes the next key.
func (r *record) giveUpKey() error {
	switch {
	case r.leaf == nil:
		return invalid("there is no ACME certificate to revoke")
	case r.Stolen != nil && !r.exposed():
		return invalid("the previous certificate has not been revoked yet (see: quorumail certificate); to change the key now, run new-key without --revoke, then renew")
	}
	r.Stolen = &stolen{Certificate: r.leaf.Raw, Key: r.Key, Server: r.Server, leaf: r.leaf}
	r.hurry()
	return nil
}

// revoke tries once, and gives up when the certificate has run out.
func (s *Service) revoke(ctx context.Context, r *record) error {
	old := r.Stolen
	old.Failures++
	old.NotBefore = s.cfg.Now().Add(doubled(firstOrderPause, longestOrderPause, old.Failures))
	if err := s.save(ctx, r); err != nil {
		return err
	}
	c := s.newClient(old.Server)
	defer c.close()
	key, err := s.openKey(keySeal, old.Key)
	if err == nil {
		// Signed with the certificate's own key (RFC 8555 §7.6), the request proves the theft. Only then does Let's Encrypt block the key, and revoke the
		// earlier certificates for it, too.
		err = c.RevokeCertificate(ctx, acme.Account{}, old.leaf, key, acme.ReasonKeyCompromise)
	}
	switch p, _ := problemOf(err); {
	case interrupted(ctx, err):
		return err
	case err == nil || p.Type == acme.ProblemTypeAlreadyRevoked || s.cfg.Now().After(old.leaf.NotAfter):
		r.Stolen = nil
		s.cfg.Logger.Info("the previous certificate was revoked or has expired", "serial", old.leaf.SerialNumber.Text(16))
	default:
		old.Error, old.NotBefore = oneLine(explain(err)), later(old.NotBefore, c.limitedUntil(s.cfg.Now()))
		s.cfg.Logger.Warn("failed to revoke the previous certificate", "err", old.Error, "next_try", old.NotBefore)
	}
	return s.save(ctx, r)
}
