package uploaded

import (
	"bytes"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/certificate/renewal"
	"github.com/quorumail/quorumail/protocol/textfile"
	"github.com/quorumail/quorumail/store"
)

// maxCertificates bounds the work of finding the chain.
const maxCertificates = 16

// parse finds a key, its certificate and the chain in files as CAs deliver them: in any order, in
// one file or several. It returns the chain and the key in PEM too.
func parse(files [][]byte) (c *tls.Certificate, chain, key []byte, err error) {
	certificates, key, err := sortBlocks(files)
	if err != nil {
		return nil, nil, nil, err
	}
	// After a renewal with the same key, a bundle may still have the old certificate.
	slices.SortStableFunc(certificates, func(a, b *x509.Certificate) int { return b.NotAfter.Compare(a.NotAfter) })
	for _, leaf := range certificates {
		chain = chainOf(leaf, certificates)
		if pair, err := tls.X509KeyPair(chain, key); err == nil {
			return &pair, chain, key, nil
		}
	}
	return nil, nil, nil, i18n.Errorf(store.ErrInvalid, "certificate.key-mismatch", "the private key does not belong to any of the certificates")
}

func sortBlocks(files [][]byte) (certificates []*x509.Certificate, key []byte, err error) {
	for _, block := range blocksOf(files) {
		switch {
		case block.Type == "ENCRYPTED PRIVATE KEY" || strings.Contains(block.Headers["Proc-Type"], "ENCRYPTED"):
			return nil, nil, i18n.Errorf(store.ErrInvalid, "certificate.key-encrypted", "the private key is protected by a passphrase: remove it with openssl pkey -in KEY -out plain.key")
		case strings.HasSuffix(block.Type, "PRIVATE KEY"):
			key = pem.EncodeToMemory(block)
		case block.Type == "CERTIFICATE":
			c, err := x509.ParseCertificate(block.Bytes)
			if err != nil {
				return nil, nil, i18n.Errorf(store.ErrInvalid, "certificate.damaged", "a certificate cannot be read: %v", err)
			}
			certificates = append(certificates, c)
		}
	}
	switch {
	case len(certificates) == 0 || len(certificates) > maxCertificates:
		err = i18n.Errorf(store.ErrInvalid, "certificate.none-given", "give between 1 and %d certificates in PEM or DER format; convert a .pfx or .p12 file with openssl pkcs12 -in FILE -nodes -out all.pem", maxCertificates)
	case key == nil:
		err = i18n.Errorf(store.ErrInvalid, "certificate.no-key", "the private key is missing: add the file that contains PRIVATE KEY")
	}
	return certificates, key, err
}

func blocksOf(files [][]byte) (blocks []*pem.Block) {
	for _, file := range files {
		if _, err := x509.ParseCertificate(file); err == nil {
			blocks = append(blocks, &pem.Block{Type: "CERTIFICATE", Bytes: file})
			continue
		}
		if text, err := textfile.Decode(file); err == nil { // otherwise it may still have PEM blocks
			file = text
		}
		// Files that were joined without a final line break.
		file = bytes.ReplaceAll(file, []byte("-----BEGIN "), []byte("\n-----BEGIN "))
		for block, rest := pem.Decode(file); block != nil; block, rest = pem.Decode(rest) {
			blocks = append(blocks, block)
		}
	}
	return blocks
}

// chainOf returns leaf and then each issuer, as TLS sends them (RFC 8446 §4.4.2).
func chainOf(leaf *x509.Certificate, all []*x509.Certificate) (chain []byte) {
	rest := slices.Clone(all)
	for c := leaf; ; {
		chain = append(chain, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Raw})...)
		rest = slices.DeleteFunc(rest, c.Equal)
		i := slices.IndexFunc(rest, func(issuer *x509.Certificate) bool { return bytes.Equal(issuer.RawSubject, c.RawIssuer) })
		if i < 0 {
			return chain
		}
		c = rest[i]
	}
}

// check refuses a certificate that no client accepts. Without force it also refuses one that some
// clients would not accept: with HSTS, that can lock the administrator out of the admin UI.
func check(c *tls.Certificate, names []renewal.Name, now time.Time, force bool) error {
	leaf := c.Leaf
	if now.Before(leaf.NotBefore) || now.After(leaf.NotAfter) {
		return i18n.Errorf(store.ErrInvalid, "certificate.not-valid-now", "the certificate is only valid from %s to %s",
			leaf.NotBefore.Format(time.DateOnly), leaf.NotAfter.Format(time.DateOnly))
	}
	if key, ok := leaf.PublicKey.(*rsa.PublicKey); ok && key.N.BitLen() < 2048 {
		return i18n.Errorf(store.ErrInvalid, "certificate.weak-key", "the RSA key has fewer than 2048 bits")
	}
	if doubts := doubtsAbout(c, names, now); len(doubts) > 0 && !force {
		return i18n.Errorf(store.ErrInvalid, "certificate.check-failed", "clients may reject this certificate: %s", i18n.Join("; ", doubts...))
	}
	return nil
}

func doubtsAbout(c *tls.Certificate, names []renewal.Name, now time.Time) (doubts []i18n.Message) {
	var missing []string
	for _, n := range names {
		if n.Needed && c.Leaf.VerifyHostname(n.Host) != nil {
			missing = append(missing, n.Host)
		}
	}
	if len(missing) > 0 {
		doubts = append(doubts, i18n.New("certificate.lacks-names", "it is not valid for %s", strings.Join(missing, ", ")))
	}
	intermediates := x509.NewCertPool()
	for _, der := range c.Certificate[1:] {
		if issuer, err := x509.ParseCertificate(der); err == nil {
			intermediates.AddCert(issuer)
		}
	}
	if _, err := c.Leaf.Verify(x509.VerifyOptions{Intermediates: intermediates, CurrentTime: now}); err != nil {
		doubts = append(doubts, i18n.New("certificate.not-public", "it is not a server certificate from a public CA, or an intermediate certificate is missing"))
	}
	return doubts
}
