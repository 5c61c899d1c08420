package dkim

import (
	"context"
	"crypto"
	"crypto/ed25519"
	"crypto/rsa"
	"crypto/x509"
	"errors"
)

// Resolver asks the DNS.
type Resolver interface {
	// Texts lists the texts (TXT) of a name; none, without an error, when it has none or does not exist. An error is one that may pass.
	Texts(ctx context.Context, name string) ([]string, error)
}

// maxRecordBytes bounds the size of a key, and so what one signature can cost. It has room for 8192 bits; RFC 8301 §3.2 asks for 4096.
const maxRecordBytes = 1600

var errNoAnswer = errors.New("DNS lookup failed")

// keyRecord fetches the signer's key (RFC 6376 §6.1.2). Other texts may stand beside it.
func (s *signature) keyRecord(ctx context.Context, r Resolver) (tags, error) {
	texts, err := r.Texts(ctx, s.selector+"._domainkey."+s.domain)
	if err != nil {
		return nil, errNoAnswer
	}
	if len(texts) == 0 {
		return nil, errors.New("no key is published")
	}
	for _, text := range texts {
		if record := parseKeyTags(text); record.has("p") && record.allows("v", "dkim1") {
			if len(text) > maxRecordBytes {
				break
			}
			return record, nil
		}
	}
	return nil, errBadKey
}

// verifyDigest checks a signature with its signer's key (RFC 6376 §3.6.1).
func (s *signature) verifyDigest(ctx context.Context, r Resolver, digest []byte) error {
	record, err := s.keyRecord(ctx, r)
	if err != nil {
		return err
	}
	if !record.has("k") {
		record["k"] = string(RSA)
	}
	switch {
	case record["p"] == "":
		return errors.New("the key is revoked")
	case !record.allows("k", string(s.algorithm)), !record.allows("h", "sha256"), !record.allows("s", "email") && !record.allows("s", "*"):
		return errors.New("the key does not allow this type of signature")
	case s.algorithm == Ed25519:
		return verifyEd25519(record.binary("p"), digest, s.value)
	}
	return verifyRSA(record.binary("p"), digest, s.value)
}

var errBadKey = errors.New("the key is malformed, too short or too long")

func verifyEd25519(key, digest, value []byte) error {
	if len(key) != ed25519.PublicKeySize {
		return errBadKey
	}
	if !ed25519.Verify(key, digest, value) {
		return errChanged
	}
	return nil
}

func verifyRSA(der, digest, value []byte) error {
	parsed, err := x509.ParsePKIXPublicKey(der)
	if err != nil { // the RFC's text names this form, and its example has the other
		parsed, err = x509.ParsePKCS1PublicKey(der)
	}
	key, ok := parsed.(*rsa.PublicKey)
	if err != nil || !ok || key.N.BitLen() < minRSABits {
		return errBadKey
	}
	if rsa.VerifyPKCS1v15(key, crypto.SHA256, digest, value) != nil {
		return errChanged
	}
	return nil
}
