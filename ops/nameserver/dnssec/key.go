package dnssec

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"encoding/base64"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/miekg/dns"

	"github.com/quorumail/quorumail/ops/nameserver/zone"
)

// keyTTL is that of the DNSKEY records, in seconds.
const keyTTL = 3600

// Key is one key of a zone.
type Key struct {
	KSK    bool      `json:"ksk,omitempty"` // it signs the keys, and the parent vouches for it; else it signs the rest
	State  string    `json:"state"`
	Since  time.Time `json:"since"`
	Public string    `json:"public"`
	Sealed []byte    `json:"sealed"`
}

// The states of a key. It stands in the zone in all of them, and a KSK signs in all.
const (
	Published = "published" // resolvers are learning it
	Active    = "active"    // a ZSK signs; the parent should name a KSK
	Retired   = "retired"   // resolvers may still need it
)

// Sealer keeps secrets from whoever has only the replicated state; *seal.Sealer is one.
type Sealer interface {
	Seal(name string, secret []byte) ([]byte, error)
	Open(name string, sealed []byte) ([]byte, error)
}

// SealName is the name under which the key is sealed.
func (k Key) SealName(origin string) string { return "dnssec/" + origin + "/" + k.Public }

// DNSKEY is the key's record.
func (k Key) DNSKEY(origin string) *dns.DNSKEY {
	rr := &dns.DNSKEY{Hdr: zone.Header(origin, dns.TypeDNSKEY, keyTTL), Flags: dns.ZONE, Protocol: 3, Algorithm: dns.ECDSAP256SHA256, PublicKey: k.Public}
	if k.KSK {
		rr.Flags |= dns.SEP
	}
	return rr
}

// Tag is the number by which records name the key.
func (k Key) Tag() uint16 { return k.DNSKEY(".").KeyTag() }

// NamedBy tells whether one of the DS records is this key's, by whichever digest.
func (k Key) NamedBy(origin string, records []*dns.DS) bool {
	return slices.ContainsFunc(records, func(ds *dns.DS) bool {
		own := k.DNSKEY(origin).ToDS(ds.DigestType)
		return own != nil && own.KeyTag == ds.KeyTag && own.Algorithm == ds.Algorithm && strings.EqualFold(own.Digest, ds.Digest)
	})
}

func (r *Ring) addKey(origin string, k Key, sealer Sealer) error {
	for {
		private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
		if err != nil {
			return err
		}
		point, err := private.PublicKey.Bytes()
		if err != nil {
			return err
		}
		k.Public = base64.StdEncoding.EncodeToString(point[1:]) // RFC 6605 §4: without the byte that says "not compressed"
		// miekg/dns does not sign with the tag 0, and two keys with one tag make work for resolvers.
		if k.Tag() == 0 || slices.ContainsFunc(r.Keys, func(o Key) bool { return o.Tag() == k.Tag() }) {
			continue
		}
		secret, err := private.Bytes()
		if err != nil {
			return err
		}
		if k.Sealed, err = sealer.Seal(k.SealName(origin), secret); err != nil {
			return fmt.Errorf("encrypt a DNSSEC key of %s: %w", origin, err)
		}
		r.Keys = append(r.Keys, k)
		return nil
	}
}
