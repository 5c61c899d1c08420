package nameserver

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/miekg/dns"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/nameserver/zone"
	"github.com/quorumail/quorumail/store"
)

func (s *Service) showTransferKey(ctx context.Context, r admin.ZoneName) (admin.TransferKey, error) {
	return s.shownTransferKey(s.lookUp(ctx, r.Zone))
}

func (s *Service) setTransferKey(ctx context.Context, r admin.TransferKeyRequest) (admin.TransferKey, error) {
	return s.shownTransferKey(s.changeZone(ctx, r.Zone, func(z *stored) error { return s.sealTransferKey(z, r) }))
}

func (s *Service) shownTransferKey(z *stored, err error) (admin.TransferKey, error) {
	if err != nil {
		return admin.TransferKey{}, err
	}
	if z.TransferKey == nil {
		return admin.TransferKey{}, store.Errorf(store.ErrNotFound, "zone %s has no transfer key: configure its secondaries, or generate a key with --new", plain(z.Origin))
	}
	key, err := s.openTransferKey(z)
	if err != nil {
		return admin.TransferKey{}, err
	}
	return admin.TransferKey{Name: plain(key.Name), Algorithm: plain(key.Algorithm), Secret: key.Secret}, nil
}

func (s *Service) sealTransferKey(z *stored, r admin.TransferKeyRequest) (err error) {
	key := &transferKey{Algorithm: dns.CanonicalName(cmp.Or(r.Algorithm, dns.HmacSHA256))}
	if !slices.Contains([]string{dns.HmacSHA1, dns.HmacSHA256, dns.HmacSHA384, dns.HmacSHA512}, key.Algorithm) {
		return invalid(fmt.Errorf("unknown algorithm %.40q: choose hmac-sha256, hmac-sha384, hmac-sha512 or hmac-sha1", r.Algorithm))
	}
	if key.Name, err = zone.ParseName(cmp.Or(r.Name, z.Origin)); err != nil {
		return invalid(err)
	}
	secret := make([]byte, 32)
	_, _ = rand.Read(secret) // never fails: crypto/rand ends the program instead
	if r.Secret != "" {
		if secret, err = base64.StdEncoding.DecodeString(strings.TrimSpace(r.Secret)); err != nil || len(secret) < 16 || len(secret) > 512 {
			return invalid(errors.New("the secret must be 16 to 512 bytes, encoded in base64"))
		}
	}
	key.Sealed, err = s.cfg.Sealer.Seal(z.transferSealName(), secret)
	z.TransferKey = key
	return err
}
