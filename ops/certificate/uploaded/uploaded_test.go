package uploaded

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/certificate/renewal"
	"github.com/quorumail/quorumail/ops/seal"
	"github.com/quorumail/quorumail/protocol/jmap/jmaptest"
	"github.com/quorumail/quorumail/store"
)

const host = "mail.example.test"

var start = time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

type issued struct {
	leaf      *x509.Certificate
	signer    *ecdsa.PrivateKey
	cert, key []byte
}

// issue returns a certificate that is valid for 90 days. Without an issuer it is a CA.
func issue(name string, issuer *issued) issued {
	key := must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))
	template := &x509.Certificate{Subject: pkix.Name{CommonName: name}, DNSNames: []string{name}, NotBefore: start, NotAfter: start.AddDate(0, 0, 90),
		IsCA: issuer == nil, BasicConstraintsValid: true}
	if issuer == nil {
		issuer = &issued{leaf: template, signer: key}
	}
	der := must(x509.CreateCertificate(rand.Reader, template, issuer.leaf, key.Public(), issuer.signer))
	return issued{must(x509.ParseCertificate(der)), key, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}),
		pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: must(x509.MarshalPKCS8PrivateKey(key))})}
}

type fixedACME struct{ c *tls.Certificate }

func (f fixedACME) Certificate() *tls.Certificate { return f.c }
func (f fixedACME) PublicKeys() [][]byte          { return [][]byte{f.c.Leaf.RawSubjectPublicKeyInfo} }

func newService(t *testing.T, format uint32, now *time.Time, notice time.Duration) *Service {
	sealer := &seal.Sealer{}
	sealer.Use(must(seal.ParseKey(seal.RandomKey())))
	return New(Config{Store: jmaptest.NewAt(t, "", format).Store, Sealer: sealer, ACME: fixedACME{&tls.Certificate{Leaf: issue("acme", nil).leaf}},
		Names:   func() ([]renewal.Name, error) { return []renewal.Name{{Host: host, Needed: true}}, nil },
		Trusted: func(string) bool { return false }, Notice: func() time.Duration { return notice },
		Now: func() time.Time { return *now }, Logger: slog.New(slog.DiscardHandler)})
}

func TestFilesMayComeInAnyOrderAndForm(t *testing.T) {
	ca := issue("ca", nil)
	c := issue(host, &ca)
	windows := append([]byte("\xef\xbb\xbf"), bytes.ReplaceAll(slices.Concat(c.cert, ca.cert), []byte("\n"), []byte("\r\n"))...)
	for name, files := range map[string][][]byte{
		"reversed":            {c.key, ca.cert, c.cert},
		"joined":              {slices.Concat(bytes.TrimSpace(ca.cert), bytes.TrimSpace(c.cert), c.key)},
		"DER, and duplicates": {c.leaf.Raw, ca.leaf.Raw, ca.cert, c.cert, c.key},
		"saved on Windows":    {windows, c.key},
	} {
		if got, _, _, err := parse(files); err != nil || !got.Leaf.Equal(c.leaf) || len(got.Certificate) != 2 {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestUnusableUploadsAreRefused(t *testing.T) {
	now := start
	s, c, other := newService(t, store.FormatUploadedCertificate, &now, 0), issue(host, nil), issue("other.test", nil)
	refused := func(s *Service, want string, force bool, files ...[]byte) {
		t.Helper()
		if _, err := s.upload(t.Context(), admin.CertificateUpload{Files: files, Force: force}); err == nil || !strings.Contains(err.Error(), want) || s.InUse() {
			t.Errorf("want %q: %v", want, err)
		}
	}
	refused(s, "key is missing", true, c.cert)
	refused(s, "PEM or DER", true, c.key, []byte{0x30, 0x82, 0, 1})
	refused(s, "does not belong", true, c.cert, other.key)
	refused(s, "passphrase", true, c.cert, bytes.ReplaceAll(c.key, []byte("PRIVATE"), []byte("ENCRYPTED PRIVATE")))
	refused(s, "not valid for "+host, false, other.cert, other.key)
	refused(s, "public CA", false, c.cert, c.key)
	refused(newService(t, store.FormatUploadedCertificate-1, &now, 0), "upgrade", true, c.cert, c.key)
	now = start.AddDate(1, 0, 0)
	refused(s, "only valid from", true, c.cert, c.key)
}

func TestNewKeyIsAnnouncedBeforeItIsUsed(t *testing.T) {
	now := start
	s := newService(t, store.FormatUploadedCertificate, &now, time.Minute)
	want := func(name string, keys int) {
		t.Helper()
		if got := s.Certificate().Leaf.Subject.CommonName; got != name || len(s.PublicKeys()) != keys {
			t.Fatalf("%s with %d keys; want %s with %d", got, len(s.PublicKeys()), name, keys)
		}
	}
	upload := func(name string) {
		c := issue(name, nil)
		must(s.upload(t.Context(), admin.CertificateUpload{Files: [][]byte{c.cert, c.key}, Force: true}))
	}
	upload("first")
	want("acme", 2)
	now = now.Add(time.Minute)
	want("first", 2)
	upload("mistake")
	upload("second")
	want("first", 3)
	now = now.Add(time.Minute)
	want("second", 2)
	now = start.AddDate(1, 0, 0)
	want("acme", 2)
	now = start.AddDate(0, 0, 1)
	must(s.remove(t.Context(), admin.Empty{}))
	want("acme", 1)
}
