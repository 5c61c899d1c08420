package tlspin

import (
	"bytes"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"math/big"
	"net"
	"strings"
	"testing"
	"time"
)

func TestSpellingsOfAFingerprint(t *testing.T) {
	want := Of(&x509.Certificate{Raw: []byte("x")})
	colons := want.String()
	plain := strings.ToLower(strings.ReplaceAll(colons, ":", ""))
	for _, text := range []string{colons, plain, "sha256 Fingerprint=" + colons + "\n", "SHA256 Fingerprint=" + colons, "SHA-256: " + colons,
		"sha256:" + plain, "\u200e" + strings.ReplaceAll(colons, ":", " "), "Cert Hash(sha256): " + plain + "\r\n"} {
		if got, err := Parse(text); got != want {
			t.Errorf("Parse(%q) = %v, %v", text, got, err)
		}
	}
	for text, words := range map[string]string{"": "64 hex", plain[1:]: "64 hex", plain + "00": "64 hex", "g" + plain[1:]: "64 hex",
		"SHA1 Fingerprint=" + colons[:59]: "is a SHA-1"} {
		if _, err := Parse(text); err == nil || !strings.Contains(err.Error(), words) {
			t.Errorf("Parse(%q): %v, want %q", text, err, words)
		}
	}
	if list, err := ParseList(colons + ", " + plain + ",\r\n"); len(list) != 2 {
		t.Errorf("ParseList: %v, %v", list, err)
	}
}

func FuzzParse(f *testing.F) {
	f.Add("sha256 Fingerprint=" + Fingerprint{1}.String())
	f.Fuzz(func(t *testing.T, text string) {
		list, _ := ParseList(text)
		for _, pin := range list {
			if again, err := Parse(pin.String()); again != pin {
				t.Errorf("%v is read back as %v, %v", pin, again, err)
			}
		}
	})
}

// issue completes a template and signs it, with its own key if ca is nil.
func issue(t *testing.T, name string, template x509.Certificate, ca *tls.Certificate) *tls.Certificate {
	public, private, _ := ed25519.GenerateKey(rand.Reader)
	template.Subject = pkix.Name{CommonName: name}
	if template.NotAfter.IsZero() {
		template.NotAfter = time.Now().Add(time.Hour)
	}
	parent, signer := &template, any(private)
	if ca != nil {
		parent, signer = ca.Leaf, ca.PrivateKey
	}
	der, err := x509.CreateCertificate(rand.Reader, &template, parent, public, signer)
	if err != nil {
		t.Fatal(err)
	}
	leaf, err := x509.ParseCertificate(der)
	if err != nil {
		t.Fatal(err)
	}
	return &tls.Certificate{Certificate: [][]byte{der}, PrivateKey: private, Leaf: leaf}
}

func handshake(t *testing.T, trust Trust, host string, cert *tls.Certificate) error {
	l, err := tls.Listen("tcp", "127.0.0.1:0", &tls.Config{Certificates: []tls.Certificate{*cert}})
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	go func() {
		if c, err := l.Accept(); err == nil {
			_ = c.(*tls.Conn).Handshake() // the client reports the outcome
			c.Close()
		}
	}()
	c, err := tls.Dial("tcp", l.Addr().(*net.TCPAddr).String(), trust.Config(host))
	if err == nil {
		c.Close()
	}
	return err
}

func TestWhichCertificatesAreAccepted(t *testing.T) {
	const host = "dc1.example.org"
	ca := issue(t, "CA", x509.Certificate{IsCA: true, BasicConstraintsValid: true}, nil)
	limited := issue(t, "CA", x509.Certificate{IsCA: true, BasicConstraintsValid: true, PermittedDNSDomains: []string{"example.net"}}, nil)
	byCA := issue(t, "DC1.example.org", x509.Certificate{}, ca)
	own := issue(t, host, x509.Certificate{}, nil)
	expired := issue(t, host, x509.Certificate{NotAfter: time.Now().Add(-time.Hour)}, ca)
	under := func(c *tls.Certificate) Trust {
		pool := x509.NewCertPool()
		pool.AddCert(c.Leaf)
		return Trust{Roots: pool}
	}
	pin := func(c *tls.Certificate) Trust { return Trust{Pins: []Fingerprint{{1}, Of(c.Leaf)}} }
	appended := &tls.Certificate{Certificate: [][]byte{own.Leaf.Raw, byCA.Leaf.Raw}, PrivateKey: own.PrivateKey, Leaf: own.Leaf}
	for _, c := range []struct {
		name     string
		trust    Trust
		cert     *tls.Certificate
		accepted bool
	}{
		{"system CAs", Trust{}, own, false},
		{"pinned", pin(own), own, true},
		{"pinned and expired", pin(expired), expired, true},
		{"another pin", pin(own), byCA, false},
		{"pinned certificate only in the chain", pin(byCA), appended, false},
		{"a pin overrides the CA", Trust{Pins: pin(own).Pins, Roots: under(ca).Roots}, byCA, false},
		{"common name under the CA", under(ca), byCA, true},
		{"its own CA", under(own), own, true},
		{"another CA", under(ca), own, false},
		{"expired", under(ca), expired, false},
		{"another common name", under(ca), issue(t, "dc2.example.org", x509.Certificate{}, ca), false},
		{"a SAN overrides the common name", under(ca), issue(t, host, x509.Certificate{DNSNames: []string{"x.example.org"}}, ca), false},
		{"name constraints", under(limited), issue(t, host, x509.Certificate{}, limited), false},
	} {
		err := handshake(t, c.trust, host, c.cert)
		rejected, _ := errors.AsType[*RejectedError](err)
		if c.accepted && err != nil || !c.accepted && (rejected == nil || rejected.Certificate.Fingerprint != Of(c.cert.Leaf)) {
			t.Errorf("%s: %v", c.name, err)
		}
	}
}

func TestNegativeSerialNumber(t *testing.T) {
	cert := issue(t, "dc1", x509.Certificate{SerialNumber: big.NewInt(0x7a7b7c7d)}, nil)
	// crypto/x509 refuses to create one. A pin does not depend on the signature that this breaks.
	der := bytes.Replace(cert.Leaf.Raw, []byte{0x7a, 0x7b, 0x7c, 0x7d}, []byte{0xfa, 0x7b, 0x7c, 0x7d}, 1)
	leaf, err := x509.ParseCertificate(der)
	if err != nil || leaf.SerialNumber.Sign() >= 0 {
		t.Fatalf("parse a certificate with a negative serial number: %v", err)
	}
	cert.Certificate, cert.Leaf = [][]byte{der}, leaf
	if err := handshake(t, Trust{Pins: []Fingerprint{Of(leaf)}}, "127.0.0.1", cert); err != nil {
		t.Error(err)
	}
}
