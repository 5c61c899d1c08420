package certificate

import (
	"context"
	"crypto/ecdsa"
	"crypto/x509"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/cluster/transport"
)

// site is a cluster's authority, a data folder and a clock.
type site struct {
	t     *testing.T
	dir   string
	ca    *transport.CA
	names []string
	now   time.Time
	ill   error // of the authority
}

func newSite(t *testing.T) *site {
	t.Helper()
	s := &site{t: t, dir: t.TempDir(), names: []string{"mail1.example.test", "127.0.0.1"}, now: time.Date(2027, 1, 2, 3, 4, 5, 0, time.UTC)}
	s.found()
	return s
}

// found makes the site's cluster, or another one.
func (s *site) found() {
	s.t.Helper()
	ca, err := transport.NewCA("test")
	if err != nil {
		s.t.Fatal(err)
	}
	s.ca = ca
	if err := os.WriteFile(filepath.Join(s.dir, "ca.pem"), ca.PEM(), 0o600); err != nil {
		s.t.Fatal(err)
	}
}

// start is what the node does.
func (s *site) start() *Keeper {
	s.t.Helper()
	k := New(Config{Node: "n1", DataDir: s.dir, Names: func() []string { return s.names }, Authority: func() (*transport.CA, error) { return s.ca, s.ill },
		Await: func(context.Context) error { return nil }, Now: func() time.Time { return s.now }, Logger: slog.New(slog.DiscardHandler)})
	if err := k.Open(s.t.Context()); err != nil {
		s.t.Fatal(err)
	}
	return k
}

func shown(t *testing.T, k *Keeper) *x509.Certificate {
	t.Helper()
	c, err := k.Get(nil)
	if err != nil {
		t.Fatal(err)
	}
	return c.Leaf
}

func TestOwnCertificateIsTakenByAppleAndKept(t *testing.T) {
	s := newSite(t)
	s.now = time.Now() // the CA is valid from the real time of its creation
	first := shown(t, s.start())
	roots := x509.NewCertPool()
	roots.AddCert(s.ca.Cert)
	if _, err := first.Verify(x509.VerifyOptions{DNSName: "mail1.example.test", Roots: roots, CurrentTime: s.now}); err != nil {
		t.Error(err)
	}
	if life := first.NotAfter.Sub(first.NotBefore); life > 825*day {
		t.Errorf("it is for %v", life)
	}
	if again := shown(t, s.start()); !again.Equal(first) {
		t.Error("the next start shows another")
	}
}

// What makes a certificate useless for clients brings a new one, without a restart. Its key stays, for the DNS may name it.
func TestOwnCertificateIsRenewed(t *testing.T) {
	s := newSite(t)
	k := s.start()
	for _, step := range []struct {
		name   string
		change func()
		new    bool
	}{
		{"nothing", func() {}, false},
		{"a year later", func() { s.now = s.now.AddDate(1, 0, 0) }, false},
		{"half a year before its end", func() { s.now = s.now.AddDate(0, 2, 0) }, true},
		{"a name more", func() { s.names = append(s.names, "mail.example.test") }, true},
		{"a name less", func() { s.names = s.names[1:] }, true},
		{"an empty battery", func() { s.now = time.Unix(0, 0) }, false},
		{"a clock that is ten years ahead", func() { s.now = time.Date(2037, 1, 1, 0, 0, 0, 0, time.UTC) }, true},
		{"and right again", func() { s.now = time.Date(2028, 6, 1, 0, 0, 0, 0, time.UTC) }, true},
	} {
		before := shown(t, k)
		step.change()
		after := shown(t, k)
		if after.Equal(before) == step.new {
			t.Errorf("%s: it is new: %v, until %v", step.name, !step.new, after.NotAfter)
		}
		if !after.PublicKey.(*ecdsa.PublicKey).Equal(before.PublicKey) {
			t.Errorf("%s: it has another key", step.name)
		}
		if s.now.Year() > 2000 && (s.now.Before(after.NotBefore) || s.now.After(after.NotAfter) || len(after.DNSNames)+len(after.IPAddresses) != len(s.names)) {
			t.Errorf("%s: it is for %v from %v to %v", step.name, after.DNSNames, after.NotBefore, after.NotAfter)
		}
	}
}

// A node learns from the others that its clock is wrong, but not before it has met them.
func TestStartWithAWrongClockKeepsTheCertificate(t *testing.T) {
	s := newSite(t)
	first, right := shown(t, s.start()), s.now
	s.now = right.AddDate(3, 0, 0)
	k := s.start()
	s.now = right
	if !shown(t, k).Equal(first) {
		t.Error("it was replaced")
	}
}

// Programs of the time before made certificates for twenty years.
func TestLongCertificateIsReplaced(t *testing.T) {
	s := newSite(t)
	key, req, err := transport.NewKey()
	if err != nil {
		t.Fatal(err)
	}
	long, err := s.ca.SignServer(req, s.now.AddDate(-1, 0, 0), s.now.AddDate(19, 0, 0), s.names...)
	if err != nil {
		t.Fatal(err)
	}
	for name, raw := range map[string][]byte{"tls.key": key, "tls.crt": long} {
		if err := os.WriteFile(filepath.Join(s.dir, name), raw, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if c := shown(t, s.start()); c.NotAfter.After(s.now.AddDate(3, 0, 0)) {
		t.Errorf("it is good until %v", c.NotAfter)
	}
	if raw, err := os.ReadFile(filepath.Join(s.dir, "tls.key")); err != nil || string(raw) != string(key) {
		t.Errorf("the key is another, %v", err)
	}
}

// A certificate of another cluster's authority is not shown to clients: they were given this one's ca.pem.
func TestCertificateIsOfThisCluster(t *testing.T) {
	s := newSite(t)
	former := shown(t, s.start())
	s.found()
	c := shown(t, s.start())
	if c.CheckSignatureFrom(s.ca.Cert) != nil || c.PublicKey.(*ecdsa.PublicKey).Equal(former.PublicKey) {
		t.Error("the former cluster's certificate or key is used on")
	}
}

func TestAuthorityThatCannotSign(t *testing.T) {
	s := newSite(t)
	k := s.start()
	first := shown(t, k)
	s.ill = errors.New("not now")
	s.now = first.NotAfter.Add(-13 * day)
	if !shown(t, k).Equal(first) || !strings.Contains(k.Warning(), "on n1 expires on ") {
		t.Errorf("the warning is %q", k.Warning())
	}
	s.ill = nil
	if !shown(t, k).Equal(first) {
		t.Error("it is tried again at once")
	}
	if s.now = s.now.Add(retry); shown(t, k).Equal(first) || k.Warning() != "" || !k.Until().After(s.now) {
		t.Errorf("there is no new one; the warning is %q", k.Warning())
	}
}

func TestNamesAreWrittenAsInTheDNS(t *testing.T) {
	got := Names("mail1.bücher.test.", []string{"mail.example.test", "localhost", "2001:DB8::1"})
	if want := []string{"mail1.xn--bcher-kva.test", "mail.example.test", "localhost", "2001:db8::1", "127.0.0.1", "::1"}; !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}
