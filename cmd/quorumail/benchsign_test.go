package main

import (
	"bytes"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"fmt"
	"math/big"
	"net/mail"
	"slices"
	"strings"
	"testing"
)

const quickSelector = "quick"

// quickKey makes DKIM signatures for a load that shares its CPUs with the server. It is an RSA key
// of 2048 bits, and costs a verifier as much as any other. But it has 16 small primes,
// which makes signing many times cheaper, and the key worthless outside a test.
type quickKey struct {
	record  string // for DNS
	modulus *big.Int
	factors []quickFactor
}

// quickFactor is a prime, with its private exponent and its weight in the Chinese remainder theorem.
type quickFactor struct{ prime, exponent, weight *big.Int }

func newQuickKey(t testing.TB) *quickKey {
	const publicExponent = 65537
	k, one := &quickKey{modulus: big.NewInt(1)}, big.NewInt(1)
	for p := new(big.Int).Lsh(one, 128); len(k.factors) < 16; p = new(big.Int).Sub(p, one) {
		if d := new(big.Int).ModInverse(big.NewInt(publicExponent), new(big.Int).Sub(p, one)); d != nil && p.ProbablyPrime(0) {
			k.factors = append(k.factors, quickFactor{p, d, new(big.Int)})
			k.modulus.Mul(k.modulus, p)
		}
	}
	for _, f := range k.factors {
		others := new(big.Int).Div(k.modulus, f.prime)
		f.weight.Mul(others, new(big.Int).ModInverse(others, f.prime))
	}
	public, err := x509.MarshalPKIXPublicKey(&rsa.PublicKey{N: k.modulus, E: publicExponent})
	if err != nil {
		t.Fatal(err)
	}
	k.record = "v=DKIM1; k=rsa; p=" + base64.StdEncoding.EncodeToString(public)
	return k
}

// sign returns the DKIM-Signature field for a message of a bench.Series (RFC 6376 §3.7).
func (k *quickKey) sign(from string, header, bodySum []byte) []byte {
	const names = "from:to:subject:date:message-id:mime-version:content-type"
	parsed, _ := mail.ReadMessage(bytes.NewReader(header)) // the mix is valid
	digest := sha256.New()
	for name := range strings.SplitSeq(names, ":") {
		fmt.Fprintf(digest, "%s:%s\r\n", name, parsed.Header.Get(name))
	}
	_, domain, _ := strings.Cut(from, "@")
	tags := fmt.Sprintf("v=1; a=rsa-sha256; c=relaxed/relaxed; d=%s; s=%s; h=%s; bh=%s; b=",
		domain, quickSelector, names, base64.StdEncoding.EncodeToString(bodySum))
	fmt.Fprint(digest, "dkim-signature:", tags)
	return fmt.Appendf(nil, "DKIM-Signature: %s%s\r\n", tags, base64.StdEncoding.EncodeToString(k.signDigest(digest.Sum(nil))))
}

// signDigest implements RSASSA-PKCS1-v1_5 for SHA-256.
func (k *quickKey) signDigest(digest []byte) []byte {
	const size, digestInfo = 256, "\x30\x31\x30\x0d\x06\x09\x60\x86\x48\x01\x65\x03\x04\x02\x01\x05\x00\x04\x20"
	padded := slices.Concat([]byte{0, 1}, bytes.Repeat([]byte{0xff}, size-3-len(digestInfo)-len(digest)), []byte{0}, []byte(digestInfo), digest)
	var message, sum, part big.Int
	message.SetBytes(padded)
	for _, f := range k.factors {
		sum.Add(&sum, part.Mul(part.Exp(&message, f.exponent, f.prime), f.weight))
	}
	return sum.Mod(&sum, k.modulus).FillBytes(padded)
}
