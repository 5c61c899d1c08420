package foreign

import (
	"os"
	"strings"
	"testing"
)

func samples(t testing.TB) []string {
	raw, err := os.ReadFile("testdata/hashes.txt")
	if err != nil || len(raw) == 0 {
		t.Fatal("no samples:", err)
	}
	return strings.Fields(string(raw))
}

func TestHashesOfOtherPrograms(t *testing.T) {
	for _, text := range samples(t) {
		h, err := Parse(text)
		if err == nil {
			h, err = Parse(h.String())
		}
		if err != nil || !LooksHashed(text) || !h.Matches("mật khẩu cũ") || h.Matches("mật khẩu cu") {
			t.Errorf("%s does not tell its password from another: %v", text, err)
		}
		if _, err := Parse(text[:len(text)-3]); err == nil {
			t.Errorf("%s is taken without its end", text)
		}
	}
}

func TestCostsAreBounded(t *testing.T) {
	a := func(n int) string { return strings.Repeat("a", n) }
	for _, text := range []string{
		"$6$rounds=999999999$salt$" + a(86),
		"$2y$31$" + a(53),
		"$y$jFT$salt$" + a(43),
		"$argon2id$v=19$m=4194304,t=1,p=1$" + a(22) + "$" + a(43),
		"$argon2id$v=19$m=262144,t=60,p=1$" + a(22) + "$" + a(43),
		"$argon2id$v=19$m=1024,t=1,p=256$" + a(22) + "$" + a(43),
		"{PBKDF2}$1$salt$90000000$" + a(40),
		"{SCRAM-SHA-256}90000000,salt," + a(44) + "," + a(44),
	} {
		if _, err := Parse(text); err == nil || !strings.Contains(err.Error(), "too expensive to verify") {
			t.Errorf("%s: %v", text, err)
		}
	}
}

func FuzzParse(f *testing.F) {
	for _, text := range samples(f) {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		h, err := Parse(text)
		if err != nil {
			return
		}
		if again, err := Parse(h.String()); err != nil || again.String() != h.String() {
			t.Errorf("%q is not read as it is stored: %v", text, err)
		}
	})
}

func TestBareDigestNeedsItsScheme(t *testing.T) {
	const digest = "5baa61e4c9b93f3f0682250b6cf8331b7ee68fd8" // SHA-1 of "password"
	if _, err := Parse(digest); err == nil || !strings.Contains(err.Error(), "{SHA1}") {
		t.Errorf("without a scheme: %v", err)
	}
	if h, err := Parse("{" + DigestScheme(digest) + "}" + digest); err != nil || !h.Matches("password") {
		t.Errorf("with the suggested scheme: %v", err)
	}
}
