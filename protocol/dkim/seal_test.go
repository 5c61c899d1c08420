package dkim

import (
	"errors"
	"os/exec"
	"strings"
	"testing"
	"time"
)

func TestSeal(t *testing.T) {
	signer, err := NewSigner(keys()...)
	if err != nil {
		t.Fatal(err)
	}
	record, _ := keys()[0].Record()
	dns := oneRecord(record.Value)
	seal := func(message string) (string, error) {
		m, _, err := ReadMessage(openText(message))
		if err != nil {
			return "", err
		}
		set, err := signer.Seal(t.Context(), m, dns, "mx.test;\tspf=pass smtp.mailfrom=far.test;\tdkim=pass header.d=far.test", time.Now())
		return string(set) + message, err
	}
	once, err := seal(sign(t, crlf(plain), keys()[0]) + sent(crlf(plain)))
	twice, again := seal(once)
	if err != nil || again != nil {
		t.Fatal(err, again)
	}
	if c, err := parsed(t, twice).VerifyChain(t.Context(), dns); err != nil || c.Value != "pass" || len(c.Hops) != 2 || !c.SignsAuthor {
		t.Errorf("the chain is %+v (%v)", c, err)
	}
	changed := strings.Replace(once, "Hello", "Hallo", 1)
	if _, err := seal(changed); !errors.Is(err, ErrUnsignable) {
		t.Errorf("sealing a broken chain: %v", err)
	}
	set, err := signer.SealChanged(t.Context(), parsed(t, once), parsed(t, changed), dns, "mx.test"+strings.Repeat("; dkim=pass header.d=far.test", 50), time.Now())
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(set)) {
		if len(line) > 1000 {
			t.Errorf("the seal has a line of %d bytes", len(line))
		}
	}
	out, err := exec.Command(pythonWith(t, "dkim"), "-c", `
import sys, os, dkim
record, *messages = map(os.fsencode, sys.argv[1:])
dns = lambda name, timeout=5: record
for m in messages:
	print(dkim.arc_verify(m, dnsfunc=dns)[0].decode(), dkim.verify(m, dnsfunc=dns))
`, record.Value, once, twice, changed, string(set)+changed).CombinedOutput()
	if string(out) != "pass True\npass True\nfail False\npass False\n" {
		t.Errorf("dkimpy says of seal and signature: %s (%v)", out, err)
	}
}
